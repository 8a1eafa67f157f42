using System.Text;

namespace Gossip.Images.Layers;

enum TarKind { File, HardLink, Symlink, CharacterDevice, BlockDevice, Directory, Fifo }

/// <summary>As <c>struct timespec</c> on 64-bit Linux.</summary>
readonly record struct UnixTime(long Seconds, long Nanoseconds = 0);

/// <summary>A part of a file that has data. What lies between the parts is a hole.</summary>
readonly record struct Extent(long Offset, long Length);

/// <param name="Mode">Permissions with the setuid, setgid and sticky bits.</param>
sealed record Attributes(uint Mode, uint User, uint Group, UnixTime Modified, IReadOnlyList<(string Name, byte[] Value)> Extended);

/// <summary>One entry of a tar archive.</summary>
/// <remarks>A name is any bytes. It is kept in a string with one character for each byte, as Latin-1 decodes it.</remarks>
sealed record TarEntry(TarKind Kind, string Name, Attributes Attributes)
{
    public string LinkTarget { get; init; } = "";
    public (uint Major, uint Minor) Device { get; init; }

    /// <summary>Of the file, with its holes.</summary>
    public long Size { get; init; }

    /// <summary>Where the entry's data belongs, in order.</summary>
    public IReadOnlyList<Extent> Extents { get; init; } = [];

    /// <summary>A name for a message.</summary>
    public static string Show(string name)
    {
        const int MaxLength = 200;
        var text = Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(name.Length > MaxLength ? name[..MaxLength] + "..." : name));
        return $"'{string.Concat(text.Select(c => char.IsControl(c) ? '?' : c))}'";
    }
}
