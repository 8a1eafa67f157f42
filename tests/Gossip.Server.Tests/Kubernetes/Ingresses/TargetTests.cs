using System.Net;
using Gossip.Core.Kinds;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Ingress.Routing;

namespace Gossip.Kubernetes.Tests.Ingresses;

/// <summary>What a user gets who aims Services and Ingresses at what belongs to others. The node is at 127.0.0.1:7000.</summary>
public sealed class TargetTests : IAsyncLifetime
{
    const string Policies = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies";

    IngressRig rig = null!;

    public async ValueTask InitializeAsync() => rig = await IngressRig.StartAsync();

    public ValueTask DisposeAsync() => rig.DisposeAsync();

    Task<string> IsolateAsync(string app, string rules) => rig.CreateAsync(Policies, $$$"""
        {"metadata":{"name":"{{{app}}}"},"spec":{"podSelector":{"matchLabels":{"app":"{{{app}}}"}},"ingress":[{{{rules}}}]}}
        """);

    [Theory]
    [InlineData("", "503")]
    [InlineData("""{"from":[{"podSelector":{}}]}""", "503")]
    [InlineData("""{"from":[{"ipBlock":{"cidr":"203.0.113.0/24"}}]}""", "503")]
    [InlineData("""{"ports":[{"port":1},{"protocol":"UDP"}]}""", "503")]
    [InlineData("{}", "200")]
    [InlineData("""{"from":[{"ipBlock":{"cidr":"127.0.0.1/32"}}]}""", "200")]
    [InlineData("""{"from":[{"namespaceSelector":{}}]}""", "200")]
    [InlineData("""{"from":[{"namespaceSelector":{"matchLabels":{"app.kubernetes.io/name":"ingress-nginx"}}}]}""", "200")]
    public async Task A_pod_gets_requests_only_if_its_policies_admit_the_Ingress(string rules, string status)
    {
        await rig.ServeAsync("web");
        await rig.RouteAsync("/", "web");
        await IsolateAsync("web", rules);

        Assert.Equal(status, await rig.StatusAsync("/"));
    }

    [Fact]
    public async Task A_closed_pod_is_not_called_as_an_auth_url()
    {
        var calls = 0;
        await rig.ServeAsync("ledger", (_, stream) => IngressRig.RespondAsync(stream, "200 OK", body: $"{++calls}"));
        await rig.RouteAsync("/", "ledger", "auth-url=http://ledger.default.svc/");
        await IsolateAsync("ledger", "");

        Assert.Equal(("500", 0), (await rig.StatusAsync("/"), calls));
    }

    [SystemTest] // tries to bind an address beyond loopback
    [Theory]
    [InlineData(7000, false)]
    [InlineData(3000, true)]
    public void A_nodes_API_or_gossip_port_is_no_backend(int port, bool isAllowed)
    {
        var guard = new TargetGuard(rig.Served.Cluster.View(), null, new NetworkPlanner());

        Assert.Equal(isAllowed, guard.Objection(new IPEndPoint(IPAddress.Loopback, port)) is null);
        Assert.NotNull(guard.Objection(IPEndPoint.Parse("10.96.0.1:443")));
        Assert.Null(guard.Objection(new IPEndPoint(IPAddress.Parse("203.0.113.5"), port)));
    }

    [Fact]
    public async Task A_nodes_ports_are_no_backend_at_its_address_in_the_pod_network_either()
    {
        var range = new ObjectField(PodRangeKind.RangeField, "\"10.244.6.0/23\""u8.ToArray());
        await rig.Served.Cluster.AskAsync(new CreateObject(RangeBook.NameOf("n1"), "v1", [range]), default);

        var guard = new TargetGuard(rig.Served.Cluster.View(), null, new NetworkPlanner());

        Assert.NotNull(guard.Objection(IPEndPoint.Parse("10.244.6.0:7000")));
        Assert.Null(guard.Objection(IPEndPoint.Parse("10.244.6.0:3000")));
    }

    [Fact]
    public async Task A_certificate_for_another_namespaces_host_is_ignored()
    {
        await rig.RouteAsync("/", "web");
        await rig.CreateAsync("/api/v1/namespaces", """{"metadata":{"name":"other"}}""");
        await rig.CreateAsync("/apis/networking.k8s.io/v1/namespaces/other/ingresses", """
            {"metadata":{"name":"tls"},"spec":{"tls":[{"hosts":["shop.test"],"secretName":"mine"}],"rules":[{"host":"other.test"}]}}
            """);

        ObjectName? found = SiteTable.Of(rig.Served.Cluster.View()).SecretOf("shop.test");

        Assert.Null(found);
    }
}
