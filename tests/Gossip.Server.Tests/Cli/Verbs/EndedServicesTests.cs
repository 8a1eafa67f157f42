using Gossip.Formats.Hosting;
using Gossip.Node;

namespace Gossip.Cli.Tests.Verbs;

/// <summary>What <c>apply</c> and its wait make of containers that end, crash or are unhealthy.</summary>
public sealed class EndedServicesTests : IAsyncLifetime
{
    const string Services = """
        services:
          web:
            image: web
            healthcheck: { test: [CMD, check], interval: 1s }
            depends_on: { done-job: { condition: service_completed_successfully } }
          done-job: { image: migrate }
        """;

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-ended-");
    readonly ScriptedContainers containers = new();
    ServedNode node = null!;

    public async ValueTask InitializeAsync() => node = await ServedNode.StartAsync(configure: options =>
    {
        options.Runtimes.Add(_ => containers);
        options.Timings = options.Timings with { RestartBackoffLeast = TimeSpan.FromSeconds(1) };
    });

    public async ValueTask DisposeAsync()
    {
        await node.DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_second_apply_runs_a_finished_Compose_job_again_and_leaves_what_runs()
    {
        await ApplyAsync(Services, "--wait");
        Assert.Contains("recreate  Job shop/done-job", (await ApplyAsync(Services, "--dry-run")).Output);

        var second = await ApplyAsync(Services, "--wait");

        Assert.Equal(0, second.ExitCode);
        Assert.Contains("Deployment/shop/web unchanged", second.Output);
        Assert.Equal((2, 1), (containers.Starts["done-job"], containers.Starts["web"]));
        Assert.Contains("has no previous version", (await node.RunAsync("rollback", "shop")).Error);
    }

    [Fact]
    public async Task A_restore_runs_no_finished_job_again_and_starts_what_waited_for_it()
    {
        await ApplyAsync(Services, "--wait");
        var file = Path.Combine(folder.FullName, "backup.json");
        Assert.Equal(0, (await node.RunAsync("backup", "--to", file, "--plain", "--objects-only")).ExitCode);
        var restored = new ScriptedContainers();
        await using var target = await ServedNode.StartAsync(configure: options => options.Runtimes.Add(_ => restored));

        Assert.Equal(0, (await target.RunAsync("restore", "--from", file)).ExitCode);

        await ServedNode.UntilAsync(() => Task.FromResult(restored.Starts.ContainsKey("web")));
        Assert.Equal(["web"], restored.Starts.Keys);
        Assert.Equal(0, (await node.RunAsync("restore", "--from", file)).ExitCode);
        Assert.Equal(1, containers.Starts["done-job"]);
    }

    [Fact]
    public async Task An_apply_leaves_the_services_of_other_profiles_with_all_that_they_use()
    {
        const string Web = "services:\n  web: { image: web }\n";
        const string Both = Web + """
              tools: { image: tools, profiles: [debug], networks: [back], configs: [own], ports: ['8099:80'] }
            networks: { back: }
            configs: { own: { content: a } }
            """;
        await ApplyAsync(Both, "--profile", "debug");

        Assert.DoesNotContain("deleted", (await ApplyAsync(Both)).Output);
        Assert.DoesNotMatch("created|replaced", (await ApplyAsync(Both, "--profile", "debug")).Output);
        Assert.DoesNotContain("deleted", (await ApplyAsync(Both.Replace("image: web", "image: web2"))).Output);
        Assert.DoesNotContain("deleted", (await node.RunAsync("rollback", "shop")).Output);
        Assert.Contains("Deployment/shop/tools deleted", (await ApplyAsync(Web)).Output);
    }

    [Fact]
    public async Task A_service_that_has_ended_stays_so_through_a_restore_until_the_next_apply()
    {
        const string Ending = "services:\n  done: { image: task }\n  web: { image: web }";
        await ApplyAsync(Ending, "--wait");
        var file = Path.Combine(folder.FullName, "backup.json");
        Assert.Equal(0, (await node.RunAsync("backup", "--to", file, "--plain", "--objects-only")).ExitCode);
        await node.DisposeAsync();
        var restored = new ScriptedContainers();
        node = await ServedNode.StartAsync(configure: options => options.Runtimes.Add(_ => restored));

        Assert.Equal(0, (await node.RunAsync("restore", "--from", file)).ExitCode);

        await ServedNode.UntilAsync(async () => (await node.RunAsync("ps", "done")).Output.Contains("exited (0)"));
        Assert.DoesNotContain("done", restored.Starts.Keys);
        await ApplyAsync(Ending, "--wait");
        Assert.Equal(1, restored.Starts["done"]);
    }

    [Fact]
    public async Task A_second_apply_starts_a_service_that_has_ended_and_a_host_app_does_not()
    {
        const string Ending = "services:\n  done: { image: task }\n  web: { image: web }";
        await ApplyAsync(Ending, "--wait");
        var applications = new NodeApplications(node.Node, new NodeObjectStore(node.Node));
        var hosted = await applications.ApplyAsync(ApplicationFiles.FromText("shop/compose.yaml", Ending));
        Assert.All(hosted.Changes, change => Assert.Equal(ObjectAction.Unchanged, change.Action));
        Assert.Contains("restart   Deployment shop/done", (await ApplyAsync(Ending, "--dry-run")).Output);

        var second = await ApplyAsync(Ending, "--wait");

        Assert.Contains("Deployment/shop/done restarted", second.Output);
        Assert.Equal((0, 2, 1), (second.ExitCode, containers.Starts["done"], containers.Starts["web"]));
    }

    [Fact]
    public async Task A_host_app_that_applies_at_every_start_runs_nothing_again()
    {
        var applications = new NodeApplications(node.Node, new NodeObjectStore(node.Node));
        var files = ApplicationFiles.FromText("shop/compose.yaml", Services);
        await applications.ApplyAsync(files);
        await applications.WaitAsync(files, TimeSpan.FromMinutes(1));

        var second = await applications.ApplyAsync(files);

        Assert.All(second.Changes, change => Assert.Equal(ObjectAction.Unchanged, change.Action));
    }

    [Theory]
    [InlineData("fails", "restart: always", "keeps crashing")]
    [InlineData("fails", "deploy: { mode: replicated-job }", "failed")]
    [InlineData("sick", "healthcheck: { test: [CMD, check], interval: 1s, retries: 2 }", "is unhealthy")]
    [InlineData("sick", "healthcheck: { test: [CMD, check], interval: 1s, start_period: 2s }", "is unhealthy")]
    [InlineData("fails", "ports: ['8000:80']", "ended with exit code 3")]
    public async Task A_failure_ends_the_wait_with_the_last_log_lines(string service, string keys, string cause)
    {
        node.Time = new HurriedTime();

        var run = await ApplyAsync($"services:\n  {service}: {{ image: app, {keys} }}", "--wait", "--timeout", "1h");

        Assert.Equal(1, run.ExitCode);
        Assert.Matches($"the application has failed.*\n.*/shop/{service}: {cause}.*\n  last log lines of {service} in ", run.Error);
        Assert.EndsWith(string.Concat(Enumerable.Range(31, 20).Select(number => $"    {service} says {number}\n")), run.Error);
    }

    [Fact]
    public async Task A_container_that_crashes_twice_and_recovers_does_not_fail_the_wait()
    {
        var run = await ApplyAsync("services:\n  flaky: { image: app, restart: always, healthcheck: { test: [CMD, check] } }", "--wait");

        Assert.Equal((0, 3), (run.ExitCode, containers.Starts["flaky"]));
    }

    [Fact]
    public async Task A_timeout_shows_the_last_log_lines_too()
    {
        const string Slow = "services:\n  sick: { image: app, healthcheck: { test: [CMD, check], interval: 1h } }";
        var applications = new NodeApplications(node.Node, new NodeObjectStore(node.Node));
        await ApplyAsync(Slow);
        await ServedNode.UntilAsync(async () => (await node.Node.LookAsync()).Pods is [{ Phase: Core.Tables.PodPhase.Running }]);

        var run = await ApplyAsync(Slow, "--wait", "--timeout", "1s");
        var late = await Assert.ThrowsAsync<TimeoutException>(
            () => applications.WaitAsync(ApplicationFiles.FromText("shop/compose.yaml", Slow), TimeSpan.Zero));

        Assert.Matches("(?s)not ready after 1 s.*sick says 50", run.Error);
        Assert.EndsWith("sick says 50", late.Message);
    }

    async Task<VerbRun> ApplyAsync(string compose, params string[] flags)
    {
        var file = Path.Combine(folder.FullName, "compose.yaml");
        await File.WriteAllTextAsync(file, compose);
        return await node.RunAsync(["apply", "-f", file, "--name", "shop", .. flags]);
    }
}
