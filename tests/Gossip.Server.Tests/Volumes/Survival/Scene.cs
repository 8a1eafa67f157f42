using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Survival;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Volumes.Tests.Survival;

/// <summary>Builds a view by hand: nodes n1, n2 and so on, and objects in the namespace default. JSON may have single quotes.</summary>
sealed class Scene
{
    public const long Size = 64 << 20;

    readonly List<NodeView> nodes = [];
    readonly List<ObjectView> objects = [];
    readonly List<PodView> pods = [];
    readonly List<EndpointsView> endpoints = [];
    ulong next;

    public Scene(int count = 3)
    {
        var labels = Labels.Of((ReplicaNodes.Label, "true"));
        for (var i = 1; i <= count; i++)
        {
            var all = new Resources(new MilliCpu(4000), new Bytes(8L << 30), default, 110, []);
            var card = new NodeCard($"n{i}", NodeAddress.V4(0x7F000001, 7000), labels, [], all, [RuntimeNames.Containers], "");
            var member = new Member(card, default, MemberState.Alive, default, new Capacity(1, 1, all, ""));
            nodes.Add(new NodeView(member, Labels.Of((NodeBook.HostnameLabel, card.Name)), [], false, null, 1));
        }
    }

    public ClusterView View => new(1, default, default, [.. nodes], [.. objects], [.. pods], [.. endpoints], [])
    {
        Voters = new VoterList(default, 1, [.. nodes.Take(VoterList.SizeFor(nodes.Count)).Select(node => node.Member.Name)]),
    };

    public static ObjectName ClaimName(string name) => new(PersistentVolumeClaimKind.Kind, "default", name);

    public static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json.Replace('\'', '"')));

    /// <summary>A pod template that mounts each volume at <c>/NAME</c>. A volume is a claim's name, or a path of the node.</summary>
    public static string Template(string[] volumes, string spec = "", string container = "'image':'db'", string annotations = "")
    {
        var mounts = volumes.Select((volume, i) => $"{{'name':'v{i}','mountPath':'/{volume.Trim('/')}'}}");
        var sources = volumes.Select((volume, i) => volume[0] == '/'
            ? $"{{'name':'v{i}','hostPath':{{'path':'{volume}'}}}}"
            : $"{{'name':'v{i}','persistentVolumeClaim':{{'claimName':'{volume}'}}}}");
        return $"{{'metadata':{{'annotations':{{{annotations}}}}},'spec':{{{spec}{(spec == "" ? "" : ",")}"
            + $"'containers':[{{'name':'c',{container},'volumeMounts':[{string.Join(',', mounts)}]}}],"
            + $"'volumes':[{string.Join(',', sources)}]}}}}";
    }

    public Scene Node(string name, Func<NodeView, NodeView> change)
    {
        var at = nodes.FindIndex(node => node.Member.Name == name);
        nodes[at] = change(nodes[at]);
        return this;
    }

    /// <summary>The node has the kernel network, and publishes these paths to its peers.</summary>
    public Scene Paths(string name, string paths)
    {
        var status = Field(PodRangeKind.NetworkField, $"{{'machine':'{name}','paths':[{paths}]}}");
        Add(Core.Network.RangeBook.NameOf(name), status);
        var labels = Labels.Of((Core.Ports.NetworkTerms.PoliciesLabel, "true"));
        return Node(name, node => node with { Labels = node.Labels.With(labels) });
    }

    public Scene Down(string name) => Node(name, node => node with { Member = node.Member with { State = MemberState.Dead } });

    /// <param name="replica">Null for a local volume.</param>
    public Scene Claim(string name, string node, ReplicaStatus? replica = null, VolumeUsage? usage = null, string annotations = "")
    {
        var claim = Add(
            ClaimName(name), Field("metadata.annotations", $"{{{annotations}'{ClaimBinding.NodeAnnotation}':'{node}'}}"),
            Field("spec.resources", "{'requests':{'storage':'64Mi'}}"));
        var volume = new LocalVolume(claim.Name, claim.Uid, node, name, Size, FilesState.Seen, 1, replica is not null);
        var awaitsRestore = annotations.Contains(ClaimRestore.Unfinished, StringComparison.Ordinal);
        objects[^1] = claim with { LocalVolume = volume with { Replica = replica, AwaitsRestore = awaitsRestore }, Usage = usage };
        return this;
    }

    /// <summary>A Deployment with a ready pod on each of these nodes, and a Service of its name.</summary>
    public Scene Service(string name, string template, params string[] on)
    {
        var owner = Add(new ObjectName(DeploymentKind.Kind, "default", name), Field("spec.template", template));
        var read = PodTemplateReader.TryRead(owner["spec.template"]!.Value, out var problem)
            ?? throw new InvalidOperationException(problem.ToString());
        var status = new AdmissionStatus(0, false, PodPhase.Running, true, "", default, [], "", "");
        foreach (var (ordinal, node) in on.Index())
        {
            var id = new PodId(owner.Uid, ordinal, read.Hash);
            var birth = new AdmissionBirth(NodeId.Of(node), new(id, Epoch.First), default, "");
            var admission = new Admission(new Uid(8, ++next), birth, status);
            pods.Add(new PodView(
                id, $"{name}-{ordinal}", "default", "", owner.Name, owner.Uid, read, default, 1, false, admission, node, PodPhase.Running,
                "", null, [admission]));
        }
        var ready = pods.Where(pod => pod.Owner == owner.Name).Select(pod => new EndpointView("", pod.Name, pod.NodeName, ""));
        endpoints.Add(new EndpointsView(owner.Name with { Kind = ServiceKind.Kind }, 1, [.. ready], []));
        return this;
    }

    /// <summary>The image <c>gossip.internal/db:1</c>.</summary>
    public Scene Image(params string[] holders)
    {
        Add(ImageKinds.NameOf(ImageKinds.Tag, "db:1"), Field(ImageKinds.ContentField, "{'digest':'sha256:1'}"));
        var fields = holders.Select(node => Field(ImageKinds.HolderPrefix + node, "true"));
        Add(ImageKinds.NameOf(ImageKinds.Manifest, "db@sha256:1"), [.. fields]);
        return this;
    }

    public ObjectView Add(ObjectName name, params ObjectField[] fields)
    {
        objects.Add(new ObjectView(new Uid(7, ++next), name, "v1", default, 1, 1, null, false, [.. fields]));
        return objects[^1];
    }

    public ObjectView Find(string name) => objects.Single(one => one.Name.Name == name);

    public LossRisk[] RisksOf(string workload) => new SurvivalCheck(View).OfWorkload(Find(workload).Uid)!;

    public JsonObject Shown(string claim) =>
        Kubernetes.Kinds.PersistentVolumeClaimKind.Instance.EntryOf(Find(claim), new(View)).Render();
}
