using System.Net;
using System.Net.Http.Json;
using Gossip.Core.Instances;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Instances;
using Gossip.Node.Transport;

namespace Gossip.Node.Cluster;

/// <summary>Sends a request to the host of an instance, which stays awake until the response has been read.</summary>
sealed class InstanceCalls(ReplicaPicker picker)
{
    /// <summary>Long enough for a dead host's instances to move, and shorter than the default timeout of an HttpClient.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    static readonly TimeSpan MinPoll = TimeSpan.FromMilliseconds(2), MaxPoll = TimeSpan.FromMilliseconds(250);

    readonly GossipInstances instances = new(picker.Node);

    public async Task<bool> IsSetAsync(string name, CancellationToken cancel) =>
        InstanceHandler.Find(picker.Node.Options, name) is not null
        || await instances.AskAsync<Core.Ports.Reply>(new FindInstance(new InstanceId(name, "")), cancel).ConfigureAwait(false)
            is InstanceFound { IsKnownSet: true };

    public async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, Uri url, string key, Func<Replica, Task<HttpResponseMessage>> send, CancellationToken cancel)
    {
        var id = InstanceId.Of(url.Host, key);
        var loop = (await picker.Node.StartedAsync(cancel).ConfigureAwait(false)).Loop;
        // Not cancellable: every begin must have its end.
        var found = await loop.AskAsync(new BeginInstanceUse(id), CancellationToken.None).ConfigureAwait(false) as InstanceFound;
        try
        {
            var response = await SendWhenReadyAsync().ConfigureAwait(false);
            await ResponseBody.WatchAsync(response, EndUse, cancel).ConfigureAwait(false);
            return response;
        }
        catch
        {
            EndUse();
            throw;
        }

        void EndUse() => _ = loop.AskAsync(new EndInstanceUse(id), CancellationToken.None);

        async Task<HttpResponseMessage> SendWhenReadyAsync()
        {
            Exception? error = null;
            for (var started = picker.Time.GetTimestamp(); ; found = null)
            {
                if (found?.Status is null) found = await instances.FindAsync(id, cancel).ConfigureAwait(false);
                var status = found.Status ?? throw new HttpRequestException(HttpRequestError.NameResolutionError,
                    $"{url.Host} has no instance '{key}': start it with IGossipInstances.StartAsync", null, HttpStatusCode.NotFound);
                try
                {
                    if (found.IsCallable && await TrySendAsync(status.Host!).ConfigureAwait(false) is { } response) return response;
                }
                catch (HttpRequestException failed) when (DiscoveryHandler.MayResend(request, url, failed))
                {
                    error = failed;
                }
                var waited = picker.Time.GetElapsedTime(started);
                if (waited >= Timeout)
                    throw new HttpRequestException(HttpRequestError.ConnectionError,
                        $"instance '{key}' of {url.Host} is not available: {status.Reason ?? "its host does not serve it"}", error);
                var delay = found.IsCallable ? MaxPoll.Ticks : Math.Clamp(waited.Ticks / 8, MinPoll.Ticks, MaxPoll.Ticks);
                await Task.Delay(TimeSpan.FromTicks(delay), picker.Time, cancel).ConfigureAwait(false);
            }
        }

        async Task<HttpResponseMessage?> TrySendAsync(Core.Membership.Member host)
        {
            var address = new IPEndPoint(host.Address.ToIPAddress(), HttpPorts.ByLabels(host.Card.Labels, url.Port));
            var response = await send(new Replica(address, host.Id)).ConfigureAwait(false);
            // With 421 the app says that the instance has just left, and that it did not handle the request.
            if (response.StatusCode != HttpStatusCode.MisdirectedRequest || request.RequestUri != url) return response;
            if (request.Content is not (null or ByteArrayContent or ReadOnlyMemoryContent or JsonContent)) return response;
            response.Dispose();
            return null;
        }
    }
}
