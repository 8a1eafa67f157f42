using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Text.Json.Nodes;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Draining;

/// <summary>
/// Empties a node: cordons it, moves its volumes and pods, and waits for what its host app runs and for new replicas. It runs once.
/// Any thread may read its status, stop it, or change its timeout.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Stop may come after its end, and a cancelled source holds no timer.")]
sealed class Drain
{
    /// <summary>The least time for the requests up to the cordon, which the timeout does not count.</summary>
    static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A holder keeps an address for 2 s after its cordon. One that no other node can take stays where it is.</summary>
    static readonly TimeSpan AddressTimeout = TimeSpan.FromSeconds(5);

    sealed record Outcome(DrainState State, string Error = "", IReadOnlyList<string>? Details = null);

    readonly ApiClient client;
    readonly string node;
    readonly DrainLog log = new();
    readonly PodDrain pods;
    readonly GroupDrain groups;
    readonly VolumeDrain volumes;
    readonly ReplicaDrain replicas;
    readonly CancellationTokenSource ending = new();
    volatile Outcome outcome = new(DrainState.Running);
    volatile string? whyStopped;
    double timeoutSeconds;
    bool isEvicting;

    public Drain(ApiClient client, string node, DrainOptions options)
    {
        this.client = client;
        this.node = node;
        Options = options;
        timeoutSeconds = options.TimeoutSeconds;
        pods = new PodDrain(new ApiEvictions(client, node), node, options, log, TimeProvider.System);
        groups = new GroupDrain(node, ListGroupsAsync, TimeProvider.System);
        volumes = new VolumeDrain(client, node, options, log);
        replicas = new ReplicaDrain(client, node, log);
    }

    public string Id { get; } = Guid.NewGuid().ToString("N");

    public DrainOptions Options { get; }

    public bool RunsOnItsNode { get; init; }

    public bool IsCordoned { get; private set; }

    public bool IsRunning => outcome.State == DrainState.Running;

    public DrainStatus Status
    {
        get
        {
            // Read first, so that an ended drain shows its last lists.
            var now = outcome;
            return new DrainStatus(
                Id, now.State, isEvicting, log.Activity, now.Error, now.Details ?? [], pods.Pods, groups.Groups, volumes.Volumes,
                replicas.Replicas, log.Lines);
        }
    }

    public static string PathOfNode(string node) => $"api/v1/nodes/{Uri.EscapeDataString(node)}";

    public static JsonObject CordonPatch(bool isOn) => new() { ["spec"] = new JsonObject { ["unschedulable"] = isOn ? true : null } };

    /// <summary>Never throws: <see cref="Status"/> tells how it has ended.</summary>
    public async Task RunAsync()
    {
        LimitTo(timeoutSeconds);
        try
        {
            await RunPartAsync(ending.Token);
            outcome = new Outcome(DrainState.Drained);
        }
        catch (Exception) when (ending.IsCancellationRequested)
        {
            outcome = whyStopped is { } why ? new Outcome(DrainState.Stopped, why) : TimedOut();
        }
        catch (ActionFailure failure)
        {
            outcome = new Outcome(DrainState.Failed, failure.Message, failure.Details);
        }
        catch (Exception bug) when (bug is not OutOfMemoryException)
        {
            outcome = new Outcome(DrainState.Failed, $"a bug in Gossip: {bug.Message}");
        }

        // Ends the evictions that still wait for their responses.
        await ending.CancelAsync();
    }

    /// <summary>Moves that have begun go on.</summary>
    public void Stop(string why)
    {
        whyStopped ??= why;
        ending.Cancel();
    }

    /// <param name="seconds">From now, or from the cordon if that is yet to come. Zero for no limit.</param>
    public void LimitTo(double seconds)
    {
        timeoutSeconds = seconds;
        var timeout = TimeSpan.FromSeconds(seconds);
        if (!IsCordoned && timeout < StartTimeout) timeout = StartTimeout;
        ending.CancelAfter(seconds == 0 ? Timeout.InfiniteTimeSpan : timeout);
    }

    async Task RunPartAsync(CancellationToken cancel)
    {
        switch (Options.Part)
        {
            case DrainPart.Volumes:
                await CordonAsync(warns: false, cancel);
                await volumes.RunAsync(await ClaimInfo.ListAsync(client, node, isRequired: false, cancel), cancel);
                volumes.CheckMoved();
                break;
            case DrainPart.Replicas:
                await CordonAsync(warns: false, cancel);
                await replicas.WaitAsync(isOnlyOwn: true, cancel);
                break;
            case DrainPart.Pods:
                await MovePodsAsync(cancel);
                pods.CheckConfirmed();
                break;
            default:
                await RunAllAsync(cancel);
                break;
        }
    }

    async Task RunAllAsync(CancellationToken cancel)
    {
        if (!Options.DeletesFiles) EmptyDirCheck.Reject(node, await EmptyDirCheck.ListAsync(client, node, stopsDaemons: false, cancel));
        await groups.RecordAsync(cancel);
        await MoveVolumesAsync(cancel);
        await MovePodsAsync(cancel);
        await groups.WaitAsync(group => log.Add(DrainLineKind.Result, group.ToString()), cancel);
        if (Options.AllowsDegraded) await replicas.WarnAsync(cancel);
        else await replicas.WaitAsync(isOnlyOwn: false, cancel);
        pods.CheckConfirmed();
        if (!Options.AllowsDegraded) replicas.CheckWhole();
    }

    async Task MoveVolumesAsync(CancellationToken cancel)
    {
        var found = await ListVolumesAsync(cancel);
        if (Options.MovesVolumes) VolumeDrain.CheckMovable(node, found);
        if (found.Any(volume => Options.MovesVolumes || volume.Replicated)) await CordonAsync(warns: false, cancel);
        pods.CanMoveVolumes = !found.Any(volume => volume.NodePath);
        await volumes.RunAsync(found, cancel);
        foreach (var volume in volumes.Volumes.Where(volume => volume.State != "failed")) log.Add(DrainLineKind.Result, volume.ToString());
        if (pods.CanMoveVolumes && volumes.Volumes.Any(volume => volume.State == "stays"))
            log.Add(DrainLineKind.Note, "to move the volumes that stay, add --move-volumes");
        volumes.CheckMoved();
    }

    async Task<ClaimInfo[]> ListVolumesAsync(CancellationToken cancel)
    {
        try
        {
            return await ClaimInfo.ListAsync(client, node, isRequired: Options.MovesVolumes, cancel);
        }
        catch (ActionFailure failure) when (failure.Status == HttpStatusCode.NotFound && RunsOnItsNode)
        {
            // A node that serves no volumes has none to move.
            return [];
        }
    }

    async Task MovePodsAsync(CancellationToken cancel)
    {
        await CordonAsync(warns: true, cancel);
        isEvicting = true;
        await pods.RunAsync(cancel);
        isEvicting = false;
    }

    /// <param name="warns">Whether to report the warnings about pods that their volumes tie to the node.</param>
    async Task CordonAsync(bool warns, CancellationToken cancel)
    {
        var warnings = await client.WriteAsync(HttpMethod.Patch, PathOfNode(node), CordonPatch(isOn: true), cancel);
        foreach (var warning in warns ? warnings : []) log.Warn(warning);
        if (IsCordoned) return;
        IsCordoned = true;
        ending.CancelAfter(Timeout.InfiniteTimeSpan);
        await UntilAddressesMovedAsync(cancel);
        LimitTo(timeoutSeconds);
    }

    /// <summary>Clients should reach the Services through another node before this one's pods end.</summary>
    async Task UntilAddressesMovedAsync(CancellationToken cancel)
    {
        HttpStatusCode[] unknown = [HttpStatusCode.NotFound, HttpStatusCode.Forbidden];
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < AddressTimeout; await Task.Delay(100, cancel))
        {
            try
            {
                var pool = await client.FindAsync("gossip/v1/addresses", DrainJson.Default.AddressList, unknown, cancel);
                if (pool is null || pool.Addresses.All(address => address.Holder != node)) return;
            }
            catch (ActionFailure)
            {
                // The connection may have been to the address that has just moved.
            }
        }
    }

    /// <returns>Null if the node is gone, the user may not ask, or it cannot tell at the moment.</returns>
    async Task<GroupPart[]?> ListGroupsAsync(CancellationToken cancel)
    {
        var found = await client.FindAsync(
            $"gossip/v1/dashboard/nodes/{Uri.EscapeDataString(node)}/groups", DrainJson.Default.GroupList,
            [HttpStatusCode.NotFound, HttpStatusCode.Forbidden, HttpStatusCode.ServiceUnavailable], cancel);
        return found is { IsKnown: true } ? found.Groups : null;
    }

    Outcome TimedOut()
    {
        if (!IsCordoned)
            return new Outcome(DrainState.Failed, $"the node did not respond in time, so {node} may not be cordoned: try again");
        string[] running = [.. pods.Pods.Where(pod => pod.State is not ("gone" or "stays")).Select(pod => pod.ToString())];
        string[] moving = [.. groups.Groups.Where(group => group.State == "moving").Select(group => group.ToString())];
        string[] staying =
        [
            .. volumes.Volumes.Where(volume => volume.State != "moved").Select(volume => volume.ToString()),
            .. replicas.Replicas.Where(replica => replica.State != "moved").Select(replica => replica.ToString()),
        ];
        var left = running.Length > 0 ? "pods"
            : moving.Length > 0 ? "singletons, shards, queues or jobs"
            : staying.Length > 0 ? "volumes"
            : "pods";
        return new Outcome(
            DrainState.Failed, $"{node} is cordoned, but still has {left} after {timeoutSeconds:0} s:",
            [.. running, .. moving, .. staying, $"Run this again, or undo the cordon with 'gossip uncordon {node}'."]);
    }
}
