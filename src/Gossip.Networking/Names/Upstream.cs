using System.Net;
using System.Runtime.CompilerServices;
using ARSoft.Tools.Net.Dns;

namespace Gossip.Networking.Names;

/// <summary>
/// Forwards queries to the machine's name servers, and follows changes of their list. A server that is slow or fails is overtaken by the
/// next, and whichever responded is tried first for a while. Thread-safe.
/// </summary>
/// <param name="read">Returns the current servers, in order of preference.</param>
/// <param name="self">Our own address, which would forward to itself for ever.</param>
sealed class Upstream(Func<IReadOnlyList<IPEndPoint>> read, IPEndPoint self)
{
    /// <summary>Callers retry after 5 s (resolv.conf(5)).</summary>
    const int TimeoutMilliseconds = 4_000;

    /// <summary>How long a list is used before it is read again, and how long a later server stays in front, in milliseconds.</summary>
    const int ListAge = 1_000, PreferenceAge = 30_000;

    /// <summary>How long a server has before the next one is queried too.</summary>
    static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(400);

    readonly Lock gate = new();
    IReadOnlyList<IPEndPoint> servers = [];
    IPEndPoint? preferred;
    long readUntil, preferredUntil;

    /// <summary>
    /// The DNS client lists the network interfaces once, and is unusable if that fails because one vanishes meanwhile. So call this
    /// before pods come and go.
    /// </summary>
    public static void InitializeClient()
    {
        try
        {
            RuntimeHelpers.RunClassConstructor(typeof(DnsClientBase).TypeHandle);
        }
        catch (TypeInitializationException)
        {
            // Each query throws it again. The rest of the network still works.
        }
    }

    /// <returns>The first usable response, else any error that a server returned, else null.</returns>
    public async Task<DnsMessage?> QueryAsync(DnsQuestion question, DnsQueryOptions options)
    {
        using var timeout = new CancellationTokenSource(TimeoutMilliseconds);
        var waiting = new Queue<IPEndPoint>(Servers());
        var first = waiting.FirstOrDefault();
        var running = new Dictionary<Task, IPEndPoint>();
        DnsMessage? error = null;
        while (waiting.Count + running.Count > 0 && !timeout.IsCancellationRequested)
        {
            if (waiting.TryDequeue(out var next)) running.Add(SendAsync(next, question, options, timeout.Token), next);
            var pause = Task.Delay(waiting.Count > 0 ? HeadStart : Timeout.InfiniteTimeSpan, timeout.Token);
            var done = await Task.WhenAny([.. running.Keys, pause]).ConfigureAwait(false);
            if (!running.Remove(done, out var server)) continue;
            if (await ((Task<DnsMessage?>)done).ConfigureAwait(false) is not { } response) continue;
            error = response;
            if (response.ReturnCode is ReturnCode.ServerFailure or ReturnCode.Refused or ReturnCode.NotImplemented) continue;
            if (!server.Equals(first))
                lock (gate) (preferred, preferredUntil) = (server, Environment.TickCount64 + PreferenceAge);
            await timeout.CancelAsync().ConfigureAwait(false);
            return response;
        }
        return error;
    }

    IPEndPoint[] Servers()
    {
        lock (gate)
        {
            var now = Environment.TickCount64;
            if (now >= readUntil) (servers, readUntil) = (read(), now + ListAge);
            return [.. servers.Where(server => !server.Equals(self)).OrderBy(server => now >= preferredUntil || !server.Equals(preferred))];
        }
    }

    static async Task<DnsMessage?> SendAsync(IPEndPoint server, DnsQuestion question, DnsQueryOptions options, CancellationToken cancel)
    {
        IClientTransport[] transports = [new UdpClientTransport(server.Port), new TcpClientTransport(server.Port)];
        using var client = new DnsClient([server.Address], transports, disposeTransport: true, TimeoutMilliseconds);
        try
        {
            return await client.ResolveAsync(question.Name, question.RecordType, question.RecordClass, options, cancel)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}
