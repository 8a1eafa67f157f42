using Gossip.Core.Ports;
using Gossip.Node.Features;
using Gossip.Node.Locks;
using Gossip.Node.Queues;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.State;

/// <summary>Gives runs their state.</summary>
sealed partial class StateFeature(FeatureContext context) : IHostFeature
{
    readonly Lazy<QueueJson> json = new(() => new QueueJson(context.Options.Queues.Json));
    readonly ILogger logger = context.App.Logger;

    /// <param name="ask">Takes the calls in place of the node.</param>
    public IDurableState Of(LockScope scope, IGossipLock held, Func<Request, CancellationToken, Task<Reply>>? ask = null) =>
        new DurableState(LockFeature.FullName(scope, held.Name), held.FencingToken, json, ask ?? context.Loop.AskAsync);

    public void Start()
    {
        if (context.Options.AcceptLoss) LogAcceptsAnyLoss();
    }

    [LoggerMessage(362, LogLevel.Warning, "AcceptLoss is on, so any later outage can become a loss of acknowledged writes. "
        + "Turn it off after this start. AcceptStateLoss accepts one loss only")]
    partial void LogAcceptsAnyLoss();
}
