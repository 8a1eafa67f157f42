using System.CommandLine;
using Gossip.Bench.Peers.Kubernetes;
using Gossip.Bench.Peers.Machines;

namespace Gossip.Bench.Peers.Volumes;

/// <summary>The <c>replicated-volume</c> command. Each system runs in turn on three machines, with default settings.</summary>
static class ReplicatedVolumeCommand
{
    const int Mebibytes = 1024;

    public static Task<int> RunAsync(string[] args)
    {
        var gossip = new Option<FileInfo>("--gossip") { Description = "The executable that scripts/release builds", Required = true };
        var postgres = new Option<DirectoryInfo>("--postgres")
        {
            Description = "The directory with postgres, initdb and pgbench",
            DefaultValueFactory = _ => new("/opt/gossip-tools/postgres/bin"),
        };
        var runs = Count("--runs", 3, "Gossip's failovers of each kind, and the pgbench runs on each volume");
        var glusterRuns = Count("--gluster-runs", 1, "GlusterFS's failovers, which take a minute each");
        var seconds = Count("--seconds", 5, "The length of a pgbench run");
        var command = new Command("replicated-volume", "Measure PostgreSQL's failover beside GlusterFS, and pgbench beside a local volume.")
        {
            gossip.AcceptExistingOnly(), postgres.AcceptExistingOnly(), runs, glusterRuns, seconds,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            if (!KubernetesCommand.HasBridge) return await KubernetesCommand.EnterNamespaceAsync(args, cancel);
            var programs = parsed.GetValue(postgres)!.FullName;
            List<double> ours = [], theirs = [], shutdowns = [];
            for (var run = 0; run < parsed.GetValue(glusterRuns); run++) theirs.Add(await FailOverGlusterAsync(programs));

            await using var cluster = await Cluster.StartAsync("gossip", parsed.GetValue(gossip)!.FullName);
            var replicated = await DatabasePod.CreateAsync(cluster, "replicated", programs, Mebibytes);
            for (var run = 0; run < parsed.GetValue(runs); run++) ours.Add(await FailOverAsync(replicated));
            for (var run = 0; run < parsed.GetValue(runs); run++) shutdowns.Add(await ShutDownAsync(replicated));
            var local = await DatabasePod.CreateAsync(cluster, "local", programs, Mebibytes);
            Row[] rows =
            [
                new("Database's machine unplugged until the next commit", "s", Median(ours), new Result("GlusterFS", Median(theirs))),
                new("Database's machine shut down until the next commit", "s", Median(shutdowns), new Result("unplugged", Median(ours))),
                await CompareRatesAsync(replicated, local, parsed.GetValue(runs), parsed.GetValue(seconds)),
            ];
            Console.WriteLine(Row.Header);
            foreach (var line in rows.SelectMany(row => row.Markdown())) Console.WriteLine(line);
            return 0;
        });
        return new RootCommand { command }.Parse(args).InvokeAsync();
    }

    static Option<int> Count(string name, int standard, string description)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => standard };
        option.Validators.Add(given =>
        {
            if (given.Tokens is [var token] && int.TryParse(token.Value, out var value) && value < 1)
                given.AddError($"{name} needs 1 or more");
        });
        return option;
    }

    static double Median(List<double> samples) => Row.Percentile(samples, 50);

    static async Task<double> FailOverGlusterAsync(string programs)
    {
        Console.Error.WriteLine("starting GlusterFS");
        await using var machines = new MachineScript("Volumes/gluster.sh", [$"{Mebibytes}", .. Database.Command(programs)]);
        await machines.UntilReadyAsync();
        var seconds = await new Database(programs, 5432).FailOverAsync(machine: 1, survivor: 2);
        Console.Error.WriteLine($"GlusterFS {seconds:0.0} s");
        return seconds;
    }

    static async Task<double> FailOverAsync(DatabasePod pod)
    {
        var machine = await pod.UntilWholeAsync();
        var seconds = await pod.Database.FailOverAsync(machine, survivor: machine % 3 + 1);
        Console.Error.WriteLine($"Gossip {seconds:0.0} s");
        await MachineScript.PlugAsync(machine, isIn: true);
        await Task.Delay(TimeSpan.FromSeconds(5)); // the API may be the returning machine's, which has yet to learn what happened
        await pod.Cluster.UntilReadyAsync(3);
        return seconds;
    }

    static async Task<double> ShutDownAsync(DatabasePod pod)
    {
        var machine = await pod.UntilWholeAsync();
        var seconds = await pod.Database.FailOverAsync(machine, survivor: machine % 3 + 1, () => pod.Cluster.ShutDownAsync(machine));
        Console.Error.WriteLine($"Gossip, shut down, {seconds:0.0} s");
        await pod.Cluster.BootAsync(machine);
        await Task.Delay(TimeSpan.FromSeconds(5)); // as after a pulled plug
        await pod.Cluster.UntilReadyAsync(3);
        return seconds;
    }

    static async Task<Row> CompareRatesAsync(DatabasePod replicated, DatabasePod local, int runs, int seconds)
    {
        foreach (var pod in (DatabasePod[])[replicated, local])
            await pod.Database.PgbenchAsync(await pod.UntilWholeAsync(), "--initialize", "--scale", "4");
        List<double> ours = [], theirs = [];
        for (var run = 0; run < runs; run++)
        {
            ours.Add(await replicated.Database.RateAsync(await replicated.UntilWholeAsync(), seconds));
            if (!await replicated.HasReplicaAsync()) throw new IOException("the volume lost its replica during pgbench");
            theirs.Add(await local.Database.RateAsync(await local.UntilWholeAsync(), seconds));
            Console.Error.WriteLine($"pgbench: replicated {ours[^1]:N0}, local {theirs[^1]:N0} a second");
        }
        return new Row("pgbench on a replicated volume", "/s", Median(ours), new Result("a local volume", Median(theirs)));
    }
}
