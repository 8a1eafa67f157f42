using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Node.Instances;
using Gossip.Node.Shards;
using Gossip.Node.Transport;

namespace Gossip.Node.Cluster;

/// <summary>Points each request at a replica's address, so that connections are pooled per replica, and fails over.</summary>
/// <param name="canProbe">The primary handler uses sockets, so a test connection says something about its requests.</param>
sealed class DiscoveryHandler(ReplicaPicker picker, GossipDiscoveryOptions options, bool canProbe) : DelegatingHandler
{
    static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Long enough for a dead host's shards to move, with the default timings.</summary>
    static readonly TimeSpan OwnerTimeout = TimeSpan.FromSeconds(15);

    readonly GossipShards shards = new(picker.Node);
    readonly InstanceCalls instances = new(picker);
    readonly ConcurrentDictionary<IPEndPoint, (long At, Task<bool> Accepts)> probes = []; // The factory replaces this handler regularly.

    /// <summary>The primary handler's; null if the app has chosen a proxy or a connect callback of its own.</summary>
    public ClusterProxy? Proxy { get; init; }

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        SendAsync(request, cancellationToken).GetAwaiter().GetResult();

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri is not { IsAbsoluteUri: true } url)
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (request.Options.TryGetValue(InstanceExtensions.InstanceKey, out var instance))
            return await SendToInstanceAsync(request, url, instance, cancellationToken).ConfigureAwait(false);
        if (request.Options.TryGetValue(ShardExtensions.ShardKey, out var key) || (key = options.ShardKey?.Invoke(request)) is not null)
            return await SendToOwnerAsync(request, url, key, cancellationToken).ConfigureAwait(false);

        if (await WakingCalls.ForAsync(picker, url.Host, url.Port, cancellationToken).ConfigureAwait(false) is { } waking)
            return await waking.SendAsync(
                request, url, replica => SendToAsync(replica, request, url, hasAlternative: false, cancellationToken), cancellationToken)
                .ConfigureAwait(false);

        HashSet<IPEndPoint> tried = [];
        Exception? error = null;
        while (await picker.FindAsync(url.Host, url.Port, cancellationToken).ConfigureAwait(false) is { } found)
        {
            Replica[] left = [.. found.Where(replica => !tried.Contains(replica.At))];
            if (left.Length == 0) throw ClusterDialer.NoReplica(url.Host, url.Port, error);
            var replica = await picker.PickAsync(url.Host, url.Port, left, cancellationToken).ConfigureAwait(false);
            tried.Add(replica.At);
            try
            {
                return await SendToAsync(replica, request, url, hasAlternative: left.Length > 1, cancellationToken).ConfigureAwait(false);
            }
            catch (HttpRequestException failed) when (MayResend(request, url, failed))
            {
                error = failed;
            }
        }
        if (error is not null) throw ClusterDialer.NoReplica(url.Host, url.Port, error);
        if (picker.Node.Options.ShardSets.ContainsKey(url.Host))
            throw new HttpRequestException(HttpRequestError.NameResolutionError,
                $"{url.Host} is a shard set: give the request a key with WithShardKey, or set GossipDiscoveryOptions.ShardKey");
        if (InstanceHandler.Find(picker.Node.Options, url.Host) is not null)
            throw new HttpRequestException(HttpRequestError.NameResolutionError,
                $"{url.Host} has instances: give the request a key with WithInstanceKey");
        return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
    }

    Task<HttpResponseMessage> SendToInstanceAsync(HttpRequestMessage request, Uri url, string key, CancellationToken cancel) =>
        instances.SendAsync(request, url, key, host => SendToAsync(host, request, url, hasAlternative: false, cancel), cancel);

    /// <summary>No other host will do, so this waits for the owner to recover or to change.</summary>
    async Task<HttpResponseMessage> SendToOwnerAsync(HttpRequestMessage request, Uri url, string key, CancellationToken cancel)
    {
        await picker.Node.StartedAsync(cancel).ConfigureAwait(false);
        if (shards.ShardOf(url.Host, key) is null && await instances.IsSetAsync(url.Host, cancel).ConfigureAwait(false))
            return await SendToInstanceAsync(request, url, key, cancel).ConfigureAwait(false);
        var started = picker.Time.GetTimestamp();
        Exception? error = null;
        do
        {
            try
            {
                if (shards.FindOwner(url.Host, key) is { } owner)
                {
                    var host = NodeId.Of(owner.Name);
                    var port = await picker.PortOnAsync(host, url.Port, cancel).ConfigureAwait(false);
                    var replica = new Replica(new IPEndPoint(owner.Address.ToIPAddress(), port), host);
                    return await SendToAsync(replica, request, url, hasAlternative: false, cancel).ConfigureAwait(false);
                }
            }
            catch (HttpRequestException failed) when (MayResend(request, url, failed))
            {
                error = failed;
            }
            await Task.Delay(CheckInterval, picker.Time, cancel).ConfigureAwait(false);
        }
        while (picker.Time.GetElapsedTime(started) < OwnerTimeout);
        throw new HttpRequestException(HttpRequestError.ConnectionError, error is null
            ? $"no host owns the key's shard of {url.Host}: does a live host call AddShards with this name?"
            : $"the owner of the key's shard of {url.Host} does not respond on port {url.Port}", error);
    }

    async Task<HttpResponseMessage> SendToAsync(
        Replica replica, HttpRequestMessage request, Uri url, bool hasAlternative, CancellationToken cancel)
    {
        Proxy?.Bypass(replica.At);
        var hostHeader = request.Headers.Host;
        var address = new UriBuilder(url) { Host = replica.At.Address.ToString(), Port = replica.At.Port }.Uri;
        (request.RequestUri, request.Headers.Host) = (address, hostHeader ?? url.Authority); // TLS takes the name from the header.
        request.Options.Set(ClusterDialer.ConnectTimeout, options.ConnectTimeout);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        try
        {
            var sending = base.SendAsync(request, abort.Token);
            var isImpatient = hasAlternative && IsSafeToRepeat(request);
            var isSilent = await GoesSilentAsync(replica, sending, isImpatient, cancel).ConfigureAwait(false);
            if (isSilent) await abort.CancelAsync().ConfigureAwait(false);
            var response = await sending.ConfigureAwait(false);
            picker.Responded(replica);
            return response;
        }
        catch (OperationCanceledException error) when (!cancel.IsCancellationRequested)
        {
            picker.Failed(replica);
            // Without an abort, it was the primary handler's own connect timeout.
            throw new HttpRequestException(
                abort.IsCancellationRequested ? HttpRequestError.ResponseEnded : HttpRequestError.ConnectionError,
                $"the replica of {url.Host} at {replica.At} has stopped responding", error);
        }
        catch (HttpRequestException error) when (IsReplicaError(error))
        {
            picker.Failed(replica);
            throw;
        }
        finally
        {
            if (request.RequestUri == address) request.RequestUri = url; // else it was redirected
            request.Headers.Host = hostHeader;
        }
    }

    /// <summary>
    /// Waits for the response, or for evidence that the host is gone. A slow replica is not silent: its node answers the cluster's probes,
    /// and its port accepts connections.
    /// </summary>
    /// <param name="isImpatient">Giving up costs nothing, so a suspicion is enough.</param>
    async Task<bool> GoesSilentAsync(Replica replica, Task sending, bool isImpatient, CancellationToken cancel)
    {
        for (var started = picker.Time.GetTimestamp(); ;)
        {
            await sending.WaitAsync(CheckInterval, picker.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (sending.IsCompleted || cancel.IsCancellationRequested) return false;
            var state = await picker.StateOfAsync(replica, CancellationToken.None).ConfigureAwait(false);
            var waited = picker.Time.GetElapsedTime(started);
            // Until then the request may still be connecting, and that failure is better: any request can be resent after it.
            if (!isImpatient && waited <= options.ConnectTimeout + CheckInterval) continue;
            if (state == MemberState.Dead || isImpatient && state == MemberState.Suspect) return true;
            if (!canProbe || ProbeAsync(replica.At) is not { IsCompletedSuccessfully: true, Result: false }) continue;
            if (isImpatient) return true;
            picker.Failed(replica);
        }
    }

    /// <summary>The latest test connection to an address. All waiting requests share it.</summary>
    Task<bool> ProbeAsync(IPEndPoint at)
    {
        if (probes.TryGetValue(at, out var last) && picker.Time.GetElapsedTime(last.At) < options.ConnectTimeout + 2 * CheckInterval)
            return last.Accepts;
        return (probes[at] = (picker.Time.GetTimestamp(), AcceptsAsync())).Item2;

        async Task<bool> AcceptsAsync()
        {
            try
            {
                await using var connection = await ClusterDialer.OpenAsync(at, options.ConnectTimeout, default).ConfigureAwait(false);
                return true;
            }
            catch (SocketException error)
            {
                // A server that shuts down refuses new connections while it finishes its requests.
                return error.SocketErrorCode == SocketError.ConnectionRefused;
            }
        }
    }

    /// <summary>Not after a redirect: the replica has then handled the request.</summary>
    public static bool MayResend(HttpRequestMessage request, Uri url, HttpRequestException error) => request.RequestUri == url
        && (error.HttpRequestError == HttpRequestError.ConnectionError || IsReplicaError(error) && IsSafeToRepeat(request));

    static bool IsReplicaError(HttpRequestException error) =>
        error.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.ResponseEnded or HttpRequestError.HttpProtocolError
        || error is { HttpRequestError: HttpRequestError.Unknown, InnerException: IOException };

    /// <summary>Not PUT or DELETE: a paused replica could still apply its copy after later requests.</summary>
    static bool IsSafeToRepeat(HttpRequestMessage request) =>
        request.Method.Method is "GET" or "HEAD" or "OPTIONS" or "TRACE" or "QUERY"
        && request.Content is null or ByteArrayContent or ReadOnlyMemoryContent or JsonContent;
}
