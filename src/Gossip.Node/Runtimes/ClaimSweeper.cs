using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Node.Loop;

namespace Gossip.Node.Runtimes;

/// <summary>Removes the files of deleted claims from the node's data folder. The core says which they are.</summary>
sealed class ClaimSweeper(string dataFolder, NodeLoop loop, Action<NodeNote> note)
{
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    readonly DirectoryInfo root = new(Path.Combine(dataFolder, LocalClaims.Folder));

    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Pause);
        for (var told = ""; await timer.WaitForNextTickAsync(stop).ConfigureAwait(false);)
            try
            {
                if (Directory.Exists(root.FullName)) await SweepAsync(stop).ConfigureAwait(false);
            }
            catch (Exception stays) when (stays is IOException or UnauthorizedAccessException)
            {
                if (stays.Message != told) note(new NodeNote(NoteLevel.Warning, "ClaimRemains", root.FullName, told = stays.Message));
            }
    }

    async Task SweepAsync(CancellationToken stop)
    {
        var found = root.EnumerateDirectories().SelectMany(@namespace => @namespace.EnumerateFileSystemInfos())
            .ToLookup(entry => Path.GetRelativePath(root.FullName, entry.FullName).Split(LocalClaims.ImageEnding)[0]);
        var question = new FindReclaimable([.. found.Select(claim => claim.Key)]);
        if (await loop.AskAsync(question, stop).ConfigureAwait(false) is not Reclaimable answer) return;
        foreach (var entry in answer.Paths.SelectMany(path => found[path]))
        {
            if (entry is DirectoryInfo folder) folder.Delete(recursive: true);
            else entry.Delete();
            note(new NodeNote(NoteLevel.Information, "ClaimReclaimed", entry.FullName, "its claim was deleted"));
        }
    }
}
