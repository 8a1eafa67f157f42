using System.Collections.Immutable;
using System.Net;
using Gossip.Core.Instances;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Cluster;
using Gossip.Node.Instances;
using Gossip.Node.Loop;
using Gossip.Node.Transport;

namespace Gossip.Node.Calls;

/// <summary>The host of an instance, which stays awake until the call ends.</summary>
sealed class InstanceTarget(GossipInstances instances, NodeLoop loop, Uri url, string key) : CallTarget
{
    /// <summary>Long enough for a dead host's instances to move, and shorter than the default timeout of an HttpClient.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    readonly InstanceId id = InstanceId.Of(url.Host, key);
    string? reason;
    bool isInUse;

    public override WaitLimits Limits => new(Timeout, Timeout);

    public override async ValueTask<ImmutableArray<Destination>> ListAsync(CancellationToken cancel)
    {
        // Not cancellable: every begin must have its end.
        var found = isInUse ? null : await loop.AskAsync(new BeginInstanceUse(id), default).ConfigureAwait(false) as InstanceFound;
        isInUse = true;
        if (found?.Status is null) found = await instances.FindAsync(id, cancel).ConfigureAwait(false);
        var status = found.Status ?? throw new HttpRequestException(HttpRequestError.NameResolutionError,
            $"{url.Host} has no instance '{key}': start it with IGossipInstances.StartAsync", null, HttpStatusCode.NotFound);
        reason = status.Reason;
        if (!found.IsCallable || status.Host is not { } host) return [];
        return [new Destination(new IPEndPoint(host.Address.ToIPAddress(), HttpPorts.ByLabels(host.Card.Labels, url.Port)), host.Id)];
    }

    public override async Task<string?> WaitAsync(TimeSpan timeout, CancellationToken cancel)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(25), loop.Time, cancel).ConfigureAwait(false);
        return null;
    }

    public override string Explain(string failure) => $"instance '{key}' of {url.Host} is not available: {reason ?? failure}";

    public override void Dispose()
    {
        if (isInUse) _ = loop.AskAsync(new EndInstanceUse(id), CancellationToken.None);
    }
}
