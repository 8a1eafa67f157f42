using System.Diagnostics;
using System.Globalization;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Templates;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Cli.Demo;

/// <summary>What the demo does, in order, as a person would read it. Each step waits for a condition and tells what it saw.</summary>
sealed class DemoScript(DemoCluster cluster, DemoScreen screen, CancellationToken cancel)
{
    const string Pods = "api/v1/namespaces/default/pods", Sleepy = "apis/apps/v1/namespaces/default/deployments/sleepy";
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50);

    readonly List<DemoStep> steps = [];
    readonly List<DemoFigure> figures = [];
    NodeClient node = null!;
    DemoNode talkingTo = null!;
    DemoNode? leader;

    public async Task<DemoReport> RunAsync()
    {
        var total = Stopwatch.StartNew();
        string? failure = null;
        try
        {
            await FormAsync();
            var runsPods = await RunsPodsAsync();
            if (runsPods)
            {
                await BuildAsync();
                await PlaceAsync();
                await AnswerAsync("requests through the service's endpoints");
                await ApplyAsync("sleepy.yaml");
                await BurstAsync();
                await WakeAsync();
            }
            await CheckLibraryAsync("runs");
            await LoseTwoAsync(runsPods);
            await CheckLibraryAsync("goes on after the loss");
            if (runsPods)
            {
                await AnswerAsync("requests after the loss");
                await WhyAsync();
                await AddNodeAsync();
            }
        }
        catch (CliFailure failed)
        {
            failure = string.Join(" ", failed.Details.Prepend(failed.Message));
        }
        var held = failure is null && steps.All(step => step.Held);
        return new DemoReport(held, steps, figures, failure) { TotalSeconds = total.Elapsed.TotalSeconds };
    }

    /// <summary>Starts the cluster and its pods, and leaves the rest to the dashboard's visitor.</summary>
    public async Task<bool> PrepareAsync()
    {
        await FormAsync();
        if (await RunsPodsAsync())
        {
            await PlaceAsync();
            await ApplyAsync("dashboard.yaml");
            await AllowMovesAsync();
        }
        return steps.All(step => step.Held);
    }

    async Task FormAsync()
    {
        var count = cluster.Nodes.Count;
        screen.Doing($"starting {count} node processes on loopback");
        var all = Task.WhenAll(cluster.Nodes.Select(started => started.Ready));
        if (await Task.WhenAny(all, Task.Delay(Patience, cancel)) != all)
            throw new CliFailure($"not every node was ready within {Patience.TotalSeconds:0} s: is this machine very busy?");
        // In order, because the others may fail for lack of the first.
        foreach (var started in cluster.Nodes) await started.Ready;
        var clock = Stopwatch.StartNew();
        var clients = new List<NodeClient>();
        foreach (var started in cluster.Nodes) clients.Add(await cluster.ClientOfAsync(started));
        (talkingTo, node) = (cluster.Nodes[0], clients[0]);
        screen.Doing("waiting until every member knows every other");
        var agreed = await UntilAsync(async () =>
        {
            foreach (var client in clients)
                if ((await client.MembersAsync(cancel)).Count(member => member.State == "Alive") != count) return false;
            return true;
        });
        Tell($"{count} members agree", agreed, $"each of {count} sees {count} alive");
        figures.Add(new DemoFigure("all members agree, from the last node listening", clock.Elapsed.TotalSeconds, 2));
        // Otherwise the first pods would go only to the nodes that started first.
        await UntilAsync(async () => (await node.MembersAsync(cancel)).All(member => !member.Conditions.Contains("NotReady: starting")));
    }

    async Task<bool> RunsPodsAsync()
    {
        var runsPods = false;
        await UntilAsync(async () =>
        {
            runsPods = (await node.MembersAsync(cancel)).All(member => member.Runtimes.Contains(RuntimeNames.Process));
            return true;
        });
        if (!runsPods) Output.Note("this machine cannot run process pods, so the demo shows only the library; 'gossip doctor' says why");
        return runsPods;
    }

    /// <summary>Only work that becomes due from now on counts.</summary>
    async Task CheckLibraryAsync(string outcome)
    {
        var since = DateTimeOffset.UtcNow;
        foreach (var work in Enum.GetValues<DemoWork>())
        {
            var what = $"the host app's {work.ToString().ToLowerInvariant()} {outcome}";
            screen.Doing($"checking that {what}");
            DemoNode? host = null;
            var isDone = await UntilAsync(() =>
                Task.FromResult((host = cluster.Survivors.FirstOrDefault(survivor => survivor.HasDone(work, since))) is not null));
            if (work == DemoWork.Singleton) leader = host;
            Tell(what, isDone, isDone ? $"on {host!.Name}" : "on no node");
        }
    }

    async Task BuildAsync()
    {
        screen.Doing($"the host app on {talkingTo.Name} starts a process, for which {DemoBuild.BestHost} bids highest");
        talkingTo.OrderBuild();
        await UntilAsync(() => Task.FromResult(talkingTo.BuildResult is not null));
        var result = talkingTo.BuildResult ?? "it has not ended";
        Tell("a process started from C# runs on the best bidder", result == DemoBuild.Expected, result);
    }

    async Task PlaceAsync()
    {
        screen.Doing("applying examples/manifests/hello.yaml");
        await ApplyAsync("hello.yaml");
        var clock = Stopwatch.StartNew();
        var running = await UntilAsync(async () => (await PodsAsync()).Count(pod => pod.Ready) == 11);
        var pods = await PodsAsync();
        var hello = pods.Where(pod => IsHello(pod) && pod.Ready).ToList();
        var addresses = hello.Select(pod => pod.Ip).Distinct().Count();
        Tell("ten web servers run, each with its own IP address", running && hello.Count == 10 && addresses == 10,
            $"{hello.Count} on {hello.Select(pod => pod.Node).Distinct().Count()} nodes in {Seconds(clock)}");
        var ssd = pods.FirstOrDefault(pod => pod.Name == "on-ssd");
        Tell("the pod with a nodeSelector runs on the matching node", ssd is { Ready: true, Node: "node-3" }, $"on-ssd is on {ssd?.Node}");
        var big = pods.FirstOrDefault(pod => pod.Name == "too-big");
        Tell("the pod that cannot fit is pending, not an error", big is { Phase: "Pending", Node: "" }, big?.Message ?? "not found");
    }

    async Task AnswerAsync(string what)
    {
        screen.Doing(what);
        using var web = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(2) };
        var answered = new HashSet<string>(StringComparer.Ordinal);
        var seen = 0;
        var all = await UntilAsync(async () =>
        {
            var endpoints = await node.GetAsync("api/v1/namespaces/default/endpoints/hello", cancel);
            var addresses = (endpoints["subsets"]?.AsArray() ?? [])
                .SelectMany(subset => subset?["addresses"]?.AsArray() ?? []).Select(address => address!["ip"]!.GetValue<string>()).ToList();
            seen = addresses.Count;
            answered.Clear();
            foreach (var ip in addresses)
            {
                try
                {
                    answered.Add((await web.GetStringAsync($"http://{ip}:8080/", cancel)).Trim());
                }
                catch (Exception notYet) when (notYet is HttpRequestException or TaskCanceledException && !cancel.IsCancellationRequested)
                {
                    return false; // runs, but does not listen yet
                }
            }
            return answered.Count == 10;
        });
        Tell(what, all, $"{answered.Count} different pods answered at {seen} endpoints, for example: {answered.FirstOrDefault()}");
    }

    async Task BurstAsync()
    {
        screen.Doing("fifty more pods at once");
        var clock = Stopwatch.StartNew();
        await ApplyAsync("burst.yaml");
        var admitted = await UntilAsync(async () => (await PodsAsync()).Count(pod => IsBurst(pod) && pod.Node.Length > 0) == 50);
        figures.Add(new DemoFigure("fifty pods admitted, from the request", clock.Elapsed.TotalSeconds, 2));
        var running = await UntilAsync(async () => (await PodsAsync()).Count(pod => IsBurst(pod) && pod.Ready) == 50);
        var perNode = (await PodsAsync()).Where(IsBurst).GroupBy(pod => pod.Node).Select(group => group.Count()).ToList();
        Tell("fifty more pods run", admitted && running, $"between {perNode.Min()} and {perNode.Max()} per node, in {Seconds(clock)}");
    }

    async Task WakeAsync()
    {
        screen.Doing("waiting for examples/manifests/sleepy.yaml to fall asleep");
        var isAsleep = await UntilAsync(async () =>
            SleepCondition.IsAsleep((await node.GetAsync(Sleepy, cancel)).AsObject()) && !(await PodsAsync()).Any(IsSleepy));
        Tell("an idle service falls asleep", isAsleep, isAsleep ? "sleepy has no pod after 1 s without a connection" : "sleepy is awake");

        // The demo's nodes open no Service ports, so the request goes through the API's proxy.
        using var patient = new NodeClient(node.Server, Patience, cluster.NewCredentials());
        var clock = Stopwatch.StartNew();
        using var body = new StreamReader(await patient.StreamAsync("api/v1/namespaces/default/services/sleepy/proxy/", cancel));
        var greeting = (await body.ReadToEndAsync(cancel)).Trim();
        figures.Add(new DemoFigure("first request to a sleeping service", clock.Elapsed.TotalSeconds, 1));
        Tell("one request wakes it, and is served", greeting.StartsWith("hello from", StringComparison.Ordinal), greeting);
    }

    async Task LoseTwoAsync(bool runsPods)
    {
        // With fewer than five voters, two losses could take the majority that the singleton needs.
        screen.Doing("waiting until every node votes");
        await UntilAsync(async () => (await node.GetAsync("gossip/v1/voters", cancel)).Texts("voters").Count() == cluster.Nodes.Count);
        DemoNode[] lost = [talkingTo, leader is null || leader == talkingTo ? cluster.Nodes[^1] : leader];
        var names = lost.Select(machine => machine.Name).ToHashSet(StringComparer.Ordinal);
        var before = (await PodsAsync()).Where(pod => names.Contains(pod.Node) && !IsSleepy(pod))
            .Select(pod => pod.SlotName).ToHashSet(StringComparer.Ordinal);
        screen.Doing($"losing {string.Join(" and ", names)}: SIGKILL to each node and to all {before.Count} pods on them");
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(lost.Select(machine => machine.LoseAsync()));
        talkingTo = cluster.Survivors.First();
        node = await cluster.ClientOfAsync(talkingTo);
        if (!runsPods) return;
        var back = new Dictionary<string, double>(StringComparer.Ordinal);
        var all = await UntilAsync(async () =>
        {
            foreach (var pod in await PodsAsync())
                if (before.Contains(pod.SlotName) && pod.Ready && !names.Contains(pod.Node))
                    back.TryAdd(pod.SlotName, clock.Elapsed.TotalSeconds);
            return back.Count == before.Count;
        });
        var times = back.Values.Order().ToList();
        if (times.Count > 0)
        {
            figures.Add(new DemoFigure("machine lost to its pod running elsewhere, median", times[times.Count / 2], 3));
            figures.Add(new DemoFigure("machine lost to its pod running elsewhere, slowest", times[^1], 10));
        }
        var step = Recovery(before.Count, back.Count, talkingTo.Name);
        Tell(step.What, all && step.Held, step.Seen);
    }

    /// <summary>Losing machines that ran no pods shows nothing, so that fails too.</summary>
    internal static DemoStep Recovery(int lost, int back, string observer) => new(
        "every pod of the lost machines runs elsewhere", lost > 0 && back == lost,
        lost > 0 ? $"{back} of {lost} came back, seen by {observer}" : "the lost machines ran no pods, so no failover was tested");

    async Task WhyAsync()
    {
        screen.Doing("asking why too-big is pending");
        var why = await node.WhyAsync("default", "too-big", cancel);
        var isTold = why.Lines.Any(line => line.Contains("cpu", StringComparison.Ordinal));
        Tell("a surviving node explains why too-big is pending", !why.Placed && isTold, why.Headline);
    }

    async Task AddNodeAsync()
    {
        var added = cluster.Add(cluster.NextPort, talkingTo.GossipPort, hostsApp: false);
        screen.Doing($"adding {added.Name}, and waiting for replicas to move to it");
        await AllowMovesAsync();
        MoveInfo[] moves = [];
        var hasWork = await UntilAsync(async () =>
        {
            await PodsAsync();
            var pods = (await Placements.FindAsync(node, "default", cancel))!.SelectMany(named => named);
            moves = [.. pods.Where(pod => pod.Ready && pod.Node == added.Name).Select(pod => pod.Move).OfType<MoveInfo>()];
            return moves.Length > 0 || added.Ready.IsFaulted;
        }, 3 * Patience);
        if (hasWork) await added.Ready;
        Tell("replicas move to a new node", hasWork,
            hasWork ? $"{moves.Length} on {added.Name} so far, for example because {moves[0].Why}" : $"none on {added.Name}");
    }

    /// <summary>As in a cluster that <c>gossip init</c> has created.</summary>
    Task AllowMovesAsync() => UntilAsync(async () =>
    {
        await new MoveClient(node).SetDefaultAsync(cancel);
        return true;
    });

    async Task<IReadOnlyList<DemoPod>> PodsAsync()
    {
        var pods = DemoPod.From(await node.GetAsync(Pods, cancel));
        screen.Show(await node.MembersAsync(cancel), pods);
        return pods;
    }

    /// <summary>Again when the node was too busy to answer: what it created all the same is left as it is then.</summary>
    Task ApplyAsync(string manifest) => UntilAsync(async () =>
    {
        var store = new ApiObjectStore(node);
        await new Applier(store).PerformAsync(await ExampleManifests.Read(manifest).PlanChangesAsync(store, cancel), _ => { }, cancel);
        return true;
    });

    /// <summary>Looks until it holds. A node that does not answer just now is asked again.</summary>
    async Task<bool> UntilAsync(Func<Task<bool>> holds, TimeSpan? timeout = null)
    {
        timeout ??= Patience;
        var clock = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                if (await holds()) return true;
            }
            catch (CliFailure) when (clock.Elapsed < timeout)
            {
                // Busy, or not there yet.
            }
            if (clock.Elapsed > timeout) return false;
            await Task.Delay(Look, cancel);
        }
    }

    void Tell(string what, bool held, string seen)
    {
        var step = new DemoStep(what, held, seen);
        steps.Add(step);
        screen.Done(step);
    }

    static bool IsHello(DemoPod pod) => pod.Name.StartsWith("hello-", StringComparison.Ordinal);
    static bool IsSleepy(DemoPod pod) => pod.Name.StartsWith("sleepy-", StringComparison.Ordinal);

    static bool IsBurst(DemoPod pod) => pod.Name.StartsWith("burst-", StringComparison.Ordinal);
    static string Seconds(Stopwatch clock) => clock.Elapsed.TotalSeconds.ToString("0.0 s", CultureInfo.InvariantCulture);
}
