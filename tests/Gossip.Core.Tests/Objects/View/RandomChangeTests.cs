using Gossip.Core.Explain;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tests.Tables;
using Gossip.Core.View;

namespace Gossip.Core.Tests.View;

/// <summary>Whatever follows the changes of a cluster must equal what is computed from its last state alone.</summary>
public sealed class RandomChangeTests
{
    readonly TestCluster cluster = new();
    readonly Random random = new(3);
    int addresses;

    [Fact]
    public void Network_plans_and_policies()
    {
        NetworkPlanner following = new(), jumping = new();
        List<ClusterView> views = [];
        var isolating = 0;
        for (var step = 0; step < 600; step++)
        {
            Change();
            views.Add(cluster.View);
            if (random.Next(4) == 0) continue;
            var plan = following.Plan(views[^1]);
            Assert.Equal(new NetworkPlanner().Plan(Unshared(views[^1])), plan);
            var older = views[random.Next(views.Count)];
            Assert.Equal(new NetworkPlanner().Plan(Unshared(older)), jumping.Plan(older));
            if (!plan.Isolated.IsEmpty) isolating++;
        }
        Assert.InRange(isolating, 50, 600);
    }

    [Fact]
    public void Endpoints_and_the_plan_from_the_networks_own_view()
    {
        var planner = new NetworkPlanner();
        for (var step = 0; step < 600; step++)
        {
            Change();
            if (random.Next(3) == 0) continue;
            var whole = Unshared(cluster.View);
            whole = whole with { EndpointIndex = new EndpointViews(cluster.Members).Build(whole.ObjectIndex, whole.PodIndex, 0) };
            Assert.Equal(new NetworkPlanner().Plan(whole), planner.Plan(cluster.Views.Build(cluster.Now, ViewScope.NetworkPods)));
        }
    }

    [Fact]
    public void A_policy_stops_admitting_the_pods_of_an_absent_node_that_turns_out_to_have_shut_down()
    {
        var view = ViewWithTwoPeers();
        var planner = new NetworkPlanner();
        var admitting = planner.Plan(Away("")).Isolated;
        var down = Away(Capacity.ShuttingDown);
        Assert.NotEqual(admitting[0], planner.Plan(down).Isolated[0]);
        Assert.Equal(new NetworkPlanner().Plan(down), planner.Plan(down));

        ClusterView Away(string unready)
        {
            var member = view.Nodes[1].Member;
            member = member with
            {
                Card = member.Card with { Address = NodeAddress.V4(0xC0000201, 7373) },
                State = MemberState.Away,
                Capacity = member.Capacity with { Unready = unready },
            };
            return view with { Nodes = view.Nodes.SetItem(1, view.Nodes[1] with { Member = member }) };
        }
    }

    [Fact]
    public void Policies_follow_a_pods_address_labels_and_end_but_not_its_readiness()
    {
        var view = ViewWithTwoPeers();
        var pod = view.Pods[0];
        var run = pod.Admissions[0];
        Assert.False(Matters(With(run.Status with { Ready = false })));
        Assert.True(Matters(With(run.Status with { Ip = "100.64.0.99" })));
        Assert.True(Matters(With(run.Status with { Phase = PodPhase.Failed })));
        Assert.True(Matters(pod with { InitialLabels = Labels.Of(("app", "other")) }));

        PodView With(AdmissionStatus status) => pod with { Admissions = [run.With(status)] };
        bool Matters(PodView next) => PolicyPlanner.HavePodsChanged(view, view with { PodIndex = view.PodIndex.With([pod], [next]) });
    }

    [Fact]
    public void Budgets()
    {
        for (var step = 0; step < 1500; step++)
        {
            Change();
            foreach (var slot in cluster.Slots.Slots)
                Assert.Equal(cluster.Budgets.All.Where(one => one.Selects(slot.Workload.Namespace, slot.Labels)), BudgetBook.Of(slot));
            foreach (var budget in cluster.Budgets.All)
            {
                var pods = Array.FindAll(cluster.Wanted, slot => budget.Selects(slot.Workload.Namespace, slot.Labels));
                Assert.Equal(pods.Length, budget.Expected);
                Assert.Equal(pods.Count(slot => PodJudge.First(slot, cluster.Members) is { Status.Ready: true }), budget.Healthy);
            }
        }
    }

    [Fact]
    public void Diagnoses_from_only_the_pods_that_can_be_in_the_way()
    {
        for (var step = 0; step < 400; step++)
        {
            Change();
            var diagnoses = new Diagnoses(cluster.View);
            var whole = new Board(Unshared(cluster.View));
            foreach (var pod in cluster.View.Pods.Where(pod => pod.Standing is null))
                Assert.Equal(Diagnoses.Of(whole.Find(pod.Id)!, whole).Line, diagnoses.Of(pod)!.Line);
        }
    }

    ClusterView ViewWithTwoPeers()
    {
        cluster.Create("hello", 2);
        foreach (var slot in cluster.Wanted)
            cluster.Admit(slot, $"n{addresses++}", status: status => status with { Ip = $"100.64.0.{addresses}" });
        Write("NetworkPolicy", "default", "spec.podSelector={}", "spec.ingress=[{'from':[{'podSelector':{}}]}]");
        return cluster.View;
    }

    static ClusterView Unshared(ClusterView view) => view with { Objects = view.Objects, Pods = view.Pods };

    string One(params string[] choices) => choices[random.Next(choices.Length)];

    string AnyLabels() => $"{{'app':'{One("x", "y")}'{One("", ",'tier':'x'")}}}";

    string AnySelector() => One(
        "{}", $"{{'matchLabels':{AnyLabels()}}}",
        $"{{'matchExpressions':[{{'key':'app','operator':'{One("In", "NotIn")}','values':[{One("'x'", "'x','y'")}]}}]}}");

    void Change()
    {
        var @namespace = One("a", "b");
        switch (random.Next(10))
        {
            case 0:
                Write("Namespace", "", $"metadata.labels={AnyLabels()}");
                break;
            case 1:
                Write("NetworkPolicy", @namespace, $"spec.podSelector={AnySelector()}",
                    $"spec.ingress=[{{'from':[{{'{One("podSelector", "namespaceSelector")}':{AnySelector()}}}]}}]");
                break;
            case 2:
                Write("Service", @namespace, $"spec.selector={One("{}", AnyLabels())}", $"spec.ports=[{{'port':{One("80", "81")}}}]",
                    $"spec.type='{One("ClusterIP", "LoadBalancer")}'", $"spec.externalIPs=[{One("", "'192.0.2.9'", "'100.64.2.9'")}]");
                break;
            case 3:
                Write("EndpointSlice", @namespace, $"metadata.labels={{'{GivenEndpoints.OfService}':'{One("a", "b")}'}}",
                    "ports=[{'port':80}]", $"endpoints=[{{'addresses':['192.0.2.{random.Next(1, 5)}']}}]");
                break;
            case 4:
                Write("PodDisruptionBudget", @namespace, "spec.minAvailable=1", $"spec.selector={AnySelector()}");
                break;
            case 5:
                var term = $"{{'topologyKey':'zone','labelSelector':{AnySelector()},'namespaceSelector':{AnySelector()}}}";
                var rule = One("", $"'affinity':{{'podAntiAffinity':{{'requiredDuringSchedulingIgnoredDuringExecution':[{term}]}}}},");
                var container = $"{{'name':'c','ports':[{One("", "{'containerPort':80,'hostPort':80}")}]}}";
                var spec = $"{{{rule}'runtimeClassName':'process','containers':[{container}]}}";
                Write("ReplicaSet", @namespace, "spec.replicas=3",
                    $"spec.template={{'metadata':{{'labels':{AnyLabels()}}},'spec':{spec}}}");
                break;
            case 6:
                cluster.Member(One("n1", "n2"), random.Next(3) == 0 ? MemberState.Dead : MemberState.Alive, Labels.Of(("zone", "z")));
                break;
            case 7:
                Write(PodRangeKind.Kind, "", $"{PodRangeKind.RangeField}='100.64.{One("2", "4")}.0/23'");
                break;
            default:
                MovePods();
                break;
        }
    }

    void MovePods()
    {
        foreach (var run in cluster.Slots.Slots.Where(slot => !slot.IsDesired).SelectMany(slot => slot.Admissions).ToArray())
            if (cluster.Tables.Find(run.Uid) is not null) cluster.Withdraw(run.Uid);
        if (cluster.Wanted.FirstOrDefault(slot => slot.Admissions.IsEmpty) is { } open)
            cluster.Admit(open, One("n0", "n1", "n2"), status: status => status with { Ip = $"100.64.0.{++addresses % 250 + 1}" });
    }

    /// <summary>Creates, replaces or deletes one of two objects.</summary>
    void Write(string kind, string @namespace, params string[] fields)
    {
        var name = new ObjectName(kind, @namespace, One("a", "b"));
        var cells = fields.Select(text => text.Replace('\'', '"').Split('=', 2)).Select(pair => TestCluster.Field(pair[0], pair[1]));
        cluster.Do(
            cluster.Slots.Objects.Find(name) is null ? new CreateObject(name, "v1", [.. cells])
            : random.Next(2) == 0 && kind != "Namespace" ? new DeleteObject(name, null)
            : new ReplaceObject(name, 0, [.. cells]));
    }
}
