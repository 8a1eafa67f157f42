using System.Collections.Concurrent;
using Gossip.EndToEnd.Machines;
using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Comparison;

/// <summary>
/// The projects of <c>compose-*.yaml</c> under docker-compose and under Gossip's OCI runtime, side by side on one engine and one node.
/// Each goes through up, a change, a failure and down, and containers and clients must see the same after every step.
/// </summary>
[SystemTest]
public sealed class ComposeComparisonTests
{
    /// <summary>Most of a project's time is waiting.</summary>
    const int AtOnce = 8;

    /// <summary>One project of each file. Only a full run compares them all.</summary>
    static readonly string[] Sample = ["variables", "named-volume", "second-up", "ports"];

    [Fact]
    public void There_are_enough_projects_and_the_manual_names_every_difference()
    {
        var projects = ComposeProject.ReadAll();
        var manual = File.ReadAllText(Path.Combine(Releases.Repository, "docs", "guides", "compose.md"));
        Assert.InRange(projects.DistinctBy(project => project.Name).Count(), Math.Max(25, projects.Length), int.MaxValue);
        Assert.Empty(Sample.Except(projects.Select(project => project.Name)));
        Assert.All(projects.SelectMany(one => one.Differs.Values), reason => Assert.Contains(reason, manual, StringComparison.Ordinal));
    }

    [Fact]
    public Task Containers_and_clients_see_the_same_as_with_docker_compose() =>
        CompareAsync(Environment.GetEnvironmentVariable("GOSSIP_PROJECTS")?.Split(',') ?? Sample);

    [Fact]
    [Costly("One project of each file")]
    public Task The_same_holds_for_all_other_projects()
    {
        return CompareAsync([.. ComposeProject.ReadAll().Select(project => project.Name).Except(Sample)]);
    }

    static async Task CompareAsync(string[] names)
    {
        Assert.SkipWhen(DockerComposeRunner.Obstacle is not null, DockerComposeRunner.Obstacle ?? "");
        // Both machines have the same address, and so have their clients.
        await using var theirs = await Link.CreateAsync(1, Link.Internet);
        await using var ours = await Link.CreateAsync(1, Link.Internet);
        await using var engine = new DockerEngine(theirs.Machines[0].Enter)
        {
            Options = ["--default-address-pool", "base=172.20.0.0/16,size=24"],
        };
        await engine.StartAsync();
        await using var cluster = await MachineCluster.StartAsync(ours, hasUsers: true);
        ComposeRunner docker = new DockerComposeRunner(theirs, engine), gossip = new GossipComposeRunner(cluster);
        var (archive, image) = (Path.Combine(cluster.Folder, "box.tar"), new ComposeProject().ImageName);
        await BoxImage.WriteAsync(archive, image);
        await Task.WhenAll(docker.LoadAsync(archive, image), gossip.LoadAsync(archive, image));

        var projects = ComposeProject.ReadAll().Where(project => names.Contains(project.Name));
        ConcurrentBag<string> problems = [];
        await Parallel.ForEachAsync(projects, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (project, _) =>
        {
            if (await CompareAsync(project, new(project, docker), new(project, gossip)) is { } problem)
                problems.Add($"{project.Name}, {problem}");
        });
        Assert.True(problems.IsEmpty, string.Join("\n\n", problems.Order(StringComparer.Ordinal)));
    }

    /// <returns>What went wrong; null if nothing did.</returns>
    static async Task<string?> CompareAsync(ComposeProject project, ComposeRun docker, ComposeRun gossip)
    {
        var step = "";
        List<string> differences = [];
        var unused = project.Differs.Keys.ToHashSet();
        try
        {
            await StepAsync("up", run => run.UpAsync(1));
            await StepAsync("change", run => run.UpAsync(2));
            await StepAsync("failure", run => run.FailAsync());
            await DownAsync();
            if (project.Returns)
            {
                await StepAsync("up again", run => run.UpAsync(2));
                await DownAsync();
            }
            return unused.Count == 0 ? null : $"no longer differs in: {string.Join(", ", unused)}";
        }
        catch (Exception failed) when (failed is CommandFailed or TimeoutException)
        {
            return $"{step}: {failed.Message} {failed.InnerException?.Message}\n{string.Join('\n', differences.Where(IsUnnamed))}";
        }

        bool IsUnnamed(string line) => !project.Differs.Keys.Any(start => line.StartsWith(start, StringComparison.Ordinal));

        Task DownAsync()
        {
            step = "down";
            return Task.WhenAll(docker.DownAsync(), gossip.DownAsync());
        }

        async Task StepAsync(string name, Func<ComposeRun, Task> act)
        {
            step = name;
            await Task.WhenAll(act(docker), act(gossip));
            List<string> expected = [];
            await ComposeRun.UntilAsync("Docker settles", async () => (expected = await docker.LookAsync()).Count > 0);
            TestContext.Current.TestOutputHelper!.WriteLine($"{project.Name}, {step}: {string.Join(" | ", expected)}");
            await ComposeRun.UntilAsync("Gossip shows the same", async () =>
            {
                var actual = await gossip.LookAsync();
                differences =
                [
                    .. Numbered(expected).Except(Numbered(actual)).Select(line => $"{line.Text} (Docker)"),
                    .. Numbered(actual).Except(Numbered(expected)).Select(line => $"{line.Text} (Gossip)"),
                ];
                return !differences.Exists(IsUnnamed);
            });
            unused.RemoveWhere(start => differences.Exists(line => line.StartsWith(start, StringComparison.Ordinal)));
        }
    }

    /// <summary>A line that is printed twice counts twice.</summary>
    static IEnumerable<(string Text, int Index)> Numbered(List<string> lines) =>
        lines.GroupBy(line => line).SelectMany(same => same.Select((line, index) => (line, index)));
}
