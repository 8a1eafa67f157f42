namespace Gossip.Formats.Tests;

/// <summary>Other projects' files, in the directory that GOSSIP_FORMATS names or in shared/formats beside the checkout.</summary>
static class FormatCorpus
{
    /// <summary>Skips the test if the corpus is absent.</summary>
    /// <param name="format"><c>fleet</c>, <c>compose</c> or <c>score</c>.</param>
    public static string DirectoryOf(string format)
    {
        var root = Environment.GetEnvironmentVariable("GOSSIP_FORMATS") ?? Path.Combine(Manual.Repository, "..", "shared", "formats");
        Assert.SkipUnless(Directory.Exists(root), "GOSSIP_FORMATS names no directory, and there is no shared/formats beside the checkout");
        return Path.GetFullPath(Path.Combine(root, format));
    }
}
