namespace Gossip.EndToEnd.Compatibility;

/// <summary>Each check describes a build as a set of facts. A later build may add facts, but must keep all that were released.</summary>
static class ReleasedFacts
{
    const int Shown = 60;

    /// <summary>
    /// Prefixes of released facts that were wrong results, each with its reason. Correcting those is allowed; nothing else belongs here.
    /// </summary>
    static readonly string[] Corrected =
    [
        // A request that names no format gets JSON, as from Kubernetes. kubectl asks for protobuf.
        "GET /openapi/v2 returns 200 application/com.github.proto-openapi",

        // A PriorityClass without a value is valid, so the error is that the object does not exist.
        "PUT /apis/scheduling.k8s.io/v1/priorityclasses/missing returns 422",
        "PUT /apis/scheduling.k8s.io/v1beta1/priorityclasses/missing returns 422",

        // The body was ignored. It is now stored, so an empty one is rejected first, as for the definition itself.
        "PUT /apis/apiextensions.k8s.io/v1/customresourcedefinitions/missing/status returns 404",
    ];

    public static string[] Lost(IEnumerable<string> released, IEnumerable<string> current) =>
    [
        .. released.Except(current, StringComparer.Ordinal)
            .Where(fact => !Corrected.Any(prefix => fact.StartsWith(prefix, StringComparison.Ordinal))),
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
