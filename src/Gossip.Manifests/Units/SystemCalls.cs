using System.Globalization;

namespace Gossip.Formats.Units;

/// <summary>The names and numbers of system calls, and systemd's sets of them, from <c>SystemCalls.txt</c>.</summary>
static class SystemCalls
{
    /// <summary>AUDIT_ARCH_X86_64 and AUDIT_ARCH_AARCH64, in the order of the file's numbers.</summary>
    public static readonly uint[] Architectures = [0xC000003E, 0xC00000B7];

    static readonly Dictionary<string, string[]> Lists = Read();

    static readonly Dictionary<string, string[]> Numbers =
        Lists["calls"].Select(call => call.Split(':')).ToDictionary(parts => parts[0], parts => parts[1..], StringComparer.Ordinal);

    public static IEnumerable<string> All => Numbers.Keys;

    /// <returns>Null if the architecture has no such call.</returns>
    public static uint? NumberOf(string name, int architecture) =>
        uint.TryParse(Numbers.GetValueOrDefault(name)?[architecture], CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <returns>The calls of a set, or the one call. Null for an unknown set.</returns>
    public static IEnumerable<string>? Expand(string name) =>
        name is not ['@', ..] ? [name]
        : name == "@known" ? All
        : Lists.GetValueOrDefault(name)?.SelectMany(member => Expand(member)!);

    static Dictionary<string, string[]> Read()
    {
        using var reader = new StreamReader(typeof(SystemCalls).Assembly.GetManifestResourceStream("system-calls")!);
        var lines = reader.ReadToEnd().ReplaceLineEndings("\n").Replace("\n  ", " ", StringComparison.Ordinal).Split('\n');
        return lines.Where(line => line is [not '#', ..]).Select(line => line.Split(' '))
            .ToDictionary(words => words[0], words => words[1..], StringComparer.Ordinal);
    }
}
