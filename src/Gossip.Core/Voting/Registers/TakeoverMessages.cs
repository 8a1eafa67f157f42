using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Registers;

/// <summary>To a voter of the same list: tell me your registers, from the one after that name on.</summary>
/// <param name="Row">Which list it is, and <paramref name="List"/> its version.</param>
readonly record struct RegisterPull(Uid Row, uint List, ObjectName After) : IWireMessage<RegisterPull>
{
    const int Fields = 6;

    /// <summary>Of the page that the sender has itself; 0 for none.</summary>
    public ulong Digest { get; init; }

    public static MessageKind Kind => MessageKind.RegisterPull;

    public static void Write(ref MessagePackWriter writer, in RegisterPull message)
    {
        writer.WriteArrayHeader(message.Digest == 0 ? Fields : Fields + 1);
        writer.Write(message.Row.Birth.Writer.Value);
        writer.Write(message.Row.Birth.Seq);
        writer.Write(message.List);
        RegisterWire.WriteName(ref writer, message.After);
        if (message.Digest != 0) writer.Write(message.Digest);
    }

    public static RegisterPull Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "pull");
        var row = new Uid(reader.ReadUInt64(), reader.ReadUInt64());
        var pull = new RegisterPull(row, reader.ReadUInt32(), RegisterWire.ReadName(ref reader));
        if (fields == Fields) return pull;
        pull = pull with { Digest = reader.ReadUInt64() };
        Codec.SkipRest(ref reader, fields - Fields - 1);
        return pull;
    }
}

/// <summary>From a voter that takes part in nothing of an earlier list any more, and never will.</summary>
/// <param name="Settled">The last version of the list by which it had taken over everything; 0 for none.</param>
/// <param name="IsSound">It remembers all that it ever said.</param>
/// <param name="Floor">What it promised about every register that it does not have, and their least version.</param>
/// <param name="Registers">In order of name.</param>
readonly record struct RegisterPage(
    uint List, uint Settled, bool IsSound, Ballot Floor, uint LeastVersion, ObjectName After, bool HasMore,
    ImmutableArray<Register> Registers) : IWireMessage<RegisterPage>
{
    /// <summary>Of at most 32 kB each: a page of the greatest fits a frame (<see cref="Limits.FramePayload"/>).</summary>
    public const int Most = 32;

    const int Fields = 12;

    /// <summary>If not 0, the page has the digest of the pull, and its registers are left out.</summary>
    public ulong SameAs { get; init; }

    public static MessageKind Kind => MessageKind.RegisterPage;

    public static void Write(ref MessagePackWriter writer, in RegisterPage message)
    {
        writer.WriteArrayHeader(message.SameAs == 0 ? Fields : Fields + 1);
        writer.Write(message.List);
        writer.Write(message.Settled);
        writer.Write(message.IsSound);
        message.Floor.Write(ref writer);
        writer.Write(message.LeastVersion);
        RegisterWire.WriteName(ref writer, message.After);
        writer.Write(message.HasMore);
        writer.WriteArrayHeader(message.Registers.Length);
        foreach (var register in message.Registers) register.Write(ref writer);
        if (message.SameAs != 0) writer.Write(message.SameAs);
    }

    public static RegisterPage Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "page");
        var (list, settled, isSound) = (reader.ReadUInt32(), reader.ReadUInt32(), reader.ReadBoolean());
        var (floor, least) = (Ballot.Read(ref reader), reader.ReadUInt32());
        var (after, hasMore) = (RegisterWire.ReadName(ref reader), reader.ReadBoolean());
        var registers = ImmutableArray.CreateBuilder<Register>();
        for (var left = Codec.ReadCount(ref reader, Most, "page.registers"); left > 0; left--) registers.Add(Register.Read(ref reader));
        var sameAs = fields > Fields ? reader.ReadUInt64() : 0;
        if (fields > Fields) Codec.SkipRest(ref reader, fields - Fields - 1);
        return new RegisterPage(list, settled, isSound, floor, least, after, hasMore, registers.DrainToImmutable()) { SameAs = sameAs };
    }

    /// <summary>A ballot and a change name one value, so the values need not be read.</summary>
    public static ulong DigestOf(ImmutableArray<Register> registers)
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        foreach (var register in registers) (register with { State = register.State with { Value = default } }).Write(ref writer);
        writer.Flush();
        return StableHash.Of(buffer.Written) | 1;
    }
}
