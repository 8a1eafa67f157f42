using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Kinds;

/// <summary>A pod on each node that its rules admit, also on one that comes later.</summary>
sealed class DaemonSetKind : ReplicatedKind
{
    public const string Kind = "DaemonSet";

    /// <summary>What Kubernetes has every daemon tolerate: it belongs to its node, however that does.</summary>
    static readonly Toleration[] Tolerated =
    [
        new("node.kubernetes.io/not-ready", true, "", TaintEffect.NoExecute),
        new("node.kubernetes.io/unreachable", true, "", TaintEffect.NoExecute),
        new("node.kubernetes.io/disk-pressure", true, "", TaintEffect.NoSchedule),
        new("node.kubernetes.io/memory-pressure", true, "", TaintEffect.NoSchedule),
        new("node.kubernetes.io/pid-pressure", true, "", TaintEffect.NoSchedule),
        new(Taint.Cordon.Key, true, "", TaintEffect.NoSchedule),
    ];

    public override bool IsScaled => false;

    public override bool IsRolledOut => true;

    public override bool IsOnEveryNode => true;

    /// <summary>Node and template in one number, as Kubernetes' random letters are one.</summary>
    public override string NameOf(ObjectName workload, PodId pod) => NameGrammar.WithSuffix(
        workload.Name, string.Create(CultureInfo.InvariantCulture, $"-{StableHash.Mix(pod.Key.Value, pod.Template) >> 24:x10}"));

    public override Labels SharedLabelsOf(ObjectName workload, string uid, PodId pod) =>
        Labels.Of(("controller-revision-hash", RevisionOf(pod.Template)));

    protected override TemplateProblem? CountProblem(Func<string, ReadOnlyMemory<byte>> json) => null;

    /// <summary>The slot table knows the nodes.</summary>
    protected override List<SlotKey> KeysOf(Func<string, ReadOnlyMemory<byte>> json) => [];

    public override PodTemplate Complete(PodTemplate template, Func<string, ReadOnlyMemory<byte>> json) => template with
    {
        Tolerations = [.. template.Tolerations.IsDefault ? [] : template.Tolerations, .. Tolerated],
    };
}
