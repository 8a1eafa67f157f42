using static Gossip.EndToEnd.Dashboard.DashboardCluster;

namespace Gossip.EndToEnd.Dashboard;

/// <summary>The pages of pods, workloads, nodes, Services and host apps.</summary>
[SystemTest]
[Collection<SharedDashboard>]
public sealed class PageTests(DashboardCluster cluster) : BrowserTest(cluster)
{
    [Fact]
    public async Task A_log_is_followed_as_text_and_only_its_end_is_kept()
    {
        await OpenAsync("#/pods/default/talker");
        await Tab.ClickAsync(".tabs a", "Logs");
        await Tab.SeeAsync(".log", "first line");

        await File.AppendAllTextAsync(Cluster.Said, $"{Markup}\n\e[31mred\e[0m\e[2J\b\r\u202eplain\n");
        await Tab.SeeAsync(".log div", Markup);
        await Tab.SeeAsync(".log div", "red^H^M\ufffdplain");
        await Tab.SeeAsync(".log .ansi-1", "red");

        await File.AppendAllLinesAsync(Cluster.Said, Enumerable.Range(1, 6000).Select(number => $"line {number}"));
        await Tab.SeeAsync(".log div:last-child", "line 6000");
        await Tab.SeeAsync(".log div:first-child", "line 1001");
        await Tab.SeeAsync(".console footer", "The log is cut");

        await OpenAsync("#/pods/default/verbose/logs?find=needle");
        await Tab.SeeAsync(".log div", "needle");
        await Tab.SeeAsync(".console footer", "1 matching line");
        await OpenAsync("#/pods/default/talker/logs?find=first");
        await Tab.SeeAsync(".console footer", "No line matches. The log is cut: only its last 5,000 lines");
    }

    [Fact]
    public async Task Logs_open_with_the_container_that_crashes_and_its_terminal_says_why_it_cannot_connect()
    {
        await OpenAsync("#/pods/default/bad-second");
        await Tab.SeeAsync(".entries li", "CrashLoopBackOff");
        await Tab.ClickAsync(".tabs a", "Logs");
        await Tab.SeeAsync(".log", "the second has crashed");

        await OpenAsync("#/pods/default/bad-init/terminal");
        await Tab.SeeAsync(".console .notice", "Container migrate is not running: CrashLoopBackOff, exit code 4");
        await Tab.SeeAsync("button:disabled", "Connect");
        await OpenAsync("#/pods/default/bad-init");
        await Tab.ClickAsync(".tabs a", "Logs");
        await Tab.SeeAsync(".log", "the migration has crashed");
    }

    [Fact]
    public async Task An_instance_is_found_by_its_key()
    {
        await Cluster.Host.Instances.StartAsync("room", "東京", 0);
        await OpenAsync("#/host");
        await Tab.ClickAsync(".host-instances a", "room");
        await Tab.SeeAsync("tbody tr", $"東京roomRunning{HostApp.Name}");

        await OpenAsync("#/host?q=東京");
        await Tab.ClickAsync(".host-matches a", "room-");
        await Tab.SeeAsync(".facts", "Key東京");
        await Cluster.Host.Instances.StopAsync("room", "東京");
    }

    [Fact]
    public async Task A_terminal_runs_commands_follows_the_windows_size_and_can_be_left_by_keyboard()
    {
        await OpenAsync("#/pods/default/talker/terminal");
        await Tab.SeeAsync("button", "Connect");
        Assert.DoesNotContain(Requests, url => url.Contains("/exec"));
        await Tab.ClickAsync("button", "Connect");
        await Tab.SeeAsync(".xterm textarea:focus");
        await Tab.EnterAsync("PS1=; echo $((6 * 7))-$PASSWORD"); // On a resize, bash redraws a long prompt over the last line.
        await Tab.SeeAsync(".xterm-rows", "42-correct-horse");

        var rows = await Tab.EvaluateAsync("document.querySelector('.xterm-rows').children.length");
        await Tab.ResizeAsync(900, 700);
        rows = await Tab.UntilAsync($"(rows => rows != {rows} && rows)(document.querySelector('.xterm-rows').children.length)");
        await Tab.EnterAsync($"until stty size | grep -q '^{rows} '; do sleep 0.1; done; echo re$()sized");
        await Tab.SeeAsync(".xterm-rows", "resized");

        await Tab.PressAsync("Tab", shift: true);
        await Tab.SeeAsync("button:focus", "Disconnect");
        await Tab.PressAsync("Tab");
        await Tab.EnterAsync("exit 3");
        await Tab.SeeAsync(".toolbar", "Exited with code 3.");
    }

    [Fact]
    public async Task A_workload_shows_its_volume_and_the_machine_that_it_cannot_lose()
    {
        await OpenAsync("#/workloads/Deployment/default/ledger");

        await Tab.SeeAsync(".volumes tr", "ledgerBound16 MiB");
        await Tab.SeeAsync(".survival p", "Does not survive the loss of node-2.");
    }

    [Fact]
    public async Task A_workload_is_scaled_restarted_and_rolled_back()
    {
        await OpenAsync("#/workloads/Deployment/default/web");
        await Tab.SeeAsync(".revisions td", Markup);
        await Tab.ClickAsync("button", "Scale");
        await Tab.SeeAsync("dialog input:focus");
        await Tab.EnterAsync("2");
        await Tab.SeeAsync(".revisions tr", "1current2 of 2 ready");

        await Tab.ClickAsync(".actions button", "Restart");
        await Tab.ClickAsync("dialog button", "Restart");
        await Tab.SeeAsync(".revisions tr", "2current2 of 2 ready");

        await Tab.SeeAsync(".revisions tr:has(time) .changes", "a restart");

        await Tab.ClickAsync("button", "Undo");
        await Tab.SeeAsync("dialog:has(time) .changes", "a restart");
        await Tab.ClickAsync("dialog button", "Roll back");
        await Tab.SeeAsync(".revisions tr", "3current2 of 2 ready");

        await Tab.UntilAsync("document.querySelectorAll('td a[href*=web-]').length == 2");
        await Tab.ClickAsync("td a", "web-");
        await Tab.ClickAsync(".actions button", "Evict");
        await Tab.ClickAsync("dialog button", "Evict");
        await Tab.SeeAsync(".notice", "no longer exists");
        await Tab.ClickAsync(".notice a", "web-");
        await Tab.SeeAsync(".heading .badge", "Ready");
    }

    [Fact]
    public async Task A_drain_keeps_a_pod_that_has_no_other_node_and_waits_for_a_disruption_budget()
    {
        await OpenAsync("#/nodes/node-1");
        await Tab.SeeAsync("tr:has(.badge.good)", "guarded");
        await Tab.ClickAsync("button", "Drain");
        await Tab.ClickAsync("dialog button", "Drain");
        await Tab.SeeAsync(".heading .badge", "Cordoned");
        await Tab.SeeAsync(".drain .badge", "Failed");
        await Tab.SeeAsync(".drain td", "no other node can take it");

        await Tab.ClickAsync("button", "Drain");
        await Tab.ClickAsync("dialog input[name=stopsFirst]");
        await Tab.ClickAsync("dialog button", "Drain");
        await Tab.SeeAsync(".drain td", "budget");

        await Cluster.PostAsync("workloads/Deployment/default/guarded/scale", new() { ["replicas"] = 0 });
        await Tab.SeeAsync(".drain .badge", "Drained");
        await Tab.ClickAsync("button", "Uncordon");
        await Tab.SeeAsync(".heading .badge", "Ready");
    }

    [Fact]
    public async Task A_Service_says_why_an_endpoint_is_out_and_the_pod_shows_its_probes_output_as_text()
    {
        await OpenAsync("#/services/default/talker");
        await Tab.SeeAsync(".endpoints tr", "talkerIn");
        await Tab.SeeAsync(".endpoints tr", "never-readyOut");
        await Tab.ClickAsync(".endpoints a", "never-ready");
        await Tab.SeeAsync(".columns", Markup);
    }

    [Fact]
    public async Task A_host_apps_workload_is_restarted_and_its_pod_says_where_its_log_is_and_is_evicted()
    {
        await OpenAsync($"{Cluster.Host.Dashboard}#/workloads/Deployment/default/indexer");
        await Tab.SeeAsync(".revisions tr", "1current1 of 1 ready");
        await Tab.SeeAsync("td a", "indexer-");
        var replaced = await Tab.TextAsync("td a[href*=indexer-]");
        await Tab.ClickAsync(".actions button", "Restart");
        await Tab.ClickAsync("dialog button", "Restart");
        await Tab.SeeAsync(".revisions tr", "2current1 of 1 ready");

        // The pods come from the stream, which may be behind the request that fills the revisions.
        await Tab.UntilGoneAsync("td a", replaced);
        await Tab.ClickAsync("td a", "indexer-");
        await Tab.SeeAsync(".why", "run 1");
        await Tab.ClickAsync(".actions button", "Evict");
        await Tab.ClickAsync("dialog button", "Evict");
        await Tab.SeeAsync(".why", "run 2");
        await Tab.EvaluateAsync("location.hash += '/logs'");
        await Tab.SeeAsync(".empty", "writes to that app's log");
    }

    [Fact]
    public async Task In_a_host_app_a_schedule_is_run_and_a_failed_item_retried()
    {
        var host = Cluster.Host;
        await using var held = await host.Locks.AcquireAsync(Markup);
        await host.Queues.EnqueueAsync(HostApp.Queue, "invoice 7", new EnqueueOptions { Id = Markup });
        await OpenAsync(host.Dashboard);
        await Tab.SeeAsync(".host-singletons tr", $"outbox{HostApp.Name}");
        await Tab.SeeAsync(".host-locks tr", $"{Markup}{HostApp.Name}");
        await Tab.SeeAsync(".host-shards tr", "0-7");
        await Tab.ClickAsync(".host-singletons summary", "Bids");
        await Tab.SeeAsync(".host-singletons details[open]", "Owns it; no host has a better bid");

        await Tab.ClickAsync(".host-schedules button", "Run now");
        await Tab.SeeAsync(".host-schedules tr", "Succeeded");
        Assert.True(host.Reported.Task.IsCompleted);

        await Tab.SeeAsync(".host-queues a", "1 failed");
        await OpenAsync($"{host.Dashboard}#/?problems=all");
        await Tab.ClickAsync(".problem", "1 job has used up its attempts");
        await Tab.SeeAsync("td .error", Markup);
        await Tab.SeeAsync("td code", Markup);
        await Tab.ClickAsync("td button", "Retry");
        await Tab.SeeAsync(".empty", "No failed jobs");
        Assert.Equal("invoice 7", await host.Mailed.Task.WaitAsync(TimeSpan.FromMinutes(1)));

        await host.Queues.EnqueueAsync(HostApp.Queue, "invoice 8", new EnqueueOptions { Id = "eighth" });
        await Tab.ClickAsync("td a", "eighth");
        await Tab.ClickAsync(".runs summary", "Details");
        await Tab.SeeAsync(".runs pre", nameof(HostApp));
        await Tab.ClickAsync(".crumbs a", HostApp.Queue);
        await Tab.ClickAsync(".bulk button", "Retry all");
        await Tab.ClickAsync("dialog button", "Retry jobs");
        await Tab.SeeAsync(".toast", "Retried jobs: 1");

        await OpenAsync($"{host.Dashboard}#/nodes/{HostApp.Name}");
        await Tab.SeeAsync(".node-groups li", "This node owns 8 of 8 shards");
    }

    [Fact]
    public async Task Jobs_and_their_schedules_are_found_and_changed_through_another_node()
    {
        var name = $"../%2F?a=b&c+#{Markup}";
        await Cluster.Host.Jobs.ScheduleAsync(name, "0 3 29 2 *", "echo", Markup);
        await OpenAsync("#/host");
        await Tab.ClickAsync(".host-queues a", "echo");
        await Tab.ClickAsync("button", "Pause");
        await Tab.SeeAsync(".heading .badge", "Paused");

        await Cluster.Host.Queues.EnqueueManyAsync("echo", Enumerable.Repeat("filler", 60));
        await Cluster.Host.Queues.EnqueueAsync("echo", "unwanted", new EnqueueOptions { Id = name });
        await Tab.SeeAsync("td a", name);
        await Tab.ClickAsync(".pager a", "Next page");
        await Tab.UntilAsync("document.querySelectorAll('tbody tr').length === 11");
        await Tab.PressAsync("/");
        await Tab.EnterAsync("a=b&c+");
        await Tab.UntilAsync("document.querySelectorAll('tbody tr').length === 1");
        await Tab.ClickAsync("td a", name);
        await Tab.SeeAsync(".json", "unwanted");
        await Tab.SeeAsync(".notice", "the queue is paused");
        await Tab.ClickAsync("button", "Cancel");
        await Tab.ClickAsync("dialog button", "Cancel job");
        await Tab.SeeAsync(".heading .badge", "Cancelled");
        await Tab.ClickAsync(".crumbs a", "echo");
        await Tab.ClickAsync("button", "Resume");
        await Tab.SeeAsync(".chart:has(rect)", "60 in 5 min");

        await OpenAsync("#/host");
        await Tab.ClickAsync(".host-job-schedules a", name);
        await Tab.SeeAsync("h1", name);
        await Tab.ClickAsync("button", "Run now");
        await Tab.ClickAsync(".runs a");
        await Tab.SeeAsync(".json", "echo <");
        await OpenAsync($"#/host/job-schedule?name={Uri.EscapeDataString(name)}");
        await Tab.ClickAsync("button", "Delete");
        await Tab.ClickAsync("dialog button", "Delete schedule");
        await Tab.SeeAsync(".empty", "No job schedules");

        await OpenAsync($"#/nodes/{HostApp.Name}");
        await Tab.SeeAsync(".chart:has(polyline)", "Memory");
        await OpenAsync($"{Cluster.Host.Dashboard}#/pods/default/talker");
        await Tab.SeeAsync("h1", "talker");
        await Tab.SeeAsync(".chart:has(polyline)", "CPU");
    }

    [Fact]
    public async Task The_jobs_of_all_queues_are_listed_by_name_and_a_finished_one_runs_again()
    {
        var queues = Cluster.Host.Queues;
        var later = await queues.EnqueueAsync(HostApp.Queue, "later", new EnqueueOptions { Delay = TimeSpan.FromDays(1) });
        await later.CancelAsync();
        var named = await queues.EnqueueAsync("kept", "twice", new EnqueueOptions { Name = Markup, Delay = TimeSpan.FromDays(1) });
        await named.CancelAsync();
        await OpenAsync("#/host");
        await Tab.ClickAsync(".host-queues a", "All jobs");
        await Tab.ClickAsync(".states a", "Cancelled");
        await Tab.SeeAsync("td a", $"{Markup} {named.Id}");

        await Tab.ClickAsync("td a", $"{HostApp.Queue} {later.Id}");
        await Tab.SeeAsync("p", "its payload was not kept");
        await OpenAsync("#/host/jobs?q=onerror+injected+img");
        await Tab.SeeAsync("tbody tr", $"{named.Id}Cancelled");
        await OpenAsync($"#/host/jobs?state=ready&q={named.Id}");
        await Tab.ClickAsync(".notice a", named.Id);
        await Tab.SeeAsync("h1", Markup);
        await Tab.ClickAsync("button", "Run again");
        await Tab.ClickAsync("dialog button", "Run job");

        await Tab.SeeAsync(".json", "kept twice");
    }
}
