using System.Text.Json.Nodes;

namespace Gossip.EndToEnd;

/// <summary>systemd units on real nodes, as a user of Fleet would drive them.</summary>
[SystemTest]
public sealed class UnitTests
{
    sealed record Row(string Unit, string State, string Machine, string Detail);

    [Fact]
    public async Task An_instance_and_its_sidekick_come_back_together_once_a_machine_is_free()
    {
        await using var cluster = await LocalCluster.StartWithQuickFailoverAsync(3);
        var directory = Directory.CreateDirectory(Path.Combine(cluster.Folder, "units")).FullName;
        var log = Path.Combine(directory, "log");
        Write("web@.service", "[Service]\nExecStart=sleep 3600\nRestart=always\n[X-Fleet]\nConflicts=web@?.service");
        Write("side@.service", $"""
            [Unit]
            BindsTo=web@%i.service
            [Service]
            ExecStartPre=echo up %i
            ExecStart=sleep 3600
            ExecStop=echo down %i
            StandardOutput=append:{log}
            [X-Fleet]
            X-ConditionMachineOf=web@%i.service
            """);
        Write("all.service", "[Service]\nExecStart=sleep 3600\n[X-Fleet]\nGlobal=true");
        Write("tick.service", $"[Service]\nType=oneshot\nExecStart=echo tick\nStandardOutput=append:{log}");
        Write("tick.timer", "[Timer]\nOnCalendar=*:*:0/3");
        string[] files = ["-f", directory, "--instance", "1", "--instance", "2", "--instance", "3"];

        await GossipAsync(["apply", "--wait", .. files]);
        var rows = await UntilAsync("all run", rows => rows.Count(row => row.State == "active" && row.Unit != "tick.service") == 9);
        Assert.Equal(3, rows.Where(row => row.Unit.StartsWith("web@", StringComparison.Ordinal)).DistinctBy(row => row.Machine).Count());
        Assert.All("123", instance => Assert.Equal(Of(rows, $"web@{instance}").Machine, Of(rows, $"side@{instance}").Machine));
        Assert.DoesNotMatch("created|replaced", await GossipAsync(["apply", .. files]));
        await LocalCluster.UntilAsync("the timer elapses twice", () => Task.FromResult(Count("tick") >= 2));
        await GossipAsync("units", "stop", "tick.timer");

        var (lost, stopped) = (InstanceOn(cluster[2]), InstanceOn(cluster[1]));
        await cluster[2].LoseAsync();
        await UntilAsync("both wait", now => Of(now, $"web@{lost}").State == "pending" && Of(now, $"side@{lost}").State == "pending");
        await GossipAsync("units", "stop", $"web@{stopped}");
        await UntilAsync("both run on the freed machine", now => Of(now, $"side@{stopped}").State == "pending"
            && ((string[])[$"web@{lost}", $"side@{lost}"]).All(unit =>
            Of(now, unit) is { State: "active" } row && row.Machine == cluster[1].Name));
        await LocalCluster.UntilAsync("ExecStop has run", () => Task.FromResult(Count($"down {stopped}") > 0));
        Assert.InRange(Count($"up {lost}"), 2, int.MaxValue);

        await GossipAsync(["delete", .. files]);
        await UntilAsync("no unit is left", now => now.Length == 0);

        void Write(string name, string text) => File.WriteAllText(Path.Combine(directory, name), text);

        int Count(string line) => File.ReadAllLines(log).Count(each => each == line);

        char InstanceOn(NodeProcess node) => "123".Single(instance => Of(rows, $"web@{instance}").Machine == node.Name);

        Task<string> GossipAsync(params string[] arguments) => RunAsync(cluster, arguments);

        Task<Row[]> UntilAsync(string what, Func<Row[], bool> holds) => UnitTests.UntilAsync(cluster, what, holds);
    }

    [Fact]
    public async Task A_unit_that_has_ended_stays_so_until_it_is_started()
    {
        await using var cluster = await LocalCluster.StartWithQuickFailoverAsync(1);
        var (unit, flag) = (Path.Combine(cluster.Folder, "check.service"), Path.Combine(cluster.Folder, "flag"));
        await File.WriteAllTextAsync(unit, $"[Service]\nExecStartPre=test -e {flag}\nExecStart=sleep 3600\n");

        var waited = await GossipProgram.RunAsync("apply", "-f", unit, "--wait", "--server", cluster[0].Api.BaseAddress!.ToString());
        Assert.Equal(1, waited.ExitCode);
        Assert.Contains("ExecStartPre exited with code 1", waited.Error, StringComparison.Ordinal);
        Assert.Contains("# failed on", await RunAsync(cluster, "units", "show", "check"), StringComparison.Ordinal);

        await File.WriteAllTextAsync(flag, "");
        await RunAsync(cluster, "units", "start", "check");
        await UntilAsync(cluster, "it is active", rows => rows is [{ State: "active" }]);
        await RunAsync(cluster, "units", "destroy", "che*");
        await UntilAsync(cluster, "it is gone", rows => rows.Length == 0);
    }

    static Row Of(Row[] rows, string stem) => rows.First(row => row.Unit == $"{stem}.service");

    static async Task<string> RunAsync(LocalCluster cluster, params string[] arguments)
    {
        var outcome = await GossipProgram.RunAsync([.. arguments, "--server", cluster[0].Api.BaseAddress!.ToString()]);
        Assert.True(outcome.ExitCode == 0, outcome.Error);
        return outcome.Output;
    }

    static async Task<Row[]> UntilAsync(LocalCluster cluster, string what, Func<Row[], bool> holds)
    {
        Row[] rows = [];
        try
        {
            await LocalCluster.UntilAsync(what, async () =>
                holds(rows = [.. JsonNode.Parse(await RunAsync(cluster, "units", "--json"))!.AsArray()
                .Select(row => new Row($"{row!["unit"]}", $"{row["state"]}", $"{row["machine"]}", $"{row["detail"]}"))]));
        }
        catch (TimeoutException never)
        {
            Assert.Fail($"{never.Message}\n{string.Join<Row>('\n', rows)}");
        }
        return rows;
    }
}
