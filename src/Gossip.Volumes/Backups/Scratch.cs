using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Backups;

/// <summary>A directory for one piece of work. Its name is new, because a program of a node that was killed may still write.</summary>
sealed class Scratch : IDisposable
{
    public Scratch(string parent) => OwnerOnly.CreateFolder(Path = System.IO.Path.Combine(parent, Guid.NewGuid().ToString("N")));

    public string Path { get; }

    public string this[string name] => System.IO.Path.Combine(Path, name);

    /// <summary>Also read-only directories, and names that are not UTF-8.</summary>
    public static void Delete(string path)
    {
        if (!System.IO.Path.Exists(path)) return;
        if (OperatingSystem.IsLinux()) FileTrees.Remove(path);
        else Directory.Delete(path, recursive: true);
    }

    /// <summary>What remains goes at the node's next start.</summary>
    public static void TryDelete(string directory)
    {
        try
        {
            Delete(directory);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            // It takes space, and does no other harm.
        }
    }

    public void Dispose() => TryDelete(Path);
}
