using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Gossip.Cli.Demo;
using Gossip.EndToEnd.Compatibility;
using Gossip.Tests.Browsers;

namespace Gossip.EndToEnd;

/// <summary>The first thing that a newcomer runs. It must hold, and leave nothing behind, whatever happens to it.</summary>
[Collection<DemoRunsAlone>]
[SystemTest]
public class DemoTests
{
    [Fact]
    public async Task The_demo_holds_every_step_and_leaves_nothing()
    {
        FullRun.Require(FullRun.Repeat);
        using var leftovers = new Leftovers();
        var outcome = await GossipProgram.RunAsync(leftovers.Demo("--json"));
        TestContext.Current.TestOutputHelper?.WriteLine(outcome.Output + outcome.Error);
        using var report = JsonDocument.Parse(outcome.Output);
        Assert.All(report.RootElement.GetProperty("steps").EnumerateArray(), step =>
            Assert.True(step.GetProperty("held").GetBoolean(), step.ToString()));
        Assert.Contains("runs on the best bidder", outcome.Output);
        Assert.Contains("one request wakes it", outcome.Output);
        Assert.Contains("replicas move to a new node", outcome.Output);
        Assert.Equal(0, outcome.ExitCode);
        leftovers.AssertNone();
    }

    [Fact]
    public Task The_demo_returns_the_values_and_the_exit_code_of_the_last_release()
    {
        FullRun.Require(FullRun.Repeat);
        return CommandValuesTests.CompareAsync("demo");
    }

    [Fact]
    public async Task Without_the_process_runtime_the_library_goes_on_through_the_kill()
    {
        FullRun.Require(FullRun.Repeat);
        using var leftovers = new Leftovers();
        var start = leftovers.Demo("--json");
        // Process pods need setsid.
        const string HideSetsid = "mount --bind /dev/null \"$(command -v setsid)\" && exec \"$@\"";
        foreach (var word in (string[])[start.FileName, "-", HideSetsid, "-c", "sh", "--mount", "--map-root-user"])
            start.ArgumentList.Insert(0, word);
        start.FileName = "unshare";
        var outcome = await GossipProgram.RunAsync(start);

        Assert.True(outcome.ExitCode == 0, outcome.Output + outcome.Error);
        Assert.Contains("only the library", outcome.Error);
        Assert.All(["singleton", "schedule", "queue"], work => Assert.Contains($"{work} goes on after the loss", outcome.Output));
        leftovers.AssertNone();
    }

    [Fact]
    public async Task A_demo_interrupted_halfway_leaves_nothing()
    {
        FullRun.Require(FullRun.Repeat);
        using var leftovers = new Leftovers();
        var start = leftovers.Demo();
        // A job in the background of a script ignores Ctrl-C, and its children inherit that.
        start.ArgumentList.Insert(0, start.FileName);
        start.ArgumentList.Insert(0, "--default-signal=INT");
        start.FileName = "env";
        using var demo = TestProcess.Start(start)!;
        var errors = demo.StandardError.ReadToEndAsync();
        await HeldAsync(demo, "5 members agree");
        using (var kill = TestProcess.Start("kill", ["-INT", demo.Id.ToString()])) await kill.WaitForExitAsync();
        await demo.StandardOutput.ReadToEndAsync();
        await demo.WaitForExitAsync();
        Assert.True(demo.ExitCode != 0, await errors);
        Assert.DoesNotContain("   at ", await errors); // no stack trace
        leftovers.AssertNone();
    }

    [Fact]
    public async Task A_demo_that_is_killed_takes_all_with_it_and_the_next_removes_its_folder_though_its_port_is_taken()
    {
        FullRun.Require(FullRun.Repeat);
        using var leftovers = new Leftovers();
        using var demo = TestProcess.Start(leftovers.Demo())!;
        await HeldAsync(demo, "ten web servers run");
        demo.Kill();
        await demo.StandardOutput.ReadToEndAsync(); // the nodes do not have it: it ends with the demo
        await leftovers.ProcessesEndAsync();
        // Not a port of the system's choice: its neighbours, which the other nodes take, may belong to outgoing connections.
        using var taken = new TcpListener(IPAddress.Loopback, FreePorts.Take());
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port.ToString();
        var next = await GossipProgram.RunAsync(leftovers.Demo("--port", port)); // any start will do, and this one has words to say
        leftovers.AssertNone();
        Assert.NotEqual(0, next.ExitCode);
        Assert.Contains(port, next.Output + next.Error);
        Assert.DoesNotContain("   at ", next.Output + next.Error);
    }

    [Fact]
    public async Task With_ui_the_visitor_kills_and_starts_nodes_and_nothing_is_left()
    {
        FullRun.Require(FullRun.Repeat);
        using var leftovers = new Leftovers();
        await using (var ui = await UiProcess.StartAsync(leftovers.Demo("--ui", "--no-open", "--json")))
        {
            Assert.Equal("node-1", (string?)(await ui.SnapshotAsync())["self"]);
            for (var node = 1; node <= 4; node++) (await ui.PostAsync($"demo/nodes/node-{node}/kill")).EnsureSuccessStatusCode();
            Assert.Equal("node-5", (string?)(await ui.SnapshotAsync())["self"]);
            Assert.Contains("is the last node", await (await ui.PostAsync("demo/nodes/node-5/kill")).Content.ReadAsStringAsync());

            (await ui.PostAsync("demo/nodes/node-1/start")).EnsureSuccessStatusCode();
            (await ui.PostAsync("demo/nodes/node-5/kill")).EnsureSuccessStatusCode();
            Assert.Equal("node-1", (string?)(await ui.SnapshotAsync())["self"]);
            Assert.Equal(0, await ui.StopAsync());
        }
        leftovers.AssertNone();
    }

    [Fact]
    public async Task In_a_browser_one_button_kills_the_node_that_serves_the_page_and_another_starts_it()
    {
        Assert.SkipWhen(Chromium.Obstacle is not null, Chromium.Obstacle ?? "");
        using var leftovers = new Leftovers();
        // As root its pods would add addresses to the machine, and Chromium would abort its requests.
        var start = leftovers.Demo("--ui", "--no-open", "--json");
        foreach (var word in (string[])[start.FileName, "--map-group=1000", "--map-user=1000"]) start.ArgumentList.Insert(0, word);
        start.FileName = "unshare";
        await using var demo = await UiProcess.StartAsync(start);
        await using var browser = await Chromium.StartAsync(Path.Combine(start.Environment["TMPDIR"]!, "browser"));
        await using var tab = await browser.OpenTabAsync();
        await tab.GoAsync(await demo.NewLinkAsync());
        await tab.SeeAsync("[data-node=node-1] .pod.ready");

        await tab.ClickAsync("[aria-label='Kill node-1']");
        await tab.SeeAsync("[data-node=node-1].is-dead");
        await tab.SeeAsync(".activity", "moved from node-1");

        // The button ignores clicks until the kill has ended the node's pods too.
        await tab.ClickAsync("[aria-label='Start node-1']:not([aria-disabled=true])");
        await tab.SeeAsync("[data-node=node-1].is-ready");
    }

    /// <summary>Plain lines, since this is no terminal.</summary>
    static async Task HeldAsync(Process demo, string step)
    {
        while (await demo.StandardOutput.ReadLineAsync() is var line)
        {
            Assert.NotNull(line); // it ended before
            if (line.StartsWith($"ok   {step}", StringComparison.Ordinal)) return;
        }
    }

    /// <summary>What demos leave on a machine: folders of theirs, and processes that run from them.</summary>
    sealed class Leftovers : IDisposable
    {
        readonly DirectoryInfo temporary = Directory.CreateTempSubdirectory("gossip-demo-test-");

        /// <summary>A demo whose folder for what is temporary is here.</summary>
        public ProcessStartInfo Demo(params string[] more)
        {
            var start = GossipProgram.With(["demo", .. more]);
            start.Environment["TMPDIR"] = temporary.FullName;
            return start;
        }

        public void AssertNone()
        {
            Assert.Empty(temporary.EnumerateFileSystemInfos("gossip-*"));
            Assert.Empty(Processes());
        }

        public async Task ProcessesEndAsync()
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
            while (Processes().Any()) await Task.Delay(100, patience.Token);
        }

        /// <summary>The command lines of those that name the folder.</summary>
        IEnumerable<string> Processes() => Directory.EnumerateDirectories("/proc")
            .Where(path => int.TryParse(Path.GetFileName(path), out _))
            .Select(process => Read(process + "/cmdline") + Read(process + "/environ")
                .Replace($"TMPDIR={temporary.FullName}", "", StringComparison.Ordinal))
            .Where(words => words.Contains(temporary.FullName, StringComparison.Ordinal));

        static string Read(string path)
        {
            try
            {
                return File.ReadAllText(path);
            }
            catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
            {
                return "";
            }
        }

        public void Dispose() => temporary.Delete(recursive: true);
    }
}

/// <summary>
/// The demo gives each step 20 s, for five nodes that bury one another after a second without cpu. Beside two more clusters on one free
/// core it cannot hold that.
/// </summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class DemoRunsAlone;
