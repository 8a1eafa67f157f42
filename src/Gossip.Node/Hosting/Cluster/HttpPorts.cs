using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Node.Cluster;

/// <summary>Tells other hosts a host's <see cref="GossipOptions.HttpPort"/>, in a node label.</summary>
static class HttpPorts
{
    public const string Label = "gossip.dev/http-port";

    /// <summary>What a URL without a port asks for.</summary>
    public const int Default = 80;

    public static Labels LabelOf(int? port) => port is null ? Labels.Empty : Labels.Of((Label, $"{port}"));

    /// <summary>The port on which a host takes the calls for a URL's port.</summary>
    public static int Of(ClusterView view, NodeId host, int port) =>
        ByLabels(view.Nodes.FirstOrDefault(node => node.Member.Id == host)?.Labels ?? Labels.Empty, port);

    public static int ByLabels(Labels ofHost, int port) => port == Default ? Announced(ofHost) ?? port : port;

    public static int? Announced(Labels ofHost) => ushort.TryParse(ofHost[Label], CultureInfo.InvariantCulture, out var port) ? port : null;
}
