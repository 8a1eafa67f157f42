using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Volumes;

namespace Gossip.Volumes.Replication;

/// <summary>What an owner asks of its replica, and knows of it, during one session.</summary>
sealed class ReplicaSession(VolumeContext context, Uid claim, string node, long number) : IDisposable
{
    public const string Serve = "replica.serve", Check = "replica.check", Hashes = "replica.hashes", Confirm = "replica.confirm";

    static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(1), CheckTimeout = TimeSpan.FromSeconds(2);

    /// <summary>For calls that sync the replica's disk.</summary>
    static readonly TimeSpan SyncTimeout = TimeSpan.FromMinutes(10);

    readonly CancellationTokenSource end = new();
    Task checking = Task.CompletedTask, working = Task.CompletedTask;
    long checkedAt;

    public string Node => node;
    public long Number => number;
    public ReplicaState State { get; set; }

    /// <summary>Why it is <see cref="ReplicaState.Gone"/>, if that was an error.</summary>
    public string? Failure { get; private set; }

    /// <summary>Where its daemon listens, and its key; null until it does.</summary>
    public (IPEndPoint Address, string Key)? Daemon { get; private set; }

    public CatchUp? CatchUp { get; private set; }
    public bool HasCaughtUp { get; private set; }
    public long Confirmed { get; private set; }

    /// <summary>Writes stand still while the writer restarts, so this first makes sure that the daemon can be reached.</summary>
    public void BeginServing(long size) => Begin(async cancel =>
    {
        var served = await CallAsync(Serve, new() { ["size"] = size }, SyncTimeout);
        var address = new IPEndPoint(IPAddress.Parse((string)served["address"]!), (int)served["port"]!);
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(address, cancel).AsTask().WaitAsync(2 * CheckTimeout, cancel);
        }
        catch (Exception failed) when (failed is SocketException or TimeoutException)
        {
            throw new VolumeException($"cannot connect to {address}: allow the TCP ports {DataPath.FirstPort} to {DataPath.LastPort}");
        }
        Daemon = (address, (string)served["key"]!);
    });

    public void BeginCatchUp(DataPath path, string image) => Begin(async cancel =>
    {
        CatchUp = new CatchUp(path, image);
        await CatchUp.RunAsync(
            key => context.Peers.OpenAsync(node, Hashes, Request(new() { ["key"] = Convert.ToHexString(key) }), cancel), cancel);
        HasCaughtUp = true;
    });

    /// <param name="isInSync">Then a failure is no reason to drop it: its node may only be restarting.</param>
    public void BeginConfirm(long version, bool isInSync) => Begin(async cancel =>
    {
        try
        {
            if ((bool)(await CallAsync(Confirm, new() { ["version"] = version }, SyncTimeout))["serving"]!) Confirmed = version;
            else State = ReplicaState.Gone;
        }
        catch (IOException) when (isInSync)
        {
            await Task.Delay(CheckEvery, cancel);
        }
    });

    public void KeepChecking()
    {
        if (checking.IsCompleted && Stopwatch.GetElapsedTime(checkedAt) > CheckEvery) checking = CheckAsync();
    }

    public async Task CheckAsync()
    {
        ReplicaState found;
        try
        {
            found = (bool)(await CallAsync(Check, [], CheckTimeout))["serving"]! ? ReplicaState.Serving : ReplicaState.Gone;
        }
        catch (Exception failed) when (failed is IOException or OperationCanceledException)
        {
            found = ReplicaState.Silent;
        }
        if (State != ReplicaState.Gone) State = found;
        checkedAt = Stopwatch.GetTimestamp();
    }

    public void Fail(string why) => (Failure, State) = ($"node {node}: {why}", ReplicaState.Gone);

    public void Dispose() => end.Cancel();

    /// <summary>In the background, so that the controller can drop a replica that hangs. The rules ask again until it is done.</summary>
    void Begin(Func<CancellationToken, Task> work)
    {
        if (!working.IsCompleted) return;
        working = Task.Run(async () =>
        {
            try
            {
                await work(end.Token);
            }
            catch (Exception failed) when (failed is not OutOfMemoryException)
            {
                Fail(failed is OperationCanceledException ? "it did not respond" : failed.Message);
            }
        });
    }

    async Task<JsonObject> CallAsync(string operation, JsonObject request, TimeSpan timeout)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(end.Token);
        limit.CancelAfter(timeout);
        return await context.Peers.CallAsync(node, operation, Request(request), limit.Token);
    }

    JsonObject Request(JsonObject request)
    {
        request["claim"] = claim.ToString();
        request["session"] = number;
        return request;
    }
}
