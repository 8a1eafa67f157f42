using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Survey;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;

namespace Gossip.Bench.Dashboard;

/// <summary>
/// A real API server on loopback, without users, over made-up views: more nodes than fit one machine. The views share their indexes as a
/// node's do. Each Deployment <c>app-N</c> lies in the namespace <c>team-(N % 10)</c>, and has a Service. Thread-safe.
/// </summary>
sealed class LargeCluster : IAsyncDisposable
{
    static readonly Resources Machine = new(new MilliCpu(4000), new Bytes(16L << 30), new Bytes(100L << 30), 110, []);

    readonly Lock gate = new();
    readonly Random random = new(1);
    readonly Member[] members;
    ClusterView view = new(1, Now, default, [], [], [], [], []);
    TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    ApiServer server = null!;
    ulong admissions;

    LargeCluster(int nodes, int pods, int workloads)
    {
        members = [.. Enumerable.Range(0, nodes).Select(MakeMember)];
        view = view with { Self = members[0].Id, Voters = new VoterList(default, 1, [.. members.Take(5).Select(member => member.Name)]) };
        ObjectView[] deployments = [.. Enumerable.Range(0, workloads).Select(index => MakeDeployment(index, pods / workloads, release: 1))];
        var placed = deployments.SelectMany(PodsOf).Select((pod, at) => Running(Placed(pod, members[at % nodes])));
        Publish([], [.. placed], [.. deployments, .. Enumerable.Range(0, workloads).Select(MakeService)]);
    }

    public Uri Url => server.Url;

    public ClusterView View => Volatile.Read(ref view);

    static WallTime Now => new(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());

    public static async Task<LargeCluster> StartAsync(int nodes = 1000, int pods = 10_000, int workloads = 100)
    {
        var cluster = new LargeCluster(nodes, pods, workloads);
        cluster.server = await ApiServer.StartAsync(new KubernetesApi(cluster.AskAsync, changes: cluster.ChangesSinceAsync));
        return cluster;
    }

    /// <summary>Moves a pod, ready at once, to the next node. Returns that node's name.</summary>
    public string Move(string ns, string name)
    {
        lock (gate)
        {
            var pod = view.PodIndex.Named(ns, name).Single();
            var next = members[(Array.FindIndex(members, member => member.Name == pod.NodeName) + 1) % members.Length];
            Publish([pod], [Running(Placed(pod, next))]);
            return next.Name;
        }
    }

    /// <summary>Gives every Deployment a new image. A new pod is pending, starts and gets ready; then the old one goes.</summary>
    public async Task RollOutAsync(int podsPerSecond)
    {
        const int StepsPerSecond = 20;
        (PodView Old, PodView New)[][] batches;
        lock (gate)
        {
            ObjectView[] old = [.. view.ObjectIndex.OfKind(DeploymentKind.Kind)];
            ObjectView[] renewed = [.. old.Select(held =>
                MakeDeployment((int)held.Uid.Birth.Seq, view.PodIndex.OfOwner(held.Uid).Count(), held.Generation + 1))];
            batches = [.. renewed.SelectMany(held => view.PodIndex.OfOwner(held.Uid).Zip(PodsOf(held)))
                .OrderBy(pair => pair.First.Id.Ordinal).Chunk(Math.Max(1, podsPerSecond / StepsPerSecond))];
            Publish([], [], renewed);
        }
        using var steps = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / StepsPerSecond));
        // A batch is placed after 0.2 s, and is ready after 1 s. Its old pods are gone after 1.5 s.
        for (var step = 0; step < batches.Length + 30 && await steps.WaitForNextTickAsync(); step++)
            lock (gate)
            {
                (PodView Old, PodView New)[] Aged(int age) => batches.ElementAtOrDefault(step - age) ?? [];
                Publish([.. Aged(30).Select(pair => pair.Old)],
                [
                    .. Aged(0).Select(pair => pair.New),
                    .. Aged(4).Select(pair => Placed(pair.New, members[random.Next(members.Length)])),
                    .. Aged(20).Select(pair => Running(view.PodIndex.Find(pair.New.Id)!)),
                    .. Aged(20).Select(pair => pair.Old with { Deleting = true }),
                ]);
            }
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    Task<Reply> AskAsync(Request request, CancellationToken cancel) => Task.FromResult<Reply>(request switch
    {
        Look => new Seen(View),
        RefreshObject => new Refreshed(),
        SurveyHosts => HostsSurveyed.None,
        _ => new Refused(RefusedBecause.Unavailable, "this cluster is made up, and cannot be changed"),
    });

    async Task<ClusterView> ChangesSinceAsync(ulong version, CancellationToken cancel)
    {
        while (Volatile.Read(ref changed).Task is var next && View.Version <= version) await next.WaitAsync(cancel);
        return View;
    }

    void Publish(PodView[] removed, PodView[] added, ObjectView[]? objects = null)
    {
        var version = view.Version + 1;
        PodView[] replaced = [.. removed.Concat(added).Select(pod => view.PodIndex.Find(pod.Id)).OfType<PodView>().Distinct()];
        foreach (var pod in replaced) Reserve(pod, -1);
        foreach (var pod in added) Reserve(pod, 1);
        var pods = view.PodIndex.With(replaced, [.. added.Select(pod => pod with { Version = version })]);
        var endpoints = replaced.Concat(added).DistinctBy(pod => pod.OwnerUid).Select(one => new EndpointsView(
            one.Owner with { Kind = ServiceKind.Kind }, version,
            [.. pods.OfOwner(one.OwnerUid).Where(pod => pod is { Ready: true, Deleting: false })
                .Select(pod => new EndpointView(pod.Ip, pod.Name, pod.NodeName, pod.Uid))], []));
        Volatile.Write(ref view, view with
        {
            Version = version,
            At = Now,
            Nodes = [.. members.Select(member => new NodeView(member, member.Card.Labels, [], false, null, member.Capacity.Version))],
            PodIndex = pods,
            ObjectIndex = view.ObjectIndex.With([], objects ?? []),
            EndpointIndex = view.EndpointIndex.With([], [.. endpoints]),
        });
        Interlocked.Exchange(ref changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    void Reserve(PodView pod, int sign)
    {
        if (pod.Standing is null) return;
        ref var member = ref members[int.Parse(pod.NodeName.AsSpan("node-".Length), provider: null)];
        var free = sign > 0 ? member.Capacity.Free - pod.Template.Requests : member.Capacity.Free + pod.Template.Requests;
        member = member with { Capacity = member.Capacity with { Free = free, Version = member.Capacity.Version + 1 } };
    }

    static Member MakeMember(int index)
    {
        var labels = Labels.Of(("topology.kubernetes.io/zone", $"zone-{index % 3}"));
        var card = new NodeCard(
            $"node-{index:0000}", NodeAddress.V4(0x0A000001u + (uint)index, 7373), labels, [], Machine, ["containers"], "");
        return new Member(card, new Incarnation((ulong)Now.UnixMilliseconds / 1000, 0), MemberState.Alive, default, new(1, 1, Machine, ""))
        {
            Release = Releases.Current,
        };
    }

    static ObjectView MakeDeployment(int index, int replicas, ulong release) => Make(DeploymentKind.Kind, "apps/v1", index, release,
        ("spec.replicas", $"{replicas}"),
        ("spec.selector", $$$"""{"matchLabels":{"app":"app-{{{index}}}"}}"""),
        ("spec.template", $$$$"""
            {"metadata":{"labels":{"app":"app-{{{{index}}}}"}},
            "spec":{"containers":[{"name":"main","image":"shop/app-{{{{index}}}}:{{{{release}}}}",
            "resources":{"requests":{"cpu":"{{{{100 + index % 4 * 50}}}}m","memory":"{{{{256 + index % 3 * 256}}}}Mi"}}}]}}
            """));

    static ObjectView MakeService(int index) => Make(ServiceKind.Kind, "v1", index, 1,
        ("spec.clusterIP", $"\"10.96.{1 + index / 250}.{1 + index % 250}\""), ("spec.ports", """[{"port":80}]"""),
        ("spec.selector", $$"""{"app":"app-{{index}}"}"""));

    static ObjectView Make(string kind, string apiVersion, int index, ulong generation, params (string Path, string Json)[] fields) => new(
        new Uid(StableHash.Of(kind), (ulong)index), new ObjectName(kind, $"team-{index % 10}", $"app-{index}"), apiVersion, Stamp.At(Now),
        generation, generation, null, false, [.. fields.Select(field => new ObjectField(field.Path, Encoding.UTF8.GetBytes(field.Json)))]);

    static IEnumerable<PodView> PodsOf(ObjectView deployment)
    {
        var template = PodTemplateReader.TryRead(deployment["spec.template"]!.Value, out _)!;
        for (var ordinal = 0; ordinal < WorkloadSpec.ReadReplicas(deployment["spec.replicas"]!.Value); ordinal++)
        {
            var id = new PodId(deployment.Uid, ordinal, template.Hash);
            yield return new PodView(
                id, PodName.Of(deployment.Name, id).ToString(), deployment.Name.Namespace, new PodRun(id, Epoch.First).Uid, deployment.Name,
                deployment.Uid, template, Now, 0, false, null, "", PodPhase.Pending, PendingReason.NoAuction, null, []);
        }
    }

    PodView Placed(PodView pod, Member node) => With(pod with { NodeName = node.Name, PendingBecause = "" }, new Admission(
        new Uid(1, ++admissions), new AdmissionBirth(node.Id, new PodRun(pod.Id, Epoch.First), Stamp.At(Now), ""),
        AdmissionStatus.Admitted));

    static PodView Running(PodView pod)
    {
        var number = pod.Standing!.Uid.Birth.Seq;
        var container = new ContainerState("main", ContainerStage.Running, 0, Now, 0, "", "") { Ready = true, Started = true };
        var ip = $"10.244.{number / 250 % 250}.{1 + number % 250}";
        var status = new AdmissionStatus(0, false, PodPhase.Running, true, ip, Now, [container], "", "");
        return With(pod, pod.Standing with { Status = status });
    }

    static PodView With(PodView pod, Admission placement) =>
        pod with { Standing = placement, Admissions = [placement], Phase = placement.Status.Phase };
}
