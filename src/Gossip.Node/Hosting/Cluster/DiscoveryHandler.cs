using System.Collections.Concurrent;
using System.Net;
using Gossip.Core.Membership;
using Gossip.Node.Calls;
using Gossip.Node.Instances;
using Gossip.Node.Shards;
using Gossip.Node.Traffic;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Cluster;

/// <summary>Points each request at a replica's address, so that connections are pooled per replica, and fails over.</summary>
/// <param name="canProbe">The primary handler uses sockets, so a test connection says something about its requests.</param>
sealed partial class DiscoveryHandler(ClusterNames names, GossipDiscoveryOptions options, bool canProbe) : DelegatingHandler
{
    static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    readonly GossipShards shards = new(names.Node);
    readonly GossipInstances instances = new(names.Node);
    readonly ConcurrentDictionary<EndPoint, (long At, Task<bool> Accepts)> probes = []; // The factory replaces this handler regularly.
    int wrongHosts;

    /// <summary>The primary handler's; null if the app has chosen a proxy or a connect callback of its own.</summary>
    public ClusterProxy? Proxy { get; init; }

    /// <summary>How many redirects it follows in place of the primary handler.</summary>
    public int MaxRedirects { get; init; }

    /// <summary>Whether the primary handler has <see cref="SendOnce.FilterAsync"/> on its connections to replicas.</summary>
    public bool PrimarySendsOnce { get; init; }

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        SendAsync(request, cancellationToken).GetAwaiter().GetResult();

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri is not { IsAbsoluteUri: true, Host: var firstHost })
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        var isOutside = false;
        for (var redirects = 0; ; redirects++)
        {
            var url = request.RequestUri;
            // A key means nothing under another name.
            var mayHaveKey = url.Host == firstHost && !isOutside;
            var keyed = mayHaveKey ? await FindByKeyAsync(request, url, cancellationToken).ConfigureAwait(false) : null;
            var call = isOutside ? null
                : keyed is not null ? names.Call(keyed, url.Host, url.Port)
                : await names.CallAsync(url.Host, url.Port, ServiceLoad.OneRequest, cancellationToken).ConfigureAwait(false);
            // The app's own proxy or connect callback must see the names that an outside server redirects to.
            isOutside = call is null;
            var response = call is null
                ? await SendOutsideAsync(request, url, cancellationToken).ConfigureAwait(false)
                : await CallAsync(call, request, keyed as InstanceTarget, cancellationToken).ConfigureAwait(false);
            if (redirects == MaxRedirects || !Redirects.TryFollow(request, response)) return response;
            response.Dispose();
        }
    }

    /// <summary>Null for a request without a key.</summary>
    async ValueTask<CallTarget?> FindByKeyAsync(HttpRequestMessage request, Uri url, CancellationToken cancel)
    {
        var isForInstance = request.Options.TryGetValue(InstanceExtensions.InstanceKey, out var key);
        if (!isForInstance && !request.Options.TryGetValue(ShardExtensions.ShardKey, out key)) key = options.ShardKey?.Invoke(request);
        if (key is null) return null;
        var node = await names.Node.StartedAsync(cancel).ConfigureAwait(false);
        return isForInstance || shards.ShardOf(url.Host, key) is null && await instances.IsSetAsync(url.Host, cancel).ConfigureAwait(false)
            ? new InstanceTarget(instances, node, InstanceIds.Of(url.Host, key), key, url.Port)
            : new ShardTarget(names, node.Features.Get<ShardFeature>(), url, key);
    }

    Task<HttpResponseMessage> SendOutsideAsync(HttpRequestMessage request, Uri url, CancellationToken cancel)
    {
        if (names.Node.Options.ShardSets.ContainsKey(url.Host))
            throw new HttpRequestException(HttpRequestError.NameResolutionError,
                $"{url.Host} is a shard set: give the request a key with WithShardKey, or set GossipDiscoveryOptions.ShardKey");
        if (InstanceHandler.Find(names.Node.Options, url.Host) is not null)
            throw new HttpRequestException(HttpRequestError.NameResolutionError,
                $"{url.Host} has instances: give the request a key with WithInstanceKey");
        return base.SendAsync(request, cancel);
    }

    /// <summary>The call ends with the response's body.</summary>
    async Task<HttpResponseMessage> CallAsync(
        ServiceCall call, HttpRequestMessage request, InstanceTarget? instance, CancellationToken cancel)
    {
        try
        {
            var response = await SendAsync(call, request, instance, cancel).ConfigureAwait(false);
            await CallStream.WatchAsync(response, call, cancel).ConfigureAwait(false);
            return response;
        }
        catch
        {
            call.Dispose();
            throw;
        }
        finally
        {
            if (instance is not null) InstanceTarget.RemoveHeaders(request);
        }
    }

    /// <summary>Makes the attempts of a call, which its owner ends.</summary>
    public async Task<HttpResponseMessage> SendAsync(
        ServiceCall call, HttpRequestMessage request, InstanceTarget? instance, CancellationToken cancel)
    {
        var url = request.RequestUri!;
        using var changes = PrimarySendsOnce ? default : SendOnce.Prepare(request);
        call.AcrossNat = NatHandling.Avoid;
        while (await call.NextAsync(cancel).ConfigureAwait(false) is { } replica)
        {
            if (instance is { IsRouted: false }) instance.AddHeaders(request, names.Node.Keyring);
            if (await TrySendAsync(call, replica, request, url, cancel).ConfigureAwait(false) is not { } response) continue;
            if (instance is null) return response;
            // With 421 the app says that the instance has just left, and that it did not handle the request.
            if (response.StatusCode == HttpStatusCode.MisdirectedRequest && request.RequestUri == url && CanSendTwice(request.Content))
            {
                response.Dispose();
                call.OnFailed(null);
                continue;
            }
            var isWebSocket = response.StatusCode == HttpStatusCode.SwitchingProtocols || request.Method == HttpMethod.Connect;
            response.Content.Headers.NonValidated.TryGetValues("Content-Type", out var type);
            instance.OnResponse(isWebSocket, type.ToString());
            return response;
        }
        throw new HttpRequestException(HttpRequestError.ConnectionError, call.Failure, call.Error);
    }

    /// <returns>Null if the attempt has failed, and the request may be sent again.</returns>
    async Task<HttpResponseMessage?> TrySendAsync(
        ServiceCall call, Destination replica, HttpRequestMessage request, Uri url, CancellationToken cancel)
    {
        try
        {
            return await SendToAsync(call, replica, request, url, cancel).ConfigureAwait(false);
        }
        catch (HttpRequestException error) when (IsReplicaError(error))
        {
            var wasSent = error.HttpRequestError != HttpRequestError.ConnectionError;
            call.OnFailed(error, wasSent);
            // After a redirect by the primary handler, the replica has handled the request.
            if (request.RequestUri != url || wasSent && !IsSafeToRepeat(request)) throw;
            return null;
        }
    }

    async Task<HttpResponseMessage> SendToAsync(
        ServiceCall call, Destination replica, HttpRequestMessage request, Uri url, CancellationToken cancel)
    {
        var at = (IPEndPoint)replica.At;
        Proxy?.Bypass(at);
        var hostHeader = request.Headers.Host;
        var address = new UriBuilder(url) { Host = at.Address.ToString(), Port = at.Port }.Uri;
        (request.RequestUri, request.Headers.Host) = (address, hostHeader ?? url.Authority); // TLS takes the name from the header.
        if (hostHeader is null) request.Options.Set(RedirectFollower.HasReplicaHost, true);
        request.Options.Set(Dialer.ConnectTimeout, options.ConnectTimeout);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        try
        {
            var sending = base.SendAsync(request, abort.Token);
            var isImpatient = call.HasAlternative && IsSafeToRepeat(request);
            var isSilent = await GoesSilentAsync(call, replica, sending, isImpatient, cancel).ConfigureAwait(false);
            if (isSilent) await abort.CancelAsync().ConfigureAwait(false);
            return await sending.ConfigureAwait(false);
        }
        catch (OperationCanceledException error) when (!cancel.IsCancellationRequested)
        {
            // Without an abort, it was the primary handler's own connect timeout.
            throw new HttpRequestException(
                abort.IsCancellationRequested ? HttpRequestError.ResponseEnded : HttpRequestError.ConnectionError,
                $"the replica of {url.Host} at {replica.At} has stopped responding", error);
        }
        finally
        {
            var hasReplicaHost = hostHeader is null && request.Headers.Host == url.Authority;
            if (request.RequestUri == address) request.RequestUri = url; // else it was redirected
            else if (hasReplicaHost) WarnOfWrongHost(request.RequestUri, url, address);
            request.Headers.Host = hostHeader;
        }
    }

    /// <summary>A primary handler of the app's own class cannot be copied, so its redirects cannot be taken over.</summary>
    void WarnOfWrongHost(Uri? sentTo, Uri url, Uri replica)
    {
        if (sentTo is not { IsAbsoluteUri: true } || sentTo.Authority == replica.Authority || sentTo.Authority == url.Authority) return;
        if (Interlocked.Increment(ref wrongHosts) == 1) LogWrongHost(names.Node.App.Logger, url.Authority, sentTo.Authority);
    }

    /// <summary>
    /// Waits for the response, or for evidence that the host is gone. A slow replica is not silent: its node answers the cluster's probes,
    /// and its port accepts connections. <see cref="HostDeaths"/> decides whether a dead node means a dead replica.
    /// </summary>
    /// <param name="isImpatient">Giving up costs nothing, so a suspicion is enough.</param>
    async Task<bool> GoesSilentAsync(ServiceCall call, Destination replica, Task sending, bool isImpatient, CancellationToken cancel)
    {
        for (var started = names.Time.GetTimestamp(); ;)
        {
            await sending.WaitAsync(CheckInterval, names.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (sending.IsCompleted || cancel.IsCancellationRequested) return false;
            var waited = names.Time.GetElapsedTime(started);
            // Until then the request may still be connecting, and that failure is better: any request can be resent after it.
            if (!isImpatient && waited <= options.ConnectTimeout + CheckInterval) continue;
            if (call.HostDied.IsCancellationRequested) return true;
            if (isImpatient && await names.StateOfAsync(replica.Node).ConfigureAwait(false) == MemberState.Suspect) return true;
            if (!canProbe || ProbeAsync(replica.At) is not { IsCompletedSuccessfully: true, Result: false }) continue;
            if (isImpatient) return true;
            call.AvoidDestination();
        }
    }

    /// <summary>The latest test connection to an address. All waiting requests share it.</summary>
    Task<bool> ProbeAsync(EndPoint at)
    {
        if (probes.TryGetValue(at, out var last) && names.Time.GetElapsedTime(last.At) < options.ConnectTimeout + 2 * CheckInterval)
            return last.Accepts;
        return (probes[at] = (names.Time.GetTimestamp(), Dialer.RespondsAsync(at, options.ConnectTimeout))).Item2;
    }

    static bool IsReplicaError(HttpRequestException error) =>
        error.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.ResponseEnded or HttpRequestError.HttpProtocolError
        || error is { HttpRequestError: HttpRequestError.Unknown, InnerException: IOException };

    static bool IsSafeToRepeat(HttpRequestMessage request) => SendOnce.IsSafeMethod(request.Method.Method) && CanSendTwice(request.Content);

    static bool CanSendTwice(HttpContent? content) =>
        content is null or ByteArrayContent or ReadOnlyMemoryContent or JsonContent or IRepeatableContent;

    [LoggerMessage(37, LogLevel.Warning, "the primary handler followed a redirect to {Server}, and kept {Name} as the Host header. "
        + "Use a SocketsHttpHandler or an HttpClientHandler as it is, and add your own code with AddHttpMessageHandler")]
    static partial void LogWrongHost(ILogger logger, string name, string server);
}
