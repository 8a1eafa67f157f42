namespace Gossip.EndToEnd.Compatibility;

/// <summary>Each check describes a build as a set of facts. A later build may add facts, but must keep all that were released.</summary>
static class ReleasedFacts
{
    const int Shown = 60;

    /// <summary>Parts of released facts that this release changes on purpose. The changelog has the steps.</summary>
    static readonly string[] Corrected =
    [
        " .peak", // `gossip why` repeated its forecast under this name.
        "[pair].restarts = 0", // A start after the machine was off counts as a restart.
        ".pod = \"idle-317b8184-0\"", // A unit's pod mounts more of its machine, and its name follows from its template.
        "[net-network-default].metadata.annotations.gossip.dev/checksum", // A Compose network admits its namespace's Ingresses.
    ];

    public static string[] Lost(IEnumerable<string> released, IEnumerable<string> current) =>
    [
        .. released.Except(current, StringComparer.Ordinal)
            .Where(fact => !Corrected.Any(part => fact.Contains(part, StringComparison.Ordinal))),
    ];

    public static void AssertKept(IEnumerable<string> released, IEnumerable<string> current)
    {
        var lost = Lost(released, current);
        Assert.True(lost.Length == 0, $"""
            {lost.Length} things that were true of the release are gone or changed. Programs may rely on them:
            {string.Join('\n', lost.Take(Shown))}
            """);
    }
}
