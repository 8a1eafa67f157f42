namespace Gossip.Images.Layers;

/// <summary>An entry of some layer. Its path is relative to the directory.</summary>
readonly record struct Found(OpenDirectory In, string Path, FileStatus Status);

/// <summary>A directory as overlayfs will show it: what the new layer has there, over what the lower layers have.</summary>
/// <param name="lowers">The roots of the lower layers whose directory of this path shows through, highest first.</param>
sealed class StackedDirectory(StackedDirectory? parent, string name, List<OpenDirectory> lowers)
{
    public const string OpaqueAttribute = "trusted.overlay.opaque";

    /// <summary>Below Linux's PATH_MAX, with room for the prefix that extended attributes need.</summary>
    const int MaxPathBytes = 4064;

    public StackedDirectory? Parent => parent;
    public string Name => name;

    /// <summary>From the root, without links. It is empty or ends in a slash.</summary>
    public string Path { get; } = parent is null ? "" : parent.PathOf(name) + "/";

    /// <summary>Null while the new layer does not have this directory.</summary>
    public OpenDirectory? Upper { get; set; }

    /// <summary>The time that it gets back when it is closed, since adding to a directory changes its time.</summary>
    public UnixTime Modified { get; set; }

    public IReadOnlyList<OpenDirectory> Lowers => lowers;

    public Found? FindUpper(string child) => Upper?.Status(child) is { } status ? new Found(Upper, child, status) : null;

    /// <summary>What the lower layers show under that name.</summary>
    public Found? FindLower(string child)
    {
        var path = PathOf(child);
        foreach (var layer in lowers)
            if (layer.Status(path) is { } status) return status.IsWhiteout ? null : new Found(layer, path, status);
        return null;
    }

    public Found? Find(string child) => FindUpper(child) is { } upper ? upper.Status.IsWhiteout ? null : upper : FindLower(child);

    /// <summary>The child as a directory. It is empty if there is no such directory.</summary>
    public StackedDirectory Enter(string child)
    {
        var upper = FindUpper(child);
        var hidesLowers = upper is { Status: var status } && (!status.IsDirectory || Upper!.HasAttribute(child, OpaqueAttribute));
        var entered = new StackedDirectory(this, child, hidesLowers ? [] : LowersOf(child));
        if (upper is { Status.IsDirectory: true }) (entered.Upper, entered.Modified) = (Upper!.Open(child), upper.Value.Status.Modified);
        return entered;
    }

    public void HideLowers() => lowers.Clear();

    List<OpenDirectory> LowersOf(string child)
    {
        var (path, showing) = (PathOf(child), new List<OpenDirectory>());
        foreach (var layer in lowers)
        {
            if (layer.Status(path) is not { } status) continue;
            if (!status.IsDirectory) break;
            showing.Add(layer);
            if (layer.HasAttribute(path, OpaqueAttribute)) break;
        }
        return showing;
    }

    string PathOf(string child) => Path.Length + child.Length <= MaxPathBytes
        ? Path + child
        : throw new InvalidDataException($"its path is longer than the limit of {MaxPathBytes} bytes");
}
