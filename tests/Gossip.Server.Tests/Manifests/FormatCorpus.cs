namespace Gossip.Formats.Tests;

/// <summary>Other projects' files.</summary>
static class FormatCorpus
{
    /// <summary>Skips the test if the corpus is absent.</summary>
    /// <param name="format"><c>fleet</c>, <c>compose</c> or <c>score</c>.</param>
    public static string DirectoryOf(string format) => Path.Combine(ThirdPartyData.Formats.FindOrSkip(), format);
}
