namespace Gossip.Node.Configuration;

/// <summary>Warnings about settings that are valid, but have no effect on this host.</summary>
static class IgnoredSettings
{
    public static IEnumerable<string> Of(GossipOptions options, bool isWindows)
    {
        if (options.IgnoredInTest.Count > 0)
            yield return $"this test host is a cluster of its own, and ignores {string.Join(", ", options.IgnoredInTest)}. "
                + "To apply them, pass them to UseSetting in the test, or set IsolateInTests to false";

        // A host of Gossip.Testing has a simulated network.
        if (!isWindows || options.Sandbox is not null) yield break;
        string[] fast =
        [
            .. options.Singletons.Where(one => one.Value.Options.FastFailover).Select(one => one.Key),
            .. options.ShardSets.Where(one => one.Value.Options.FastFailover).Select(one => one.Key),
        ];
        if (fast.Length > 0)
            yield return $"FastFailover of {string.Join(", ", fast)} has no effect on Windows, which does not refuse connections in time. "
                + "After a crash, failover waits for the lease; shorten Timings.LeaseTerm to make it faster";
    }
}
