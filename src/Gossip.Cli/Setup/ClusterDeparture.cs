using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Kubernetes.Draining;
using Gossip.Node.Draining;

namespace Gossip.Cli.Setup;

/// <summary>The cluster's side of <c>gossip leave</c>, done while the node still runs: the drain and the handovers.</summary>
/// <param name="timeout">For the drain; zero for none.</param>
sealed class ClusterDeparture(NodeClient client, ApiCredentials credentials, string name, TimeSpan timeout)
{
    const string VotersPath = "gossip/v1/voters";

    /// <summary>A change may have to wait for a lease term of 15 s after the one before; this allows for several.</summary>
    static readonly TimeSpan HandoverTimeout = TimeSpan.FromMinutes(2);

    static readonly TimeSpan ReplicationTimeout = TimeSpan.FromSeconds(5);

    bool isWitness;
    string[] guests = [];

    /// <summary>The user's answer replaces <see cref="VolumeChoice.Ask"/>.</summary>
    public VolumeChoice Volumes { get; set; }

    /// <summary>The user has chosen to delete the volumes that stay.</summary>
    public bool DeletesData { get; init; }

    /// <summary>The user has agreed that the files of emptyDirs are deleted.</summary>
    public bool DeletesFiles { get; init; }

    /// <summary>Evicts pods without waiting for their replacements.</summary>
    public bool StopsFirst { get; init; }

    /// <summary>The cluster has no other member.</summary>
    public bool IsLast { get; private set; }

    /// <summary>A live member with an intact store has the cluster's state too.</summary>
    public bool HasReplica { get; private set; }

    public string[] Voters { get; private set; } = [];

    /// <summary>The pushed images that no other live node holds.</summary>
    public string[] OnlyImages { get; private set; } = [];

    /// <summary>The replicated claims, as <c>namespace/name</c>, that another running node owned at the end.</summary>
    public string[] OwnedElsewhere { get; private set; } = [];

    /// <param name="isForced">Turns each error into a warning.</param>
    /// <exception cref="CliFailure">It is not safe to leave. The node is still a member.</exception>
    public async Task RunAsync(bool isForced, CancellationToken cancel)
    {
        string[] others = [];
        var warned = new HashSet<string>(StringComparer.Ordinal);
        await StepAsync(async () => others = await CheckAsync(cancel));
        if (others.Length > 0) await StepAsync(() => PlanAsync(cancel)); // fail before any pod is moved
        if (others.Length > 0 && !isWitness) await StepAsync(() => CheckSitesAsync(cancel));
        string[] withFiles = [];
        if (!DeletesFiles && !isWitness)
            await StepAsync(async () => withFiles = await EmptyDirCheck.ListAsync(client.Api, name, stopsDaemons: true, cancel));
        EmptyDirCheck.Reject(name, withFiles); // --force deletes no data
        // Volumes that were to move and did not must not be deleted, even by force.
        if (Volumes == VolumeChoice.Move && DeletesData) await MoveVolumesAsync(others.Length > 0, leavesAnyway: false, cancel);
        else if (others.Length > 0 || !DeletesData) await StepAsync(() => MoveVolumesAsync(others.Length > 0, isForced, cancel));
        if (others.Length == 0) return;
        if (!isWitness) await StepAsync(() => DrainAsync(cancel));
        await StepAsync(() => HandOverImagesAsync(isForced, cancel));
        await StepAsync(() => HandOverAsync(cancel));
        await StepAsync(() => CheckAsync(cancel)); // the others may have failed meanwhile
        if (Volumes == VolumeChoice.Move && DeletesData)
            await StepAsync(async () => OwnedElsewhere = await ListOwnedElsewhereAsync(cancel));

        async Task StepAsync(Func<Task> step)
        {
            try
            {
                await step();
            }
            catch (ActionFailure failure)
            {
                if (!isForced) throw new CliFailure(failure.Message, 1, failure.Details.Append("To leave anyway, add --force."));
                if (warned.Add(failure.Message)) Output.Note($"warning: {failure.Message}");
            }
        }
    }

    /// <summary>A replacement often gets this machine's address, and so can serve only after it has left.</summary>
    async Task CheckSitesAsync(CancellationToken cancel)
    {
        var lost = (await Services.SiteReport.ReadAsync(client, "", cancel) ?? []).Where(site => site.OnlyNode == name).ToArray();
        if (lost.Length > 0)
            Output.Note($"warning: no other node serves Ingresses, so all sites go down, such as {lost[0].Url}: "
                + "start one with --ingress");
    }

    /// <returns>The other members that are alive.</returns>
    async Task<string[]> CheckAsync(CancellationToken cancel)
    {
        HasReplica = false;
        var all = await client.MembersAsync(cancel);
        var members = all.Where(member => !member.Self).ToList();
        isWitness = all.Any(member => member is { Self: true, Witness: true });
        guests = [.. members.Where(member => member.Guest).Select(member => member.Name)];
        Voters = (await client.GetAsync(VotersPath, cancel)).Texts("voters");
        var alive = members.Where(member => member.State is "Alive" or "Suspect").ToList();
        var known = members.Select(member => member.Name).Union(Voters)
            .Except(members.Where(member => member.State == "Left").Select(member => member.Name).Append(name)).ToList();
        IsLast = known.Count == 0;
        HasReplica = alive.Where(member => !member.Witness)
            .Any(member => !member.Conditions.Any(condition => condition.Split(':')[0] is "NotReady" or "StoreDamaged"));
        if (alive.Count == 0 && !IsLast)
            throw new CliFailure($"no other member is reachable ({string.Join(", ", known)}) to take over from {name}");
        return [.. alive.Select(member => member.Name)];
    }

    async Task<List<VoterStep>> PlanAsync(CancellationToken cancel)
    {
        string[] others = [.. (await CheckAsync(cancel)).Where(other => !guests.Contains(other) || Voters.Contains(other))];
        if (others.Length == 0 && Voters.Contains(name) && guests.Length > 0)
            throw new CliFailure($"only guests would be left ({string.Join(", ", guests)}), and they never vote. "
                + "Let them leave first, or restart one with --guest=false");
        return VoterHandover.Plan(Voters, others, name) ?? throw new CliFailure(
            $"without {name} the voters would have no majority, and Leases and singletons would stop. "
            + $"Voters that are down: {string.Join(", ", Voters.Except(others.Append(name)))}. "
            + (2 * Voters.Intersect(others.Append(name)).Count() > Voters.Length
                ? "Start them, or remove them with 'gossip voters remove NODE'"
                // Removing a voter takes a majority.
                : $"Start them. If they are gone for good, run 'gossip voters found {others.FirstOrDefault(name)}'"));
    }

    async Task MoveVolumesAsync(bool hasOthers, bool leavesAnyway, CancellationToken cancel)
    {
        if (isWitness) return;
        using var mover = new NodeClient(client.Server, Timeout.InfiniteTimeSpan, credentials);
        var departure = new VolumeDeparture(mover, name, Volumes, timeout) { DeletesData = DeletesData, LeavesAnyway = leavesAnyway };
        await departure.RunAsync(hasOthers, cancel);
        Volumes = departure.Choice;
    }

    async Task<string[]> ListOwnedElsewhereAsync(CancellationToken cancel) =>
    [
        .. from volume in await Storage.VolumeInfo.ListAsync(client, null, null, cancel) ?? []
           where volume.IsReplicated && volume.Json.Text("node") != name && volume.Json.Text("status") is "Bound" or "Degraded"
           select $"{volume.Namespace}/{volume.Name}",
    ];

    async Task DrainAsync(CancellationToken cancel)
    {
        Output.Note($"draining {name}");
        using var drainClient = new NodeClient(client.Server, Timeout.InfiniteTimeSpan, credentials);
        var options = new DrainOptions(StopsFirst, DeletesFiles, TimeoutSeconds: timeout.TotalSeconds, Part: DrainPart.Pods);
        var end = await new DrainPrinter(new DrainClient(drainClient, name, options)) { IsPartOfCommand = true }.RunAsync(cancel);
        end.CheckDrained();
        string[] staying = [.. end.Pods.Where(pod => pod.State == "stays").Select(pod => pod.ToString())];
        if (staying.Length > 0 && !StopsFirst)
            throw new CliFailure($"leaving would stop pods that run only on {name}. Move them, or add --stop-first", 1, staying);
    }

    /// <summary>Other nodes copy the images of a cordoned node by themselves.</summary>
    async Task HandOverImagesAsync(bool isForced, CancellationToken cancel)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(500, cancel))
        {
            var before = OnlyImages.Length;
            // A node without an image store has none.
            var images = (await client.FindAsync("v2/_gossip/images", cancel))?.Items("images") ?? [];
            OnlyImages = [.. images.Where(image => image.Items("manifests").Any(IsOnlyHere)).Select(image => image.Text("image"))];
            if (OnlyImages.Length == 0) return;
            if (isForced || (timeout > TimeSpan.Zero && clock.Elapsed > timeout))
                throw new CliFailure($"{name} holds the only copy of these images, and no other node has taken them", 1, OnlyImages);
            if (OnlyImages.Length != before) Output.Note($"waiting for other nodes to copy {OnlyImages.Length} pushed images");
        }

        bool IsOnlyHere(JsonNode? manifest) => manifest.Texts("holders") is [var holder] && holder == name;
    }

    /// <summary>Plans anew after each step, because the cluster changes the list by itself too.</summary>
    async Task HandOverAsync(CancellationToken cancel)
    {
        var clock = Stopwatch.StartNew();
        VoterStep? shown = null;
        for (; await PlanAsync(cancel) is [var step, ..]; shown = step)
        {
            if (step != shown)
                Output.Note(step.Action == "add" ? $"making {step.Node} a voter" : $"removing {name} from the voters");
            var rejected = await client.TryPostAsync(VotersPath, new JsonObject { [step.Action] = new JsonArray(step.Node) }, cancel);
            if (clock.Elapsed > HandoverTimeout)
                throw new CliFailure($"cannot {step.Action} voter {step.Node}: {rejected?.Message}. {name} is drained and still a member");
            await Task.Delay(rejected is null ? 100 : 500, cancel);
        }
        if (shown is not null) await UntilReplicatedAsync(cancel);
    }

    /// <summary>
    /// Until another node has the new list, only this one does. Where no other API can be reached from here, the timeout gives gossip
    /// many rounds instead.
    /// </summary>
    async Task UntilReplicatedAsync(CancellationToken cancel)
    {
        var peers = (await client.MembersAsync(cancel))
            .Where(member => member is { Self: false, State: "Alive" } && member.ApiUrl.StartsWith("https://", StringComparison.Ordinal));
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < ReplicationTimeout; await Task.Delay(200, cancel))
        {
            foreach (var peer in peers.Where(peer => !new Uri(peer.ApiUrl).IsLoopback).TakeWhile(_ => clock.Elapsed < ReplicationTimeout))
            {
                try
                {
                    using var other = new NodeClient(peer.ApiUrl, ReplicationTimeout, credentials);
                    if (!(await other.GetAsync(VotersPath, cancel)).Texts("voters").Contains(name)) return;
                }
                catch (CliFailure)
                {
                    // Its API is closed to this machine.
                }
            }
        }
    }
}
