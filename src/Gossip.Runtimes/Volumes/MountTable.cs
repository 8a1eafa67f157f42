using System.Collections.Immutable;
using System.Text;

namespace Gossip.Runtimes.Volumes;

/// <summary>A place of the machine where a file system, or a folder or file of one, is mounted.</summary>
/// <param name="Device">Which file system: <c>major:minor</c>.</param>
/// <param name="Root">What of it is mounted: <c>/</c> for all of it.</param>
/// <param name="Path">Where.</param>
/// <param name="Type">Such as <c>ext4</c>.</param>
readonly record struct MountPoint(string Device, string Root, string Path, string Type);

/// <summary>What is mounted on this machine, as this process sees it. Linux only.</summary>
static class MountTable
{
    const string Table = "/proc/self/mountinfo";

    /// <summary>In the order in which they were mounted.</summary>
    public static ImmutableArray<MountPoint> Read() => Parse(File.ReadAllText(Table));

    /// <summary>The paths below a directory at which something is mounted, in the order in which they were mounted.</summary>
    public static List<string> ReadBelow(string directory)
    {
        var prefix = directory + "/";
        // Most lines are of other pods. One with a backslash must be parsed before its path can be compared.
        var lines = File.ReadLines(Table).Where(line => line.Contains(prefix, StringComparison.Ordinal) || line.Contains('\\'));
        return [.. lines.SelectMany(line => Parse(line)).Select(mount => mount.Path)
            .Where(path => path.StartsWith(prefix, StringComparison.Ordinal))];
    }

    /// <summary>Without the mounts that no path leads to, because another is mounted on them or on a directory above them.</summary>
    public static ImmutableArray<MountPoint> ReadUncovered() => Parse(WithoutCovered(File.ReadAllText(Table)));

    /// <remarks>The order of the lines does not show what covers what, because mounts can be moved. Their parents do.</remarks>
    static string WithoutCovered(string text)
    {
        const int Id = 0, Parent = 1, Target = 4;
        var lines = text.Split('\n').Select(line => line.Split(' ')).Where(fields => fields.Length > Target).ToList();
        Dictionary<string, string[]> byId = new(StringComparer.Ordinal);
        foreach (var fields in lines) byId[fields[Id]] = fields;
        var places = lines.Select(fields => $"{fields[Parent]} {fields[Target]}").ToHashSet(StringComparer.Ordinal);
        // A mount on / covers nothing, because paths start at the root that the process already has.
        bool HasMountAt(string parent, string path) => path != "/" && places.Contains($"{parent} {path}");
        bool IsReached(string[] mount)
        {
            for (var above = Path.GetDirectoryName(mount[Target]); above is not null; above = Path.GetDirectoryName(above))
                if (HasMountAt(mount[Parent], above)) return false;
            return mount[Target] == "/" || !byId.TryGetValue(mount[Parent], out var parent) || IsReached(parent);
        }
        var uncovered = lines.Where(mount => IsReached(mount) && !HasMountAt(mount[Id], mount[Target]));
        return string.Join('\n', uncovered.Select(fields => string.Join(' ', fields)));
    }

    /// <param name="text">Lines of proc(5): number, parent, device, root, path, options, optional fields, <c>-</c>, type, source, …</param>
    public static ImmutableArray<MountPoint> Parse(string text)
    {
        var mounts = ImmutableArray.CreateBuilder<MountPoint>();
        foreach (var line in text.Split('\n'))
        {
            var fields = line.Split(' ');
            var end = Array.IndexOf(fields, "-");
            if (end < 6 || end + 1 >= fields.Length) continue;
            mounts.Add(new MountPoint(fields[2], Unescape(fields[3]), Unescape(fields[4]), fields[end + 1]));
        }
        return mounts.DrainToImmutable();
    }

    /// <summary>Blanks and the like are written as a backslash and three octal digits.</summary>
    static string Unescape(string text)
    {
        if (!text.Contains('\\')) return text;
        var plain = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] == '\\' && i + 3 < text.Length && IsOctal(text.AsSpan(i + 1, 3)))
            {
                plain.Append((char)(64 * (text[i + 1] - '0') + 8 * (text[i + 2] - '0') + (text[i + 3] - '0')));
                i += 3;
            }
            else
                plain.Append(text[i]);
        }
        return plain.ToString();
    }

    static bool IsOctal(ReadOnlySpan<char> digits) => !digits.ContainsAnyExceptInRange('0', '7');
}
