using Gossip.Core.State;
using Gossip.Node.Features;
using Gossip.Node.Locks;
using Gossip.Node.Queues;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.State;

/// <summary>Gives runs their state, and keeps a stopping host alive until other hosts have its copies.</summary>
sealed partial class StateFeature(FeatureContext context) : IHostFeature
{
    readonly Lazy<QueueJson> json = new(() => new QueueJson(context.Options.Queues.Json, context.Options.Legacy));
    readonly ILogger logger = context.App.Logger;

    public IDurableState Of(LockScope scope, IGossipLock held) =>
        new DurableState(LockFeature.FullName(scope, held.Name), held.FencingToken, json, context.Loop.AskAsync);

    /// <summary>After this host's runs have ended, since their successors make the new copies.</summary>
    public async Task HandOverAsync(CancellationToken hurry)
    {
        using var timeout = context.App.Timeout(context.Options.LeaveWithin, hurry);
        Task handover = context.Loop.AskAsync(new HandOverState(), CancellationToken.None);
        await handover.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!handover.IsCompleted) LogNotHandedOver();
    }

    [LoggerMessage(150, LogLevel.Error, "durable state was not handed over in time, and is lost unless another host or this host's "
        + "DataFolder keeps it. Raise LeaveWithin, or stop one host at a time")]
    partial void LogNotHandedOver();
}
