using Gossip.Formats;

namespace Gossip;

/// <summary>Compose files, systemd units, Score workloads, components or Kubernetes manifests. They are read anew by every call.</summary>
public sealed class ApplicationFiles
{
    ApplicationFiles(IFileSystem files, string[] paths) => (Files, Paths) = (files, paths);

    /// <summary>The namespace, and the other options of <c>gossip apply</c>.</summary>
    public ApplicationOptions Options { get; } = new();

    internal IFileSystem Files { get; }

    internal string[] Paths { get; }

    /// <summary>Files or directories, as for <c>gossip apply -f</c>.</summary>
    public static ApplicationFiles FromPaths(params IEnumerable<string> paths)
    {
        string[] all = [.. paths];
        return all.Length > 0 ? new(new DiskFiles(), all) : throw new ArgumentException("Name at least one file.", nameof(paths));
    }

    /// <summary>One file that is not on disk. It cannot refer to other files.</summary>
    /// <param name="fileName">Such as <c>web.service</c>, or <c>shop/compose.yaml</c> for the project <c>shop</c>.</param>
    public static ApplicationFiles FromText(string fileName, string text)
    {
        ArgumentException.ThrowIfNullOrEmpty(fileName);
        ArgumentNullException.ThrowIfNull(text);
        return new(new MemoryFiles().Add(fileName, text), [fileName]);
    }
}
