using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Gossip.Node.Traffic;

namespace Gossip.Node.Cluster;

/// <summary>A host app's calls to a name that may sleep. They wake it, wait for it, and keep it awake until they end.</summary>
sealed class WakingCalls(ReplicaPicker picker, ServiceTraffic traffic, WakeTarget target)
{
    /// <summary>Hosts that start together wait for each other before they declare anything.</summary>
    static readonly TimeSpan DeclarationTimeout = TimeSpan.FromSeconds(30), PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Null if the name never sleeps, or does not have the port.</summary>
    public static async ValueTask<WakingCalls?> ForAsync(ReplicaPicker picker, string host, int port, CancellationToken cancel)
    {
        var isDeclared = picker.Node.Options.Workloads.TryGetValue(host, out var workload)
            && workload is { Copies: > 0, Options: ContainerOptions { IdleTimeout: not null } };
        if (isDeclared) await picker.Node.StartedAsync(cancel).ConfigureAwait(false);
        for (var started = picker.Time.GetTimestamp(); picker.Node.Current is { } running;)
        {
            // The app's first call may come before its own declaration.
            var isEarly = isDeclared && await picker.IsBeingDeclaredAsync(host, cancel).ConfigureAwait(false);
            if (await picker.FindSleeperAsync(host, port, cancel).ConfigureAwait(false) is { } found)
                return new WakingCalls(picker, running.Traffic, found);
            if (!isEarly || picker.Time.GetElapsedTime(started) >= DeclarationTimeout) break;
            await Task.Delay(PollInterval, picker.Time, cancel).ConfigureAwait(false);
        }
        return null;
    }

    public async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, Uri url, Func<Replica, Task<HttpResponseMessage>> send, CancellationToken cancel)
    {
        var call = traffic.Begin(target.Service, ServiceLoad.OneRequest);
        try
        {
            Exception? error = null;
            HashSet<Replica> reached = [];
            await foreach (var replica in ReplicasAsync(call, cancel).ConfigureAwait(false))
                try
                {
                    var response = await send(replica).ConfigureAwait(false);
                    await ResponseBody.WatchAsync(response, call.Dispose, cancel).ConfigureAwait(false);
                    return response;
                }
                catch (HttpRequestException failed) when (DiscoveryHandler.MayResend(request, url, failed))
                {
                    // A request that breaks its replica must not be repeated until the timeout.
                    if (failed.HttpRequestError != HttpRequestError.ConnectionError && !reached.Add(replica)) throw;
                    error = failed;
                }
            throw new HttpRequestException(HttpRequestError.ConnectionError, call.Failure, error);
        }
        catch
        {
            call.Dispose();
            throw;
        }
    }

    /// <exception cref="HttpRequestException">It did not wake.</exception>
    public async Task<Stream> ConnectAsync(CancellationToken cancel)
    {
        var call = traffic.Begin(target.Service, ServiceLoad.OneConnection);
        try
        {
            SocketException? error = null;
            await foreach (var replica in ReplicasAsync(call, cancel).ConfigureAwait(false))
                try
                {
                    var timeout = GossipDiscoveryOptions.DefaultConnectTimeout;
                    return new CountedStream(await ClusterDialer.OpenSocketAsync(replica.At, timeout, cancel).ConfigureAwait(false), call);
                }
                catch (SocketException failed)
                {
                    picker.Failed(replica);
                    error = failed;
                }
            throw new HttpRequestException(HttpRequestError.ConnectionError, call.Failure, error);
        }
        catch
        {
            call.Dispose();
            throw;
        }
    }

    async IAsyncEnumerable<Replica> ReplicasAsync(ServiceCall call, [EnumeratorCancellation] CancellationToken cancel)
    {
        await foreach (var pods in target.PodsAsync(call, cancel).ConfigureAwait(false))
        {
            var left = Array.ConvertAll(pods, one =>
                new Replica(new IPEndPoint(IPAddress.Parse(one.Ip), one.On(target.Port)), one.Pod!.Standing?.Node));
            while (left.Length > 0)
            {
                var replica = await picker.PickAsync(target.Service.Name, target.Port.Number, left, cancel).ConfigureAwait(false);
                yield return replica;
                left = Array.FindAll(left, other => other != replica);
            }
        }
    }

    sealed class CountedStream(Socket socket, ServiceCall call) : NetworkStream(socket, ownsSocket: true)
    {
        ServiceCall? open = call;

        protected override void Dispose(bool disposing)
        {
            Interlocked.Exchange(ref open, null)?.Dispose();
            base.Dispose(disposing);
        }
    }
}
