using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tests.Tables;
using Gossip.Core.View;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.Network;

public class NetworkPlannerTests
{
    readonly TestCluster cluster = new();
    readonly NetworkPlanner planner = new();

    /// <summary>Three pods, one a node; what <c>hello</c> sends to whom.</summary>
    NetworkPlan Plan(params (string Path, string Json)[] more)
    {
        cluster.Create("hello", 3);
        for (var i = 0; i < 3; i++) cluster.Admit(cluster.Wanted[i], $"n{i}");
        cluster.Create(
            new ObjectName("Service", "default", "hello"),
            [
                Field("spec.selector", """{"app":"hello"}"""), Field("spec.clusterIP", "\"10.96.5.5\""),
                .. more.Select(field => Field(field.Path, field.Json)),
            ]);
        return planner.Plan(cluster.View);
    }

    static string Backends(Balancer balancer) => string.Join(' ', balancer.To.Select(one => $"{one.Address}:{one.Port}"));

    [Fact]
    public void A_headless_service_without_ports_resolves_by_its_name_and_its_aliases()
    {
        cluster.Create(new ObjectName("Service", "default", "taken"), Field("spec.clusterIP", "\"10.96.5.6\""));
        cluster.Create("hello", 1);
        cluster.Admit(cluster.Wanted[0], "n0");
        cluster.Create(
            new ObjectName("Service", "default", "hello"), Field("spec.selector", """{"app":"hello"}"""),
            Field("spec.clusterIP", "\"None\""), Field("metadata.annotations", """{"gossip.dev/dns-aliases":"My_db, db.local,taken"}"""));
        var names = new NameTable(planner.Plan(cluster.View).Names);
        string? Find(string name) => names.Find($"{name}.svc.cluster.local")?.Addresses.Single().ToString();
        Assert.All(["hello.default", "my_DB.default", "db.local.default"], name => Assert.Equal("127.0.0.1", Find(name)));
        Assert.Equal("10.96.5.6", Find("taken.default"));
        Assert.Null(Find("my_db.other"));
    }

    [Fact]
    public void Who_is_suspected_gets_nothing_while_others_are_ready_and_who_is_dead_never()
    {
        const string Ports = """[{"port":80,"targetPort":8080}]""";
        Assert.Equal("127.0.0.1:8080 127.0.0.2:8080 127.0.0.3:8080", Backends(Assert.Single(Plan(("spec.ports", Ports)).Balancers)));
        cluster.Member("n1", MemberState.Suspect);
        Assert.Equal("127.0.0.1:8080 127.0.0.3:8080", Backends(Assert.Single(planner.Plan(cluster.View).Balancers)));
        cluster.Member("n0", MemberState.Dead);
        cluster.Member("n2", MemberState.Dead);
        Assert.Equal("127.0.0.2:8080", Backends(Assert.Single(planner.Plan(cluster.View).Balancers)));
        cluster.Member("n1", MemberState.Dead);
        Assert.Equal("", Backends(Assert.Single(planner.Plan(cluster.View).Balancers)));
    }

    [Fact]
    public void A_local_policy_keeps_calls_from_outside_on_the_node_that_they_reach()
    {
        var plan = Plan(
            ("spec.type", "\"NodePort\""), ("spec.ports", """[{"port":80,"nodePort":30080}]"""),
            ("spec.externalTrafficPolicy", "\"Local\""));
        Assert.Equal(2, plan.Balancers.Length);
        Assert.Equal([new Frontend(new Ipv4(0x0A600505), 80)], plan.Balancers[0].At);
        Assert.Equal(3, plan.Balancers[0].To.Length);
        Assert.Equal([new Frontend(null, 30080)], plan.Balancers[1].At);
        Assert.Equal("127.0.0.1:80", Backends(plan.Balancers[1]));
        Assert.True(plan.Balancers[1].ShowsCaller);
    }

    [Fact]
    public void A_pod_of_a_stateful_set_has_its_own_name_below_that_of_its_service()
    {
        cluster.Create(new ObjectName("StatefulSet", "default", "db"), [.. Fields(1), Field("spec.serviceName", "\"peers\"")]);
        cluster.Admit(cluster.Wanted[0], "n0");
        foreach (var name in (string[])["peers", "reads"])
            cluster.Create(
                new ObjectName("Service", "default", name),
                Field("spec.selector", """{"app":"hello"}"""), Field("spec.clusterIP", "\"None\""),
                Field("spec.ports", """[{"port":1}]"""));
        Assert.Equal(["db-0", "127-0-0-1"], planner.Plan(cluster.View).Names.Select(name => name.Hosts[0].Host));
    }

    [Fact]
    public void Without_a_selector_a_service_leads_to_what_is_written_for_it()
    {
        void Put(string kind, string name, params (string Path, string Json)[] fields) =>
            cluster.Create(new ObjectName(kind, "default", name), [.. fields.Select(field => Field(field.Path, field.Json))]);
        Put("Service", "db", ("spec.clusterIP", "\"10.96.5.6\""), ("spec.ports", """[{"port":5432}]"""));
        Assert.Empty(Assert.Single(planner.Plan(cluster.View).Balancers).To);
        Put("EndpointSlice", "db-1", ("metadata.labels", """{"kubernetes.io/service-name":"db"}"""), ("ports", """[{"port":15432}]"""),
            ("endpoints", """
                [{"addresses":["192.0.2.9"],"hostname":"old"},{"addresses":["192.0.2.8"],"conditions":{"ready":false}},
                 {"addresses":["127.0.0.1"]}]
                """));
        Put("Endpoints", "db", ("subsets", """[{"addresses":[{"ip":"192.0.2.7"}],"ports":[{"port":25432}]}]"""));
        var plan = planner.Plan(cluster.View);
        Assert.Equal("192.0.2.7:25432 192.0.2.9:15432", Backends(Assert.Single(plan.Balancers)));
        Assert.Equal(["192-0-2-7", "old"], Assert.Single(plan.Names).Hosts.Select(host => host.Host));

        // One that selects pods goes by these alone.
        Put("Endpoints", "hello", ("subsets", """[{"addresses":[{"ip":"192.0.2.7"}],"ports":[{"port":80}]}]"""));
        Assert.Equal(["", "192.0.2.7:25432 192.0.2.9:15432"], Plan(("spec.ports", """[{"port":80,"targetPort":"none"}]""")).Balancers
            .Select(Backends).Order());
    }

    [Fact]
    public void Ways_to_pods_stay_while_a_nodes_process_is_away_and_are_encrypted_where_both_machines_do_so()
    {
        string[] keys = ["", "mine", "theirs"];
        MemberState[] states = [MemberState.Alive, MemberState.Away, MemberState.Dead];
        ClusterView View(string own, string other, MemberState state) => cluster.View with
        {
            Self = NodeId.Of("n0"),
            Nodes = [Node("n0", 0xC000_0201, own, MemberState.Alive), Node("n1", 0xC000_0202, other, state)],
        };
        foreach (var (name, range) in (ReadOnlySpan<(string, string)>)[("n0", "100.64.2.0/23"), ("n1", "100.64.4.0/23")])
            cluster.Create(RangeBook.NameOf(name), Field(PodRangeKind.RangeField, $"\"{range}\""));
        var found = from own in keys from other in keys from state in states
                    select (own, other, state, planner.Plan(View(own, other, state)));
        Assert.All(found, one =>
        {
            var (own, other, state, plan) = one;
            Assert.Equal(Ipv4.TryParse("100.64.2.0"), plan.Home);
            var route = new PodRoute(Ipv4Range.TryParse("100.64.4.0/23")!.Value, new Ipv4(0xC000_0202), own.Length > 0 ? other : "");
            Assert.Equal(state == MemberState.Dead ? [] : [route], plan.Routes);
        });
    }

    static NodeView Node(string name, uint address, string key, MemberState state) => new(
        new Member(
            new NodeCard(name, NodeAddress.V4(address, 7373), Labels.Empty, [], Resources.Zero, [], "") { TunnelKey = key }, default, state,
            default, Capacity.Unknown),
        Labels.Empty, [], false, null, 1);

    [Fact]
    public void The_same_tables_give_an_equal_plan()
    {
        var plan = Plan(("spec.ports", """[{"port":80,"name":"http"}]"""));
        cluster.Pass(TimeSpan.FromMinutes(1));
        cluster.Create("other", 1);
        var again = new NetworkPlanner().Plan(cluster.View);
        Assert.Equal(plan, again);
        Assert.Equal("127-0-0-1", plan.Names[0].Hosts[0].Host);
        Assert.Contains(plan.Gossip, at => at.Address is null); // this node's own, on all addresses of its machine
    }

    [Theory, InlineData(81, true), InlineData(80, false), InlineData(22, false), InlineData(30001, false)]
    public void A_load_balancer_has_its_port_at_the_nodes_unless_that_is_taken(ushort port, bool has)
    {
        const string Type = "\"LoadBalancer\"";
        cluster.Create(new ObjectName("Service", "default", "a"), Field("spec.type", Type), Field("spec.ports", """[{"port":80}]"""));
        var plan = Plan(("spec.type", Type), ("spec.ports", $$"""[{"port":{{port}}}]"""));
        Assert.Equal(has, plan.Balancers.Any(one => !one.To.IsEmpty && one.At.Contains(new Frontend(null, port))));
    }
}
