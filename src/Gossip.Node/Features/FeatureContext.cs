using Gossip.Core.Shutdown;
using Gossip.Node.Calls;
using Gossip.Node.Links;
using Gossip.Node.Loop;
using Gossip.Node.Metrics;
using Gossip.Node.Work;

namespace Gossip.Node.Features;

/// <summary>What a feature uses of its node and its host app.</summary>
/// <param name="Node">The node's name.</param>
sealed record FeatureContext(
    string Node, GossipOptions Options, HostApp App, NodeLoop Loop, NodeMeter Meter, WorkRunner Runner, ILinkTransport Links,
    HostDeaths Deaths)
{
    /// <summary>Read at the start, because the app's services may be disposed when the node stops.</summary>
    public ShutdownTimeouts Shutdown { get; } = new(Options.LeaveWithin, HostTimeout.Of(App.Services), Options.Timings.GossipInterval);
}
