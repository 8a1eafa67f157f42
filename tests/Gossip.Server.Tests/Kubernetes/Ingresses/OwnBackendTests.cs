using System.Net;
using Gossip.Core.Network;
using Gossip.Ingress.Routing;
using Gossip.Ingress.Status;

namespace Gossip.Kubernetes.Tests.Ingresses;

public sealed class OwnBackendTests
{
    const string Policies = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies";

    static Task<string> IsolateAsync(IngressRig rig, bool admitsIngress) => rig.CreateAsync(Policies, $$$"""
        {"metadata":{"name":"closed","annotations":{"gossip.dev/admits-ingress":"{{{(admitsIngress ? "true" : "false")}}}"}},
         "spec":{"podSelector":{} } }
        """);

    static async Task<SiteStatus[]> CheckAsync(IngressRig rig)
    {
        var view = rig.Served.Cluster.View();
        var serving = view.Nodes.Select(node => node with
        {
            Member = node.Member with
            {
                Card = node.Member.Card with { Labels = Labels.Of((LoadBalancers.IngressLabel, "true")) },
            },
        });
        return await new SiteCheck(view with { Nodes = [.. serving] }, DateTimeOffset.UtcNow).RunAsync("", default);
    }

    [Theory]
    [InlineData(true, "200", "")]
    [InlineData(false, "503", "NetworkPolicies do not admit")]
    public async Task An_isolated_backend_is_reached_only_if_its_policy_asks_for_that(bool admitsIngress, string status, string problem)
    {
        await using var rig = await IngressRig.StartAsync();
        await rig.ServeAsync("web");
        await IsolateAsync(rig, admitsIngress);
        await rig.RouteAsync("/", "web");

        Assert.Equal(status, await rig.StatusAsync("/"));
        var site = Assert.Single(await CheckAsync(rig));
        Assert.Equal(("http://shop.test/", problem.Length == 0), (site.Url, site.Problem.Length == 0));
        Assert.Contains(problem, site.Problem);
    }

    [Fact]
    public async Task Only_the_backends_port_opens_and_only_to_its_own_namespace()
    {
        await using var rig = await IngressRig.StartAsync();
        await rig.DeployAsync("web", 8000);
        await IsolateAsync(rig, admitsIngress: true);
        await rig.RouteAsync("/", "web");
        var view = rig.Served.Cluster.View();
        var guard = new TargetGuard(view, PolicyIndex.Of(view), new NetworkPlanner());

        Assert.Null(guard.Objection(IPEndPoint.Parse("127.1.0.1:8000"), "default"));
        Assert.NotNull(guard.Objection(IPEndPoint.Parse("127.1.0.1:8001"), "default"));
        Assert.NotNull(guard.Objection(IPEndPoint.Parse("127.1.0.1:8000"), "other"));
    }

    [Fact]
    public async Task The_check_names_a_missing_service_a_closed_port_and_an_older_route()
    {
        await using var rig = await IngressRig.StartAsync();
        await rig.ServeAsync("web");
        rig.Close(1);
        await rig.RouteAsync("/", "web");
        await rig.RouteAsync("/", "web");
        await rig.RouteAsync("/api", "api");

        Assert.Collection(
            await CheckAsync(rig),
            site => Assert.Equal((SiteState.Failed, true), (site.State, site.Problem.Contains("accepts no connection"))),
            site => Assert.Contains("the older Ingress default/route-1", site.Problem),
            site => Assert.Contains("default/api:80 does not exist", site.Problem));
        var withoutNodes = await new SiteCheck(rig.Served.Cluster.View(), DateTimeOffset.UtcNow).RunAsync("default", default);
        Assert.All(withoutNodes, site => Assert.Contains("no node serves Ingresses", site.Problem));
    }

    [Theory]
    [InlineData("/api/a%2Fb?q=1", "GET /a%2Fb?q=1 ")]
    [InlineData("/api", "GET / ")]
    [InlineData("/%61pi/x", "GET /x ")]
    [InlineData("/api../x", "400 Bad Request")]
    public async Task A_stripped_prefix_does_not_reach_the_pod(string target, string expected)
    {
        await using var rig = await IngressRig.StartAsync();
        await rig.ServeAsync("web");
        await rig.RouteAsync("/api", "web", "gossip.dev/text-prefix=true", "gossip.dev/strip-prefix=/api");

        var response = await rig.SendAsync(target);

        Assert.Contains(expected, response);
        Assert.Equal(expected.StartsWith("GET"), response.Contains("X-Forwarded-Prefix: /api\n"));
    }

    [Fact]
    public async Task A_text_prefix_matches_as_Traefiks_does()
    {
        await using var rig = await IngressRig.StartAsync();
        await rig.ServeAsync("web");
        await rig.RouteAsync("/ws", "web", "gossip.dev/text-prefix=true");
        await rig.RouteAsync("/hook/", "web", "gossip.dev/text-prefix=true");

        foreach (var (path, status) in new[] { ("/ws2", "200"), ("/WS", "404"), ("/hook/a", "200"), ("/hook", "404") })
            Assert.Equal((path, status), (path, await rig.StatusAsync(path)));
    }

    [Theory]
    [InlineData("true", false, "200")]
    [InlineData("true", true, "308")]
    [InlineData("false", false, "308")]
    public async Task Optional_TLS_redirects_once_there_is_a_certificate(string isOptional, bool hasSecret, string status)
    {
        await using var rig = await IngressRig.StartAsync();
        await rig.ServeAsync("web");
        if (hasSecret) await rig.CreateAsync("/api/v1/namespaces/default/secrets", """{"metadata":{"name":"shop"}}""");
        await rig.CreateAsync(IngressRig.Ingresses, $$$"""
            {"metadata":{"name":"shop","annotations":{"gossip.dev/optional-tls":"{{{isOptional}}}","kubernetes.io/tls-acme":"true"}},
             "spec":{"tls":[{"hosts":["shop.test"],"secretName":"shop"}],"rules":[{"host":"shop.test","http":{"paths":[
              {"path":"/","pathType":"Prefix","backend":{"service":{"name":"web","port":{"number":80} } } }]} }]} }
            """);

        Assert.Equal(status, await rig.StatusAsync("/"));
    }
}
