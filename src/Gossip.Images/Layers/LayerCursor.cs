namespace Gossip.Images.Layers;

/// <summary>
/// Walks the stack of layers as a process in the container would: links are followed, but an absolute one starts at the stack's root,
/// and <c>..</c> stops there. The kernel is never given a link to follow. The way to the current directory stays open, since an
/// archive's next entry is mostly near its last.
/// </summary>
sealed class LayerCursor(StackedDirectory root) : IDisposable
{
    const int MaxLinks = 40; // as Linux

    public StackedDirectory Current { get; private set; } = root;

    /// <summary>Splits a name from an archive. As in all engines, <c>..</c> is applied to the text, and cannot leave the root.</summary>
    public static List<string> Split(string path)
    {
        var parts = new List<string>();
        foreach (var part in path.Split('/'))
            if (part is not ("" or "." or "..")) parts.Add(part);
            else if (part == ".." && parts.Count > 0) parts.RemoveAt(parts.Count - 1);
        return parts;
    }

    /// <summary>Goes to a directory, which need not exist. Nothing is created.</summary>
    public StackedDirectory MoveTo(List<string> parts)
    {
        var path = string.Concat(parts.Select(part => part + "/"));
        while (!path.StartsWith(Current.Path, StringComparison.Ordinal)) Leave();
        var (ahead, links) = (new Stack<string>(Enumerable.Reverse(parts[Current.Path.AsSpan().Count('/')..])), 0);
        while (ahead.TryPop(out var part))
        {
            if (part is "" or ".") continue;
            if (part == "..") Leave();
            else if (Current.Find(part) is not { Status.IsSymlink: true } link) Current = Current.Enter(part);
            else if (++links > MaxLinks) throw new InvalidDataException("its path has too many levels of symbolic links");
            else Follow(link.In.ReadLink(link.Path), ahead);
        }
        return Current;
    }

    /// <summary>Goes to the root, and gives each directory on the way its time back.</summary>
    public void LeaveAll()
    {
        while (Current.Parent is not null) Leave();
    }

    public void Dispose()
    {
        for (; Current.Parent is { } parent; Current = parent) Current.Upper?.Dispose();
    }

    void Follow(string target, Stack<string> ahead)
    {
        if (target.StartsWith('/')) LeaveAll();
        foreach (var part in Enumerable.Reverse(target.Split('/'))) ahead.Push(part);
    }

    void Leave()
    {
        if (Current is not { Parent: { } parent } left) return;
        Current = parent;
        using var upper = left.Upper;
        upper?.SetTime(OpenDirectory.Self, left.Modified);
    }
}
