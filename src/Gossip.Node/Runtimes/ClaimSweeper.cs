using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Node.Loop;

namespace Gossip.Node.Runtimes;

/// <summary>Reports which claims have files in the node's data folder, and removes those that the node releases.</summary>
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
                await SweepAsync(stop).ConfigureAwait(false);
            }
            catch (Exception stays) when (stays is IOException or UnauthorizedAccessException)
            {
                if (stays.Message != told) note(new NodeNote(NoteLevel.Warning, "ClaimRemains", root.FullName, told = stays.Message));
            }
    }

    /// <summary>A dangling link or a half-made image is no volume.</summary>
    bool IsUsable(string claim) =>
        Path.Combine(root.FullName, claim) is var path && (Directory.Exists(path) || File.Exists(path + LocalClaims.ImageEnding));

    async Task SweepAsync(CancellationToken stop)
    {
        var namespaces = Directory.Exists(root.FullName) ? root.EnumerateDirectories() : [];
        var found = namespaces.SelectMany(@namespace => @namespace.EnumerateFileSystemInfos())
            .ToLookup(entry => Path.GetRelativePath(root.FullName, entry.FullName).Replace(Path.DirectorySeparatorChar, '/')
                .Split(LocalClaims.ImageEnding)[0]);
        var usable = found.Select(claim => claim.Key).Where(IsUsable);
        await loop.AskAsync(new ReportClaimFiles([.. usable]), stop).ConfigureAwait(false);
        var question = new FindReclaimable([.. found.Select(claim => claim.Key)]);
        if (await loop.AskAsync(question, stop).ConfigureAwait(false) is not Reclaimable orphaned) return;
        var review = new ReviewOrphanedFiles(question.Paths, orphaned.Paths)
        {
            Sizes = orphaned.Paths.ToImmutableSortedDictionary(
                path => path, path => found[path].OfType<FileInfo>().Sum(image => image.Length), StringComparer.Ordinal),
        };
        if (await loop.AskAsync(review, stop).ConfigureAwait(false) is not Reclaimable answer) return;
        foreach (var entry in answer.Paths.SelectMany(path => found[path]))
        {
            if (entry is DirectoryInfo folder) folder.Delete(recursive: true);
            else entry.Delete();
            note(new NodeNote(NoteLevel.Information, "ClaimReclaimed", entry.FullName, "its claim was deleted"));
        }
    }
}
