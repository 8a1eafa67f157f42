using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Tests.Browsers;

namespace Gossip.EndToEnd.Machines;

/// <summary>The dashboard's Drain in a real browser. Its machine runs no pod, since a new address aborts its requests.</summary>
[SystemTest]
[Costly("DrainTests")]
public sealed class PageDrainTests
{
    const string Server = "http://127.0.0.1:8080";

    const string Site = """
        name: shop
        services:
          web: {image: "gossip.internal/box:1", restart: always, ports: ["8000:80"]}
        """;

    [Fact]
    public async Task A_Compose_site_fails_no_call_while_its_node_is_drained_and_the_tab_is_closed()
    {
        var obstacle = WebPods.Obstacle ?? Chromium.Obstacle;
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(3);
        await using var cluster = await MachineCluster.StartAsync(link);
        var desk = link.Machines[0];
        var holder = await DeployAsync(cluster);
        using var ui = TestProcess.Start(desk.Around(GossipProgram.With("ui", "--no-open", "--json", "--server", Server)))!;
        try
        {
            var login = (string)JsonNode.Parse((await ui.StandardOutput.ReadLineAsync())!)!["url"]!;
            var page = $"{new Uri(login).GetLeftPart(UriPartial.Path)}#/nodes/{holder}";
            using var inside = desk.NewClient(TestTimeout.Hang);
            await using var browser = await Chromium.StartAsync(Path.Combine(cluster.Folder, "browser"), desk.Around, inside);
            await using var callers = new Callers(desk, desk.Address, 8000, rate: 20);
            await callers.MoreAsync(10);
            var began = Stopwatch.GetTimestamp();

            await DrainAndCloseAsync(browser, login, page);
            await LocalCluster.UntilAsync("the drain has ended", async () =>
                (await cluster.GetAsync(0, $"gossip/v1/nodes/{holder}/pods"))["pods"]!.AsArray().Count == 0);
            await callers.MoreAsync(20);

            await using var tab = await browser.OpenTabAsync();
            await tab.GoAsync(page);
            await tab.SeeAsync(".drain .badge", "Drained");
            await tab.SeeAsync(".drain td", $"Moved to {(holder == "node-2" ? "node-3" : "node-2")}");
            Assert.Empty(callers.FailedSince(began));
            TestContext.Current.TestOutputHelper!.WriteLine($"{callers.Answered} calls were answered");
        }
        finally
        {
            ui.Kill();
            await ui.WaitForExitAsync();
        }
    }

    static async Task DrainAndCloseAsync(Chromium browser, string login, string page)
    {
        await using var tab = await browser.OpenTabAsync();
        await tab.GoAsync(login);
        await tab.SeeAsync("[data-node=node-1]");
        await tab.GoAsync(page);
        await tab.ClickAsync("button", "Drain");
        await tab.ClickAsync("dialog button", "Drain");
        await tab.SeeAsync(".drain .badge", "Drain");
    }

    /// <returns>The node of its pod.</returns>
    static async Task<string> DeployAsync(MachineCluster cluster)
    {
        var image = Path.Combine(cluster.Folder, "box.tar");
        var file = Path.Combine(cluster.Folder, "compose.yaml");
        await BoxImage.WriteAsync(image, "gossip.internal/box:1");
        await File.WriteAllTextAsync(file, Site);
        await GossipAsync("drain", "node-1");
        await GossipAsync("image", "push", image, "box:1");
        await GossipAsync("apply", "--wait", "-f", file);
        return (string)(await cluster.GetAsync(0, "api/v1/namespaces/shop/pods"))["items"]![0]!["spec"]!["nodeName"]!;

        Task<string> GossipAsync(params string[] words) =>
            cluster.Link.Machines[0].RunAsync([GossipProgram.Executable, .. words, "--server", Server]);
    }
}
