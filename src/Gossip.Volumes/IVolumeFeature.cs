using System.Text.Json.Nodes;
using Gossip.Volumes.Peers;

namespace Gossip.Volumes;

interface IVolumeFeature
{
    /// <summary>It serves the operations that are named <c>NAME.something</c>.</summary>
    string Name { get; }

    Task RunAsync(CancellationToken stop);

    /// <summary>The message of an exception reaches the caller as a <see cref="VolumeException"/>.</summary>
    Task ServeAsync(string operation, JsonObject request, VolumeChannel channel, CancellationToken cancel);
}
