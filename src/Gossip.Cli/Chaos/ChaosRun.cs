using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Gossip.Cli.Chaos;

/// <summary>
/// Real nodes, hurt one way after the other while users write: after each fault everything has to come back by itself, and in the end
/// every write that was acknowledged has to be there.
/// </summary>
sealed class ChaosRun(int nodes, int seed, Action<string> tell)
{
    const int CopiesOfEach = 2;
    const string Workload = "copies";
    static readonly TimeSpan Look = TimeSpan.FromMilliseconds(200);
    static readonly TimeSpan StartsWithin = TimeSpan.FromMinutes(1), HealsWithin = TimeSpan.FromMinutes(1);
    static readonly TimeSpan SettlesWithin = TimeSpan.FromSeconds(20);

    readonly ChaosHistory history = new();
    readonly ChaosSwitch network = new(nodes);
    readonly List<ChaosFault> faults = [];
    readonly CopyWatch copies = new(nodes * CopiesOfEach);
    ChaosMachine[] machines = [];

    int Wanted => nodes * CopiesOfEach;

    public async Task<ChaosReport> RunAsync(TimeSpan length, CancellationToken cancel)
    {
        var folder = Directory.CreateTempSubdirectory("gossip-chaos-").FullName;
        try
        {
            var keyFile = Path.Combine(folder, "key");
            OwnerOnly.Write(keyFile, Keyring.Generate().Reveal());
            machines = [.. Enumerable.Range(0, nodes).Select(index => new ChaosMachine(index, nodes, network, history, folder, keyFile))];
            tell($"{nodes} machines on an emulated network");
            await Task.WhenAll(machines.Select(machine => machine.PowerOnAsync()));
            if (!await UntilAsync(KnowEachOtherAsync, StartsWithin, cancel))
                throw new CliFailure($"the nodes did not all join within {StartsWithin.TotalSeconds:0} s: is this machine very busy?");
            if (!await UntilAsync(DeclareAsync, StartsWithin, cancel) || !await UntilAsync(IsWholeAsync, StartsWithin, cancel))
                throw new CliFailure($"{copies.Count()} of {Wanted} replicas ran within {StartsWithin.TotalSeconds:0} s");
            if (await StalledAsync(cancel) is [_, ..] stalled) throw new CliFailure("the library stalls without faults:", 1, stalled);
            var pods = new ChaosPods(machines, folder, seed);
            if (!await UntilAsync(pods.DeclareAsync, StartsWithin, cancel))
                throw new CliFailure("the node accepts no StatefulSet or CronJob");
            return await DisturbAsync(length, pods, cancel);
        }
        finally
        {
            await Task.WhenAll(machines.Select(machine => machine.DisposeAsync().AsTask()));
            Directory.Delete(folder, recursive: true);
        }
    }

    async Task<ChaosReport> DisturbAsync(TimeSpan length, ChaosPods pods, CancellationToken cancel)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var writer = new ChaosWriter(machines, seed);
        var picker = new FaultPicker(machines, network, new Random(seed), () => UntilAsync(IsWholeAsync, HealsWithin, cancel));
        Task[] beside = [copies.WatchAsync(end.Token), writer.WriteAsync(end.Token), pods.StartAsync(end.Token)];
        var clock = Stopwatch.StartNew();
        try
        {
            do await HurtAsync(picker.Next(), picker.NextDuration(), cancel);
            while (clock.Elapsed < length && faults[^1].HealedAfter is not null);
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(beside);
        }
        var lasted = clock.Elapsed.TotalSeconds;
        var ended = ChaosEvent.Now;
        List<string> lost = [];
        await UntilAsync(async stop => // the last writes are still on their way
        {
            lost.Clear();
            foreach (var machine in machines) lost.AddRange(await writer.LostAsync(machine, stop));
            return lost.Count == 0;
        }, SettlesWithin, cancel);
        await UntilAsync(_ => Task.FromResult(history.Check(ended).All(feature => feature.Lost == 0)), HealsWithin, cancel);
        return new ChaosReport(
            seed, lasted, faults, copies.Report, new ChaosWrites(writer.Acknowledged, writer.Unanswered, lost), history.Check(ended))
        {
            Work = ChaosWork.SumByClass([copies.Work, .. pods.Count(), .. history.CountJobs()]),
        };
    }

    async Task HurtAsync(Injection fault, TimeSpan lasts, CancellationToken cancel)
    {
        tell($"{fault.What}, for {lasts.TotalSeconds:0.0} s");
        history.Log(ChaosEvent.Now, host: null, fault.What);
        await fault.Begin();
        var clock = Stopwatch.StartNew();
        await Task.Delay(lasts, cancel);
        var during = fault.IsTolerated ? await StalledAsync(cancel) : [];
        var lasted = clock.Elapsed.TotalSeconds;
        history.Log(ChaosEvent.Now, host: null, "ends");
        await fault.End();
        clock.Restart();
        double? healedAfter = await UntilAsync(IsWholeAsync, HealsWithin, cancel) ? clock.Elapsed.TotalSeconds : null;
        var after = await StalledAsync(cancel);
        faults.Add(new ChaosFault(fault.What, lasted, after.Count == 0 ? healedAfter : null)
        {
            Stalled = [.. during.Select(what => $"during the fault, {what}"), .. after],
        });
        if (faults[^1] is { HealedAfter: not null, Stalled: [] }) return;
        foreach (var machine in machines)
            foreach (var line in machine.Log) tell($"  {machine.Name}: {line}");
    }

    /// <summary>Waits until every feature of the library has made progress, and returns what has not.</summary>
    async Task<List<string>> StalledAsync(CancellationToken cancel)
    {
        var since = ChaosEvent.Now;
        List<string> stalled = [];
        await UntilAsync(_ => Task.FromResult((stalled = history.Stalled(since, ChaosEvent.Now)).Count == 0), HealsWithin, cancel);
        return stalled;
    }

    async Task<bool> IsWholeAsync(CancellationToken cancel) => copies.Count() == Wanted && await KnowEachOtherAsync(cancel);

    async Task<bool> KnowEachOtherAsync(CancellationToken cancel)
    {
        foreach (var machine in machines)
            if ((await machine.Client.MembersAsync(cancel)).Count(member => member.State == "Alive") != nodes) return false;
        return true;
    }

    /// <summary>A node that does not answer yet is one that does not hold yet.</summary>
    static async Task<bool> UntilAsync(Func<CancellationToken, Task<bool>> holds, TimeSpan within, CancellationToken cancel)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < within; await Task.Delay(Look, cancel))
        {
            try
            {
                if (await holds(cancel)) return true;
            }
            catch (Exception notYet) when (notYet is CliFailure or IOException)
            {
                // asked again
            }
        }
        return false;
    }

    /// <summary>An answer that came too late was one all the same: it may be there.</summary>
    async Task<bool> DeclareAsync(CancellationToken cancel)
    {
        const string Deployments = "apis/apps/v1/namespaces/default/deployments";
        var client = machines[0].Client;
        if (await client.FindAsync($"{Deployments}/{Workload}", cancel) is null) await client.PostAsync(Deployments, Deployment(), cancel);
        return true;
    }

    JsonObject Deployment()
    {
        JsonObject Labels() => new() { ["app"] = Workload };
        var container = new JsonObject { ["name"] = "sleep", ["command"] = new JsonArray("sleep", CopyWatch.Mark) };
        var spec = new JsonObject
        {
            ["runtimeClassName"] = "process", ["terminationGracePeriodSeconds"] = 0, ["containers"] = new JsonArray(container),
        };
        return new JsonObject
        {
            ["apiVersion"] = "apps/v1", ["kind"] = "Deployment", ["metadata"] = new JsonObject { ["name"] = Workload },
            ["spec"] = new JsonObject
            {
                ["replicas"] = Wanted,
                ["selector"] = new JsonObject { ["matchLabels"] = Labels() },
                ["template"] = new JsonObject { ["metadata"] = new JsonObject { ["labels"] = Labels() }, ["spec"] = spec },
            },
        };
    }
}
