using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Kinds;

/// <summary>A kind whose objects pods are derived from, the same on every node.</summary>
abstract class WorkloadKind : ObjectKind
{
    public sealed override KindRole Role => KindRole.Workload;

    /// <summary>Users change how many pods it has: a smaller number leaves out those that matter least.</summary>
    public virtual bool IsScaled => true;

    /// <summary>
    /// A change of its template leads its pods there step by step, and back if the user wishes: so old templates are kept.
    /// </summary>
    public virtual bool IsRolledOut => false;

    /// <summary>It has a pod on each node that the template's rules admit; the keys of its pods are the nodes.</summary>
    public virtual bool IsOnEveryNode => false;

    /// <summary>
    /// A pod keeps its place when its template changes: the new one takes over from the old one of its key, and never runs beside it.
    /// </summary>
    public virtual bool HasPlaces => IsOnEveryNode;

    /// <summary>Its <c>spec.replicas</c> says how many pods it has.</summary>
    public bool HasReplicas => IsScaled || HasPlaces && !IsOnEveryNode;

    /// <summary>Its pods end, and what counts is how many did well.</summary>
    public virtual bool RunsToEnd => false;

    /// <summary>Whether it creates claims for its pods, which may be deleted with it.</summary>
    public virtual bool OwnsClaims => false;

    /// <summary>A pod of it starts once the one before it is ready.</summary>
    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    public virtual bool StartsInOrder(Func<string, ReadOnlyMemory<byte>> json) => false;

    /// <summary>What a pod of it is called; null for <c>WORKLOAD-HASH-ORDINAL</c>.</summary>
    public virtual string? NameOf(ObjectName workload, PodId pod) => null;

    /// <summary>The template with what every pod of this kind has besides.</summary>
    public virtual PodTemplate Complete(PodTemplate template, Func<string, ReadOnlyMemory<byte>> json) => template;

    /// <summary>The labels that Kubernetes adds to all pods of one template.</summary>
    public virtual Labels SharedLabelsOf(ObjectName workload, string uid, PodId pod) => Labels.Empty;

    /// <summary>And those that tell its pods apart.</summary>
    public virtual Labels OwnLabelsOf(ObjectName workload, PodId pod, PodTemplate template) => Labels.Empty;

    /// <summary>The hash of a template, as names and labels have it.</summary>
    public static string RevisionOf(ulong template) => ((uint)(template >> 32)).ToString("x8", CultureInfo.InvariantCulture);

    /// <summary>The pure function from an object's fields to its pods.</summary>
    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    /// <param name="paths">Every field it has.</param>
    /// <param name="previous">An earlier reading whose template cell is still the same, to spare reading it again.</param>
    /// <param name="parsed">What the template was read as on its way in; it counts where its bytes are the same.</param>
    public abstract WorkloadSpec Derive(
        Func<string, ReadOnlyMemory<byte>> json, IEnumerable<string> paths, PodTemplate? previous, ParsedTemplate? parsed);

    /// <summary>Reads the template of an object that is submitted; null when it says none.</summary>
    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    /// <param name="paths">Every field it has.</param>
    public abstract ParsedTemplate? ReadTemplate(Func<string, ReadOnlyMemory<byte>> json, IEnumerable<string> paths);

    /// <summary>The object's own name of a field of its pods' template.</summary>
    public abstract string NameOfField(string inTemplate);
}
