using System.Globalization;

namespace Gossip.Core.Templates;

/// <summary>Who owns what a volume holds, written as <c>VOLUME=UID:GID:MODE</c> with an octal mode.</summary>
/// <param name="Mode">Of a tmpfs. Files have modes of their own.</param>
readonly record struct VolumeOwner(string Volume, int User, int Group, int Mode)
{
    /// <summary>Lists volumes in memory that are like Docker's tmpfs: each start of the container finds them empty.</summary>
    public const string TmpfsKey = "gossip.dev/tmpfs";

    /// <summary>Lists the names of those among them from which no program may run.</summary>
    public const string NoExecKey = "gossip.dev/noexec";

    /// <summary>Lists volumes of a ConfigMap's or Secret's files.</summary>
    public const string FilesKey = "gossip.dev/file-owners";

    /// <summary>Permissions and the sticky bit.</summary>
    public const int AllModes = 0b001_111_111_111;

    public static VolumeOwner? Find(Labels annotations, string key, string volume) =>
        ContainerAnnotations.Split(annotations[key]).Select(Read).FirstOrDefault(owner => owner?.Volume == volume);

    public static VolumeOwner? Read(string text) => text.Split('=', ':') is [var volume, var uid, var gid, var mode]
        && int.TryParse(uid, NumberStyles.None, CultureInfo.InvariantCulture, out var user)
        && int.TryParse(gid, NumberStyles.None, CultureInfo.InvariantCulture, out var group) && ModeOf(mode) is { } bits
            ? new VolumeOwner(volume, user, group, bits)
            : null;

    public static int? ModeOf(string octal) =>
        octal.Length is > 0 and <= 5 && !octal.AsSpan().ContainsAnyExceptInRange('0', '7') ? Convert.ToInt32(octal, 8) & AllModes : null;

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Volume}={User}:{Group}:{Convert.ToString(Mode, 8)}");
}
