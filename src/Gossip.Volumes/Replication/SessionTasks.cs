using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Core.Volumes;

namespace Gossip.Volumes.Replication;

/// <summary>Runs one volume's <see cref="SessionTask"/>s, and reports how each ended.</summary>
sealed class SessionTasks(VolumeContext context, Uid claim, DataPath path, string image) : IDisposable
{
    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(4);

    readonly Dictionary<long, CancellationTokenSource> sessions = [];
    volatile CatchUp? catchUp;

    public (long Copied, long Total) Progress => catchUp is { } running ? (running.Copied, running.Total) : default;

    public void Follow(VolumeOrders orders)
    {
        foreach (var ended in sessions.Keys.Where(session => session != CopyStatus.None).Except(orders.Sessions).ToArray())
        {
            sessions[ended].Cancel();
            sessions.Remove(ended);
        }
        foreach (var task in orders.Tasks)
        {
            if (!sessions.TryGetValue(task.Session, out var end)) sessions[task.Session] = end = new CancellationTokenSource();
            _ = Task.Run(() => RunAsync(task, end.Token));
        }
    }

    public void Dispose()
    {
        foreach (var end in sessions.Values) end.Cancel();
    }

    async Task RunAsync(SessionTask task, CancellationToken cancel)
    {
        var report = new ReportTask(claim, task, null, null);
        try
        {
            if (task is CallReplica call) report = report with { Response = await CallAsync(call, cancel) };
            else await CopyAsync(task, cancel);
        }
        catch (Exception failed) when (failed is not OutOfMemoryException)
        {
            report = report with { Error = failed is OperationCanceledException ? "it did not respond" : failed.Message };
        }
        await context.Cluster.Ask(report, CancellationToken.None);
    }

    async Task<ReplicaResponse> CallAsync(CallReplica call, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(call.Timeout);
        var operation = ReplicaWire.NameOf(call.Request.Operation);
        var request = ReplicaWire.Write(call.Request);
        if (call.Request.Operation is ReplicaOperation.Serve or ReplicaOperation.Resume) request[PathProbe.Requested] = true;
        await using var channel = await context.Peers.OpenAsync(call.Node, operation, request, limit.Token);
        var json = await channel.ReadAsync(limit.Token);
        if (json.ContainsKey(PathProbe.Offers))
        {
            await PathProbe.ChooseAsync(json, channel, limit.Token);
            json = await channel.ReadAsync(limit.Token);
        }
        var response = ReplicaWire.ReadResponse(json, call.Session);
        if (response.Endpoint is { } endpoint && call.Request.Operation == ReplicaOperation.Serve) await ProbeAsync(endpoint, cancel);
        return response;
    }

    static async Task ProbeAsync(ReplicaEndpoint endpoint, CancellationToken cancel)
    {
        var address = new IPEndPoint(IPAddress.Parse(endpoint.Address), endpoint.Port);
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(address, cancel).AsTask().WaitAsync(ConnectTimeout, cancel);
        }
        catch (Exception failed) when (failed is SocketException or TimeoutException)
        {
            throw new VolumeException($"cannot connect to {address}: allow the TCP ports {DataPath.FirstPort} to {DataPath.LastPort}");
        }
    }

    async Task CopyAsync(SessionTask task, CancellationToken cancel)
    {
        var running = catchUp = new CatchUp(path, image);
        try
        {
            await running.RunAsync(
                key => context.Peers.OpenAsync(task.Node, ReplicaWire.Hashes, ReplicaWire.WriteHashes(claim, key), cancel), cancel);
        }
        finally
        {
            if (catchUp == running) catchUp = null;
        }
    }
}
