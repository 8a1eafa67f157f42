namespace Gossip.EndToEnd.Dashboard;

/// <summary>The first page, and the stream that keeps it live.</summary>
[SystemTest]
[Collection<SharedDashboard>]
public sealed class MapTests(DashboardCluster cluster) : BrowserTest(cluster)
{
    [Fact]
    public async Task When_a_node_is_killed_its_pods_fly_to_another()
    {
        await OpenAsync("#/");
        await Cluster.PostAsync("nodes/node-2/cordon");
        var doomed = await Cluster.JoinAsync("doomed");
        await Cluster.PostAsync("workloads/Deployment/default/survivor/scale", new() { ["replicas"] = 2 });
        var pod = (string)(await Tab.UntilAsync("document.querySelector('[data-node=doomed] .pod.ready')?.dataset.pod"))!;
        await Cluster.PostAsync("nodes/node-2/uncordon");
        await Tab.EvaluateAsync("""
            window.flown = new Set();
            const note = animation => animation.id == 'move' && flown.add(animation.effect.target.dataset.pod);
            new MutationObserver(() => document.getAnimations().forEach(note)).observe(document.body, { childList: true, subtree: true })
            """);

        await doomed.LoseAsync();

        await Tab.SeeAsync("[data-node=doomed].is-dead");
        var tile = $"[data-node=node-2] .pod.ready[data-pod^='{pod}-']";
        await Tab.SeeAsync(tile);
        await Tab.UntilGoneAsync("[data-node=doomed] .pod");
        await Tab.SeeAsync(".problems", "doomed");
        await Tab.SeeAsync(".activity", "moved from doomed to node-2: doomed stopped responding");
        Assert.True((bool?)await Tab.EvaluateAsync($"flown.has(document.querySelector(`{tile}`).dataset.pod)"));
        await Tab.ClickAsync(tile);
        await Tab.SeeAsync(".why", "doomed stopped responding");
    }

    [Fact]
    public async Task The_total_counts_a_machine_with_several_nodes_once()
    {
        await OpenAsync("#/");
        await Tab.SeeAsync(".totals .meter .used");
        // The host app offers the whole machine.
        var capacity = await Tab.TextAsync("[data-node=shop] .meter:last-child .meter-label");

        await Tab.SeeAsync(".totals .meter:last-child .meter-label", capacity);
    }

    /// <summary>The server's side has tests of its own, so this one puts a loss into the responses.</summary>
    [Fact]
    public async Task What_is_not_known_is_not_shown_as_zero_or_as_healthy()
    {
        await Tab.Tools.CallAsync("Page.enable");
        await Tab.Tools.CallAsync("Page.addScriptToEvaluateOnNewDocument", new { source = Losses });
        await Tab.Tools.CallAsync("Network.setBlockedURLs", new { urls = (string[])["*/host/problems"] });

        await OpenAsync("#/");
        await Tab.SeeAsync(".problem", "Not checked");
        await Tab.SeeAsync(".totals .meter", "? used");
        await OpenAsync("#/host/queues/kept?state=failed");
        await Tab.SeeAsync(".notice", "Not all jobs are known: h1 is lost.");
        await Tab.SeeAsync(".states a", "Failed ?");
        await Tab.SeeAsync(".jobs .empty", "Unknown");
        Assert.DoesNotContain("No fail", await Tab.TextAsync("main"));
    }

    const string Losses = """
        const parse = JSON.parse;
        JSON.parse = text => ({ ...parse(text), usage: {}, problems: null, gap: 'h1 is lost', counts: { failed: null } });
        Response.prototype.json = function () { return this.text().then(JSON.parse); };
        """;

    [Fact]
    public async Task A_sleeping_workload_stays_on_the_map()
    {
        await OpenAsync("#/");
        await Tab.ClickAsync(".sleepers a", "dozer");
        await Tab.SeeAsync("main", "until the next connection");
    }

    [Fact]
    public async Task A_problem_leads_to_the_rejections_and_a_placed_pod_to_its_bids()
    {
        await OpenAsync("#/?problems=all");
        await Tab.SeeAsync("[data-node=node-1] .meter .used");
        await Tab.ClickAsync(".problem", "too-big");
        await Tab.SeeAsync(".why .causes", "cpu");
        await Tab.SeeAsync(".why", "ran the auction");
        Assert.DoesNotContain("0 nodes", await Tab.TextAsync(".why p.muted"));

        await Tab.EvaluateAsync("history.back()");
        await Tab.ClickAsync("[data-pod='default/talker']");
        await Tab.SeeAsync(".why h2", "Why it is on node-2");
        await Tab.SeeAsync(".bid.won", "node-2");
    }

    [Fact]
    public async Task The_keyboard_filters_and_reaches_a_pod_and_the_map_is_one_tab_stop()
    {
        await OpenAsync("#/");
        await Tab.SeeAsync("[data-node=node-1]");
        await Tab.PressAsync("/");
        await Tab.EnterAsync("talker");
        await Tab.UntilGoneAsync("[data-node=node-1]");
        Assert.Equal("#/?q=talker", (string?)await Tab.EvaluateAsync("location.hash"));

        await Tab.EvaluateAsync("document.querySelector('.totals a:last-of-type').focus()");
        await Tab.PressAsync("Tab");
        await Tab.SeeAsync(".map :focus", "node-2");
        await Tab.PressAsync("Tab");
        await Tab.UntilGoneAsync(".map:focus-within");
        await Tab.SeeAsync(".map-rows[tabindex='0']");
        await Tab.PressAsync("Tab", shift: true);
        await Tab.SeeAsync(".map a:focus");
        await Tab.EvaluateAsync("document.querySelector('.map h3 a').focus()");
        await Tab.PressAsync("ArrowRight");
        await Tab.SeeAsync(".pod:focus");
        await Tab.PressAsync("Enter");
        await Tab.SeeAsync("main:focus .why");
    }

    [Fact]
    public async Task It_says_when_it_is_stale_and_catches_up_by_itself()
    {
        await OpenAsync($"{Cluster.Host.Dashboard}#/");
        await Tab.SeeAsync("[data-node=shop].is-ready");

        Cluster.Host.Cut();
        try
        {
            await Tab.SeeAsync(".stale-banner", "old");
            await Cluster.PostAsync("nodes/shop/cordon");
            await Tab.SeeAsync("main.stale [data-node=shop].is-ready");
        }
        finally
        {
            Cluster.Host.Restore();
        }

        await Tab.SeeAsync("[data-node=shop].is-cordoned");
        await Tab.UntilGoneAsync(".stale-banner");
        await Cluster.PostAsync("nodes/shop/uncordon");
        await Tab.SeeAsync("[data-node=shop].is-ready");
    }

    [Fact]
    public async Task A_sign_out_ends_the_live_data_and_the_logs()
    {
        await OpenAsync($"{Cluster.Host.Dashboard}#/pods/default/talker/logs?container=second");
        await Tab.SeeAsync(".log", "from the second container");

        Cluster.Host.IsSignedOut = true;
        try
        {
            await Tab.SeeAsync(".gate", "No access");
            await LocalCluster.UntilAsync("the streams have ended", () => Task.FromResult(Cluster.Host.OpenStreams == 0));
        }
        finally
        {
            Cluster.Host.IsSignedOut = false;
        }
    }

    [Fact]
    public async Task A_hidden_tab_holds_no_connection()
    {
        await OpenAsync($"{Cluster.Host.Dashboard}#/pods/default/talker/logs?container=second");
        await Tab.SeeAsync(".log", "from the second container");
        await UntilStreamsAsync(2);

        await using (await Cluster.Browser.OpenTabAsync()) await UntilStreamsAsync(0);

        await Tab.Tools.CallAsync("Page.bringToFront");
        await UntilStreamsAsync(2);

        Task UntilStreamsAsync(int count) =>
            LocalCluster.UntilAsync($"{count} streams are open", () => Task.FromResult(Cluster.Host.OpenStreams == count));
    }

    [Fact]
    public async Task Every_view_has_a_URL_and_fits_a_phone()
    {
        await Tab.ResizeAsync(375, 700);
        foreach (var (view, text) in ((string, string)[])
        [
            ("", "Cluster"), ("workloads", "guarded"), ("workloads/Deployment/default/web", "Revisions"), ("pods?q=big", "too-big"),
            ("pods/default/too-big", "Why it is pending"), ("pods/default/talker/logs", "Previous run"), ("nodes", "node-2"),
            ("nodes/node-2", "Conditions"), ("services", "talker"), ("services/default/talker", "Endpoints"), ("host", "Schedules"),
            ("pods/default/absent", "Not found"), ("nodes/..", "Not found"), ("nowhere", "No such page"),
            ("host/queues/maill", "Not found"), ("host/instances", "Instances"),
        ])
        {
            await OpenAsync($"#/{view}");
            await Tab.SeeAsync("main", text);
            Assert.True((bool?)await Tab.EvaluateAsync("document.documentElement.scrollWidth <= innerWidth"), view);
        }
        Assert.DoesNotContain(Requests, url => url.Contains("xterm"));
    }
}
