using Gossip.Core.Ports;
using Gossip.Core.State;

namespace Gossip.Node.Backup;

/// <summary>The node through which a backup is made or restored.</summary>
sealed record BackupNode(Func<Request, CancellationToken, Task<Reply>> Ask, TimeProvider Time)
{
    /// <param name="what">For the error.</param>
    public async Task<TReply> AskAsync<TReply>(Request request, string what, CancellationToken cancel) where TReply : Reply =>
        await Ask(request, cancel).ConfigureAwait(false) switch
        {
            TReply reply => reply,
            StateFailed failed => throw new GossipRefusedException($"{what}: {failed.Message}"),
            var other => throw new GossipRefusedException($"{what}: {((Refused)other).Message}"),
        };
}
