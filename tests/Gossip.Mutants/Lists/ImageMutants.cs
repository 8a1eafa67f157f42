namespace Gossip.Mutants.Lists;

/// <summary>Where blobs come from, and who keeps a pushed image.</summary>
internal static class ImageMutants
{
    public static readonly Mutant[] List =
    [
        new("every node downloads a blob from its origin", "Images/BlobTracker.AssignWaiting",
            "source == Origin ? 1 : MaxUploads", "source == Origin ? int.MaxValue : MaxUploads"),
        new("a peer that sent a bad blob is asked again", "Images/BlobTracker.Retry", "swarm.Holders.Remove(failed);", "_ = failed;"),
        new("a blob's copy on a dead node counts", "Images/ImageCopies.TakesAfter", "node.Member.IsLive", "true"),
        new("a blob's copy on a stopped node counts", "Images/ImageCopies.TakesAfter", "node.Member.IsLive", "node.Member.HasPods"),
        new("the second copy of a blob is given up", "Images/ImageCopies.Replacing",
            "ranked.FindIndex(node => node.Member.Name == self) >= Wanted", "ranked.FindIndex(node => node.Member.Name == self) >= 1"),
    ];
}
