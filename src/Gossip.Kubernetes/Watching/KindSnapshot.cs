using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Watching;

/// <summary>When an object last changed.</summary>
/// <param name="Version">Its resourceVersion.</param>
sealed record LastChange(ObjectName Name, ulong Version);

/// <summary>All objects of a kind at one moment. Each is rendered from the view when it is read. Immutable.</summary>
/// <param name="Number">Of the last change that is in it.</param>
/// <param name="Changes">Of the objects that changed since the history's first snapshot, in order of name.</param>
sealed record KindSnapshot(KindHistory History, ulong Number, ClusterIndex Cluster, SortedChunks<LastChange> Changes)
{
    public static readonly SortedChunks<LastChange> NoChanges = new((one, other) => one.Name.CompareTo(other.Name));

    /// <summary>The number as a resourceVersion.</summary>
    public string Version => History.Life.Text(Number);

    public LastChange? ChangeOf(ObjectName name) => Changes.Find(name, static (change, key) => change.Name.CompareTo(key));

    public Shown? Find(ObjectName name) => History.Kind.Find(name, Cluster) is { } entry ? History.Show(entry, this) : null;

    public IEnumerable<Shown> Choose(Choice choice) => Choose(Candidates(choice), choice);

    public IEnumerable<Shown> Choose(IEnumerable<Entry> candidates, Choice choice) =>
        candidates.Select(entry => History.Show(entry, this)).Where(choice.Sees);

    /// <summary>What a choice may see, in the order of the list and not yet rendered. Without selectors it sees all of them.</summary>
    public IEnumerable<Entry> Candidates(Choice choice)
    {
        var kind = History.Kind;
        var name = choice.Name.Length > 0 ? choice.Name : choice.Fields.Required("metadata.name");
        if (name is not null && (choice.Namespace.Length > 0 || !kind.Namespaced))
            return kind.Find(kind.Name(choice.Namespace, name), Cluster) is { } only ? [only] : [];
        return kind.Candidates(Cluster, choice).Where(entry =>
            (choice.Namespace.Length == 0 || entry.Name.Namespace == choice.Namespace) && (name is null || entry.Name.Name == name)
            && choice.Fields.Allows("metadata.namespace", entry.Name.Namespace));
    }
}
