using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Node.Sealing;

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

    readonly Random random = new(seed);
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
            machines = [.. Enumerable.Range(0, nodes).Select(index => new ChaosMachine(index, network, folder, keyFile))];
            tell($"{nodes} machines on an emulated network");
            await Task.WhenAll(machines.Select(machine => machine.PowerOnAsync()));
            if (!await UntilAsync(KnowEachOtherAsync, StartsWithin, cancel))
                throw new CliFailure($"the nodes did not all join within {StartsWithin.TotalSeconds:0} s: is this machine very busy?");
            if (!await UntilAsync(DeclareAsync, StartsWithin, cancel) || !await UntilAsync(IsWholeAsync, StartsWithin, cancel))
                throw new CliFailure($"{copies.Count()} of {Wanted} replicas ran within {StartsWithin.TotalSeconds:0} s");
            return await DisturbAsync(length, cancel);
        }
        finally
        {
            await Task.WhenAll(machines.Select(machine => machine.DisposeAsync().AsTask()));
            Directory.Delete(folder, recursive: true);
        }
    }

    async Task<ChaosReport> DisturbAsync(TimeSpan length, CancellationToken cancel)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var writer = new ChaosWriter(machines, seed);
        Task[] beside = [copies.WatchAsync(end.Token), writer.WriteAsync(end.Token)];
        var clock = Stopwatch.StartNew();
        try
        {
            do await HurtAsync(cancel);
            while (clock.Elapsed < length && faults[^1].HealedAfter is not null);
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(beside);
        }
        var lasted = clock.Elapsed.TotalSeconds;
        List<string> lost = [];
        await UntilAsync(async stop => // the last writes are still on their way
        {
            lost.Clear();
            foreach (var machine in machines) lost.AddRange(await writer.LostAsync(machine, stop));
            return lost.Count == 0;
        }, SettlesWithin, cancel);
        return new ChaosReport(
            seed, lasted, faults, copies.Report, new ChaosWrites(writer.Acknowledged, writer.Unanswered, lost));
    }

    async Task HurtAsync(CancellationToken cancel)
    {
        var one = random.Next(nodes);
        var machine = machines[one];
        var lasts = TimeSpan.FromSeconds(1 + 4 * random.NextDouble());
        var part = Enumerable.Range(0, nodes).Select(_ => random.Next(3)).ToArray();
        (string What, Func<Task> Begin, Func<Task> End) fault = random.Next(7) switch
        {
            0 => ($"the process of {machine.Name} is killed", machine.KillNodeAsync, Now(machine.StartNode)),
            1 => ($"{machine.Name} loses power", machine.PowerOffAsync, machine.PowerOnAsync),
            2 => ($"the process of {machine.Name} is paused", Now(machine.Pause), Now(machine.Resume)),
            3 => ("the network splits", Links((from, to) => from < nodes / 2 != to < nodes / 2 ? Link.Cut : Link.Good), Mended()),
            4 => ("two sides reach only a third side",
                Links((from, to) => Math.Abs(part[from] - part[to]) == 2 ? Link.Cut : Link.Good), Mended()),
            5 => ($"{machine.Name} receives no packets", Links((_, to) => to == one ? Link.Cut : Link.Good), Mended()),
            _ => ("packets are lost and delayed", Links((_, _) => new Link(0.2, TimeSpan.FromMilliseconds(random.Next(100)))), Mended()),
        };
        tell($"{fault.What}, for {lasts.TotalSeconds:0.0} s");
        await fault.Begin();
        await Task.Delay(lasts, cancel);
        await fault.End();
        var clock = Stopwatch.StartNew();
        var healed = await UntilAsync(IsWholeAsync, HealsWithin, cancel);
        faults.Add(new ChaosFault(fault.What, lasts.TotalSeconds, healed ? clock.Elapsed.TotalSeconds : null));
    }

    Func<Task> Links(Func<int, int, Link> link) => Now(() => network.Set(link));

    Func<Task> Mended() => Links((_, _) => Link.Good);

    static Func<Task> Now(Action what) => () =>
    {
        what();
        return Task.CompletedTask;
    };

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
