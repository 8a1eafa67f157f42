using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using static Gossip.EndToEnd.Dashboard.DashboardCluster;
using static Gossip.Tests.Browsers.BrowserTab;

namespace Gossip.EndToEnd.Dashboard;

/// <summary>What a link, another web page and a user with few rights cannot do.</summary>
[SystemTest]
[Collection<SharedDashboard>]
public sealed class AccessTests(DashboardCluster cluster) : BrowserTest(cluster)
{
    const string Exec = "pods/default/talker/exec?container=main&command=true&stdout=true";

    [Fact]
    public async Task Markup_in_a_link_stays_text_and_a_bad_login_link_logs_nobody_out()
    {
        await OpenAsync($"#/nodes/{Uri.EscapeDataString(Markup)}");
        await Tab.SeeAsync("h1", Markup);
        await Tab.SeeAsync(".empty", "Not found");
        await OpenAsync($"#/pods?ns={Uri.EscapeDataString(Markup)}");
        await Tab.SeeAsync("select", Markup);

        await OpenAsync("#login=wrong");
        await Tab.SeeAsync("[data-node=node-1]");
        await Tab.EvaluateAsync("window.before = true, location.reload()");
        await Tab.UntilAsync("!window.before && !!document.querySelector('[data-node=node-1]')");
    }

    /// <summary>The API rejects such names and labels, so the test puts them into the responses, as a compromised node could.</summary>
    [Fact]
    public async Task Markup_in_names_and_labels_stays_text()
    {
        var source = $$"""
            const parse = JSON.parse;
            JSON.parse = text => parse(text.replace(/talker|node-2|web|"app"/g, name => name.replace(/[^"]+/, {{Quote(Markup)}})));
            Response.prototype.json = function () { return this.text().then(JSON.parse); };
            """;
        await Tab.Tools.CallAsync("Page.enable");
        await Tab.Tools.CallAsync("Page.addScriptToEvaluateOnNewDocument", new { source });
        foreach (var (view, place) in ((string, string)[])
        [
            ("", ".node h3"), ("", ".pod"), ("pods", "td a"), ("pods/default/talker", ".tags"), ("pods/default/talker", ".bidder"),
            ("workloads/Deployment/default/web", "h1"), ("nodes/node-2", ".tags"), ("services/default/talker", ".endpoints"),
        ])
        {
            await OpenAsync($"#/{view}");
            await Tab.SeeAsync(place, Markup);
            Assert.Equal(0, (int?)await Tab.EvaluateAsync("document.querySelectorAll('main img').length"));
        }
    }

    [Fact]
    public async Task A_foreign_page_can_neither_read_nor_act()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var site = builder.Build();
        site.Run(context => Results.Content("<h1>Foreign</h1>", "text/html").ExecuteAsync(context));
        await site.StartAsync();
        await using var foreign = await Cluster.Browser.OpenTabAsync();
        await foreign.GoAsync(site.Urls.Single());
        await foreign.SeeAsync("h1", "Foreign");

        // The browser is logged in at the first, and the second admits every local request.
        foreach (var dashboard in (string[])[Cluster.Url, Cluster.Host.Dashboard])
        {
            var achieved = await foreign.EvaluateAsync($"({ForeignScript})({Quote(dashboard)}, {Quote(Exec)})");
            Assert.Equal("[]", achieved?.ToJsonString());
        }
        // A page cannot tell whether its frame was blocked, but the browser can.
        var frames = (await foreign.Tools.CallAsync("Page.getFrameTree"))!["frameTree"]!["childFrames"]!.AsArray();
        Assert.Equal(4, frames.Count);
        Assert.All(frames, child => Assert.StartsWith("chrome-error:", (string?)child!["frame"]!["url"]));

        await Tab.Tools.CallAsync("Page.bringToFront");
        foreach (var dashboard in (string[])[Cluster.Url, Cluster.Host.Dashboard])
        {
            await OpenAsync($"{dashboard}#/nodes/node-2");
            await Tab.SeeAsync(".heading .badge", "Ready");
        }
    }

    /// <summary>Tries to read the cluster and to cordon node-2. Returns the names of the attempts that it could see succeed.</summary>
    const string ForeignScript = """
        async (base, exec) => {
          const cordon = `${base}api/nodes/node-2/cordon`;
          const headers = { 'Gossip-Session': 'none', 'Content-Type': 'application/json' };
          const add = (tag, fields) => document.body.appendChild(Object.assign(document.createElement(tag), fields));
          const loads = element => new Promise((resolve, reject) => Object.assign(element, { onload: resolve, onerror: reject }));
          const attempts = {
            read: () => fetch(`${base}api/nodes/node-2`).then(() => true),
            readWithHeader: () => fetch(`${base}api/nodes/node-2`, { headers }).then(() => true),
            post: () => fetch(cordon, { method: 'POST', headers, body: '{}' }).then(() => true),
            blindPost: () => fetch(cordon, { method: 'POST', mode: 'no-cors', headers, body: '{}' }).then(() => false),
            script: () => loads(add('script', { src: `${base}api/nodes/node-2` })),
            async form() {
              const target = add('iframe', { name: base });
              const sent = loads(target);
              add('form', { method: 'POST', action: cordon, enctype: 'text/plain', target: base }).submit();
              await sent;
            },
            frame: () => loads(add('iframe', { src: base })).then(() => false),
            socket: () => new Promise((onopen, onerror) => Object.assign(
              new WebSocket(`${base}api/${exec}`, ['v5.channel.k8s.io', 'gossip.session.none']), { onopen, onerror })),
          };
          const achieved = [];
          for (const [name, attempt] of Object.entries(attempts)) if (await attempt().catch(() => false)) achieved.push(name);
          return achieved;
        }
        """;

    [Fact]
    public async Task A_login_that_did_not_reach_the_server_is_sent_again()
    {
        var ui = await Cluster.StartUiAsync("admin");
        await Tab.Tools.CallAsync("Network.setBlockedURLs", new { urls = (string[])["*/api/login"] });
        await OpenAsync(await ui.NewLinkAsync());
        await Tab.SeeAsync(".gate", "Cannot reach the cluster");

        await Tab.Tools.CallAsync("Network.setBlockedURLs", new { urls = (string[])[] });

        await Tab.SeeAsync("[data-node=node-1]");
    }

    [Fact]
    public async Task A_user_is_not_told_that_what_the_role_hides_is_healthy()
    {
        await OpenAsync(await (await Cluster.StartUiAsync("deployer")).NewLinkAsync());
        await Tab.SeeAsync(".empty", "Your role shows no nodes and no pods.");
        Assert.DoesNotContain("No problems", await Tab.TextAsync("main"));
        Assert.DoesNotContain("No pods yet", await Tab.TextAsync("main"));

        await Tab.EvaluateAsync("location.hash = '/workloads/Deployment/default/web'");
        await Tab.SeeAsync(".empty", "No pods that your role can see.");
    }

    [Fact]
    public async Task A_user_with_the_view_role_sees_no_Secret_and_can_change_nothing()
    {
        var ann = await Cluster.StartUiAsync("ann");
        await OpenAsync(ann.Link.GetLeftPart(UriPartial.Path));
        await Tab.SeeAsync(".gate", "not logged in");
        await OpenAsync(await ann.NewLinkAsync());
        await Tab.SeeAsync("[data-node=node-2] [data-pod='default/talker']");
        Assert.Equal("#/", (string?)await Tab.EvaluateAsync("location.hash"));
        await Tab.EvaluateAsync("location.hash = '/?ns=kube-public'");
        await Tab.SeeAsync(".problems", "No problems in kube-public that your role can see");

        foreach (var (view, text) in ((string, string)[])[("workloads/Deployment/default/web", "Rollout"), ("pods/default/talker", "Logs")])
        {
            await Tab.EvaluateAsync($"location.hash = '/{view}'");
            await Tab.SeeAsync("main", text);
            Assert.Equal(0, (int?)await Tab.EvaluateAsync("document.querySelectorAll('main button, [href$=terminal]').length"));
            var sent = (string)(await Tab.EvaluateAsync(WithApi($"api.get('{view}').then(JSON.stringify)")))!;
            Assert.DoesNotContain("correct-horse", sent);
            Assert.DoesNotContain(Convert.ToBase64String("correct-horse"u8), sent);
        }

        foreach (var action in (string[])["workloads/Deployment/default/web/scale", "pods/default/talker/evict", "nodes/node-2/cordon"])
            Assert.Equal(403, await StatusAsync($"api.post('{action}', {{ replicas: 0 }})"));
        foreach (var path in (string[])["secrets/default/password", "workloads/Secret/default/password", "../api/v1/secrets"])
            Assert.Contains(await StatusAsync($"api.request('{path}')"), (int?[])[400, 403, 404]);
        var terminal = await Tab.EvaluateAsync("import('./pod/exec.js').then(({ exec }) => exec('default/talker', 'main', ['env']).ended)");
        Assert.Contains("Cannot open the terminal", (string?)terminal!["message"]);

        async Task<int?> StatusAsync(string call) =>
            (int?)await Tab.EvaluateAsync(WithApi($"{call}.then(response => response.status, error => error.status)"));

        static string WithApi(string call) => $"import('./cluster/api.js').then(api => {call})";
    }
}
