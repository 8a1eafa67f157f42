using System.Text;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Clients.Conformance;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Clients;

/// <summary>
/// What each version of kubectl does with the API. The outcome ends internals/comparisons.md: when it changes, run this test with
/// GOSSIP_WRITE_DOCS=1 and look at what became of it.
/// </summary>
[SystemTest]
public class ConformanceTests
{
    static readonly string[] Versions = ["1.20", "1.27", "1.32", "1.35"];

    static string Page => Path.Combine(Root(), "internals", "comparisons.md");

    [Fact]
    public async Task The_kubectl_of_the_served_version_fails_only_where_the_table_says()
    {
        const string Version = "1.32";
        Assert.SkipUnless(Kubectl.Has($"kubectl-{Version}"), $"kubectl-{Version} is not on the PATH: .ci/clients fetches it");
        var rows = File.ReadLines(Page).SkipWhile(line => !line.StartsWith("| kubectl |", StringComparison.Ordinal))
            .Select(line => line[2..].Split(" | "));
        var listed = rows.Where(cells => cells.ElementAtOrDefault(1 + Versions.IndexOf(Version)) == "N").Select(cells => cells[0]);

        var outcome = await TryAsync(Version);

        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', outcome.Where(wrong => wrong != "")));
        Assert.Equal(listed, Objects.Behaviours.Concat(Pods.Behaviours).Where((_, at) => outcome[at] != "").Select(one => one.Does));
    }

    [Fact]
    public async Task The_table_says_what_each_kubectl_does()
    {
        FullRun.Require(FullRun.SecondVersion);
        foreach (var version in Versions)
            Assert.SkipUnless(Kubectl.Has($"kubectl-{version}"), $"kubectl-{version} is not on the PATH: .ci/clients fetches it");
        var outcomes = await Task.WhenAll(Versions.Select(TryAsync));
        var page = await File.ReadAllTextAsync(Page);
        var table = new StringBuilder(page[..page.IndexOf("\n| kubectl |", StringComparison.Ordinal)]);
        table.Append($"\n| kubectl | {string.Join(" | ", Versions)} | Note |\n|---|{string.Concat(Versions.Select(_ => "---|"))}---|\n");
        Behaviour[] all = [.. Objects.Behaviours, .. Pods.Behaviours];
        var working = 0;
        for (var i = 0; i < all.Length; i++)
        {
            var marks = outcomes.Select(outcome => outcome[i] is not { } wrong ? "-" : wrong.Length == 0 ? "Y" : "N");
            if (marks.All(mark => mark == "Y")) working++;
            else table.Append($"| {all[i].Does} | {string.Join(" | ", marks)} | {all[i].Note} |\n");
        }
        table.Append($"| {working} other uses, from apply to drain |{string.Concat(Versions.Select(_ => " Y |"))} |\n");
        if (Environment.GetEnvironmentVariable("GOSSIP_WRITE_DOCS") == "1") await File.WriteAllTextAsync(Page, table.ToString());
        var failed = string.Join('\n', outcomes.SelectMany(outcome => outcome).Where(one => one is { Length: > 0 }));
        TestContext.Current.TestOutputHelper?.WriteLine(failed);
        Assert.True(
            await File.ReadAllTextAsync(Page) == table.ToString(), $"comparisons.md says something else. What failed:\n{failed}");
    }

    /// <summary>For each behaviour nothing, or what went wrong; null when this version has no such verb.</summary>
    static async Task<string?[]> TryAsync(string version)
    {
        using var pods = new Pods();
        await using var cluster = await RealCluster.StartAsync(3, pods.SetUp);
        using var kubectl = new Kubectl(cluster.UrlOf(0), $"kubectl-{version}");
        await File.WriteAllTextAsync(Path.Combine(kubectl.Folder, "note"), "a note");
        var outcome = new List<string?>();
        foreach (var behaviour in Objects.Behaviours.Concat(Pods.Behaviours))
        {
            await cluster.UntilSettledAsync();
            kubectl.Server = cluster.UrlOf(outcome.Count);
            var isThere = string.CompareOrdinal(version, behaviour.Since) >= 0;
            var wrong = isThere ? await behaviour.TryAsync(kubectl) : null;
            outcome.Add(wrong is { Length: > 0 } ? $"{version}: {wrong}" : wrong);
        }
        return [.. outcome];
    }

    static string Root()
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "Gossip.sln"))) folder = Path.GetDirectoryName(folder)!;
        return folder;
    }
}
