using Gossip.Core.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Core.Templates;

namespace Gossip;

public sealed partial class GossipNode
{
    /// <summary>
    /// Declares that a host is gone for good, as <c>kubectl delete node</c> does. It no longer counts in a majority, and its jobs with a
    /// key or a limit run again elsewhere. Call it only when the host is not running: behind a partition it would still run them.
    /// </summary>
    /// <param name="name">Of the host. It may have been lost so long ago that it is no longer listed.</param>
    /// <returns>False if no host of that name is listed, as after a typo. The removal is recorded all the same.</returns>
    /// <exception cref="ArgumentException">No host can have that name.</exception>
    /// <exception cref="InvalidOperationException">The host responds, or this node has stopped or cannot write.</exception>
    public async Task<bool> RemoveHostAsync(string name, CancellationToken cancel = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (!NameGrammar.IsDnsLabel(name)) throw new ArgumentException($"'{name}' is not a DNS label, so no host has it", nameof(name));
        var reply = await AskAsync(new RemoveNode(name), cancel).ConfigureAwait(false);
        if (reply is Refused refused) throw new InvalidOperationException(refused.Message);
        return reply is Deleted { WasUnknown: false };
    }
}
