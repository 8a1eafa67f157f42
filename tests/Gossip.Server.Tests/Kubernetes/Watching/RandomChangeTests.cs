using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Quotas;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Bounds;
using Gossip.Kubernetes.Dashboard.Streaming;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Tests.Fakes;
using Gossip.Kubernetes.Watching;

namespace Gossip.Kubernetes.Tests.Watching;

/// <summary>What the API reads from indexes and sums must equal what it would find by reading everything.</summary>
public sealed class RandomChangeTests
{
    static readonly string[] Selectors =
    [
        "", "app=x", "app in (x,y),tier", "app=y,tier=x", "app!=x", "job-name=a", "kubernetes.io/metadata.name=a",
        "kubernetes.io/service-name=a",
    ];

    readonly ChangingViews views = new();

    [Fact]
    public void Lists_with_label_selectors()
    {
        string[] stored = ["Secret", "ConfigMap", "Service", "Ingress", "Namespace", "ServiceAccount", "Job", "Deployment", "ReplicaSet"];
        views.Run(100, Change, cluster =>
        {
            foreach (var kind in stored.Append("Pod").Append("EndpointSlice").Select(name => ServedKinds.Of(name)!))
            {
                var snapshot = new KindHistory(kind).Advance(cluster);
                var all = kind.List(cluster).DistinctBy(entry => entry.Name).Select(one => snapshot.History.Show(one, snapshot)).ToArray();
                foreach (var choice in Selectors.SelectMany(selector => new[] { Choose("", selector), Choose("a", selector) }))
                    Assert.Equal(all.Where(choice.Sees).Select(one => one.Name), snapshot.Choose(choice).Select(one => one.Name));
            }
        });

        void Change()
        {
            var kind = views.One(stored);
            string[] spec = kind is "Job" or "Deployment" or "ReplicaSet"
                ? [$"spec.template={{'metadata':{{'labels':{AnyLabels()}}},'spec':{AnySpec()}}}"]
                : [];
            if (views.One(true, false, false, false)) views.WritePod(AnyName(), AnyLabels(), AnySpec());
            else views.Write(kind, kind == "Namespace" ? "" : AnyName(), AnyName(), [$"metadata.labels={AnyLabels()}", .. spec]);
        }
    }

    [Fact]
    public void A_selector_reads_only_the_items_with_its_rarest_label()
    {
        for (var i = 0; i < 300; i++) views.Write("Secret", "a", $"s{i}", $"metadata.labels={{'owner':'helm','name':'s{i}'}}");
        var objects = views.Last.ObjectIndex;
        var lookup = new LabelLookup<ObjectView>(one => one.Name, ShownObject.LabelsOf, ObjectIndex.ByName);
        var selector = Choose("a", $"owner=helm,name={objects.All.First().Name.Name}").Labels;
        Assert.Same(objects.All.First(), Assert.Single(lookup.Candidates(objects.Get, "Secret", "a", selector)!));
    }

    [Fact]
    public void Quotas_and_their_watchers()
    {
        Quota[] quotas =
            [new("all", [], []), new("short", [], [new("Terminating", "", [])]), new("high", [], [new("PriorityClass", "In", ["high"])])];
        views.Run(400, Change, cluster =>
        {
            var usage = cluster.UsageOf("a");
            foreach (var quota in quotas)
            {
                var expected = new ResourceList();
                foreach (var one in cluster.View.ObjectIndex.InNamespace("a").Where(one => !one.NameConflict && quota.Scopes.IsEmpty))
                    expected.Add(usage.Of(one.Name.Kind, ServedKinds.Of(one.Name.Kind)!.Resource, NamespaceUsage.Fields(one)));
                foreach (var pod in cluster.View.PodIndex.InNamespace("a").Where(pod => !pod.HasEnded && quota.Selects(pod.Template)))
                    expected.Add(Usage.Of(pod.Template));
                Assert.Equal(expected.Where(one => one.Value != 0), usage.Of(quota).Where(one => one.Value != 0));
            }
        });
        var history = new KindHistory(ResourceQuotaKind.Instance);
        foreach (var cluster in views.All) Assert.Equal(Used(new KindHistory(history.Kind), cluster), Used(history, cluster));

        static string[] Used(KindHistory history, ClusterIndex cluster) =>
            [.. history.Advance(cluster).Choose(Choose("", "")).Select(one => one.Parse()["status"]!.ToJsonString())];

        void Change() => views.One<Action>(
            () => views.WritePod(AnyName(), "{}", AnySpec()),
            () => views.Write("Service", AnyName(), AnyName(), $"spec.type='{views.One("ClusterIP", "LoadBalancer")}'"),
            () => views.Write("PersistentVolumeClaim", AnyName(), AnyName(), "spec.resources={'requests':{'storage':'1Gi'}}",
                $"spec.storageClassName={views.One("null", "'a'")}"),
            () => views.Write("StorageClass", "", AnyName(), "metadata.annotations={'storageclass.kubernetes.io/is-default-class':'true'}"),
            () => views.Write("ResourceQuota", AnyName(), "q",
                "spec.hard={'pods':'9','services':'9','a.storageclass.storage.k8s.io/requests.storage':'9Gi'}"))();
    }

    [Fact]
    public void Counts_of_replicas() => views.Run(200, () => views.WritePod(AnyName(), "{}", AnySpec()), cluster =>
    {
        foreach (var pods in cluster.View.Pods.GroupBy(pod => pod.OwnerUid))
        {
            var replicas = new Replicas(new(pods.Key, pods.First().Owner, "v1", default, 1, 1, null, false, []), cluster.View);
            Assert.Equal((pods.Count(), pods.Count(), 0), (replicas.Count, replicas.CountOf(0), replicas.CountOf(1)));
        }
    });

    [Fact]
    public void The_dashboards_problems_also_when_the_clock_is_set_back()
    {
        var problems = new PodProblems();
        Dictionary<PodId, long> since = [];
        var now = FakeCluster.Start.UnixMilliseconds;
        for (var step = 0; step < 400; step++)
        {
            now += views.One(0, 500, 3000, -2000);
            views.WritePod(AnyName(), "{}", AnySpec());
            foreach (var (before, after) in views.Last.PodIndex.All.Since(views.All[^2].View.PodIndex.All))
            {
                var id = (before ?? after)!.Id;
                problems.OnPod(id, after, views.All[^1], now);
                if (before?.Phase != after?.Phase) since[id] = now;
            }
            var expected = views.Last.Pods.Where(pod => pod.Phase == PodPhase.Failed || now - since[pod.Id] >= 5000)
                .GroupBy(pod => $"{pod.Namespace} {pod.Phase}").Select(alike => $"{alike.Key} {alike.First().Name} {alike.Count()}");
            var listed = problems.At(now).Select(one => $"{one.Pod!.Namespace} {one.Kind} {one.Pod.Name} {one.Count}");
            Assert.Equal(expected.Order(), listed.Order());
        }
    }

    static Choice Choose(string @namespace, string selector) =>
        new(@namespace, "", LabelSelector.Parse(selector, out _)!, FieldSelector.Everything);

    string AnyName() => views.One("a", "b");

    string AnyLabels() => views.One("{}", "{'app':'x'}", "{'app':'x','tier':'x'}", "{'app':'y','tier':'x'}");

    string AnySpec() => $"{{{views.One("", "'activeDeadlineSeconds':9,", "'priorityClassName':'high',")}"
        + "'containers':[{'name':'c','image':'i','resources':{'requests':{'cpu':'1'}}}]}";
}
