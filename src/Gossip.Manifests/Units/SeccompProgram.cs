using System.Buffers.Binary;

namespace Gossip.Formats.Units;

/// <summary>
/// A filter for seccomp(2), in classic BPF. The machine is not known yet, so it has a part for each supported architecture. It ends a
/// process that calls the kernel in any other way, which would get around the rules.
/// </summary>
sealed class SeccompProgram
{
    public const uint Allow = 0x7FFF_0000, Kill = 0x8000_0000, Errno = 0x0005_0000;

    const ushort Load = 0x20, And = 0x54, Jump = 0x05, IfEqual = 0x15, IfAbove = 0x25, Return = 0x06;

    /// <summary>Offsets in <c>seccomp_data</c>. Each argument has 8 bytes, of which the lower four come first.</summary>
    const uint NumberAt = 0, ArchitectureAt = 4, ArgumentsAt = 16;

    /// <summary>The calls of x32 have the architecture of x86-64, and numbers above this.</summary>
    const uint MaxNativeNumber = 0x3FFF_FFFF;

    readonly List<(string Call, uint Action, Test[] Tests)> rules = [];

    /// <summary>Whether the masked bits of an argument have a value, or with <paramref name="IsEqual"/> false, any other.</summary>
    public sealed record Test(uint Argument, uint Mask, uint Value, bool IsEqual = true);

    readonly record struct Instruction(ushort Code, uint Operand, byte IfTrue = 0, byte IfFalse = 0);

    /// <summary>What happens to a call that no rule denies, by its name.</summary>
    public Dictionary<string, uint> Actions { get; } = new(StringComparer.Ordinal);

    /// <summary>For the known calls that <see cref="Actions"/> lacks.</summary>
    public uint Default { get; set; } = Allow;

    /// <summary>For the calls of kernels that are newer than <see cref="SystemCalls"/>.</summary>
    public uint Unknown { get; set; } = Allow;

    public bool IsEmpty => rules.Count == 0 && Actions.Count == 0 && Default == Allow;

    /// <summary>Makes a call fail if all the tests hold.</summary>
    public void Deny(string call, uint errno, params Test[] tests) => rules.Add((call, Errno | errno, tests));

    public string ToHex()
    {
        List<Instruction> program = [new(Load, ArchitectureAt)];
        foreach (var (index, architecture) in SystemCalls.Architectures.Index())
        {
            Instruction[] part = [.. Rules(index), .. Ranges(index)];
            program.AddRange([new(IfEqual, architecture, IfTrue: 1), new(Jump, (uint)part.Length), .. part]);
        }
        program.Add(new(Return, Kill));
        var bytes = new byte[program.Count * sizeof(ulong)];
        foreach (var (index, each) in program.Index())
        {
            var word = each.Code | (ulong)each.IfTrue << 16 | (ulong)each.IfFalse << 24 | (ulong)each.Operand << 32;
            BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(index * sizeof(ulong)), word);
        }
        return Convert.ToHexStringLower(bytes);
    }

    IEnumerable<Instruction> Rules(int architecture)
    {
        const int TestLength = 3;
        foreach (var (call, action, tests) in rules)
        {
            if (SystemCalls.NumberOf(call, architecture) is not { } number) continue;
            yield return new(Load, NumberAt);
            yield return new(IfEqual, number, IfFalse: (byte)(tests.Length * TestLength + 1));
            foreach (var (index, test) in tests.Index())
            {
                var toNextRule = (byte)((tests.Length - 1 - index) * TestLength + 1);
                yield return new(Load, ArgumentsAt + test.Argument * sizeof(ulong));
                yield return new(And, test.Mask);
                yield return test.IsEqual ? new(IfEqual, test.Value, IfFalse: toNextRule) : new(IfEqual, test.Value, IfTrue: toNextRule);
            }
            yield return new(Return, action);
        }
    }

    /// <summary>Neighbouring numbers with one action share a comparison.</summary>
    IEnumerable<Instruction> Ranges(int architecture)
    {
        Dictionary<uint, uint> actions = [];
        foreach (var call in SystemCalls.All)
            if (SystemCalls.NumberOf(call, architecture) is { } known) actions[known] = Actions.GetValueOrDefault(call, Default);
        yield return new(Load, NumberAt);
        foreach (var number in Enumerable.Range(0, (int)actions.Keys.Max() + 1).Select(each => (uint)each))
        {
            var action = actions.GetValueOrDefault(number, Unknown);
            if (action == actions.GetValueOrDefault(number + 1, Unknown)) continue;
            yield return new(IfAbove, number, IfTrue: 1);
            yield return new(Return, action);
        }
        yield return new(IfAbove, MaxNativeNumber, IfTrue: 1);
        yield return new(Return, Unknown);
        yield return new(Return, Kill);
    }
}
