using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Watching;

/// <summary>One version of an object: rendered already, or a pod that is rendered only for a watcher who selects it. Immutable.</summary>
sealed class ObjectState
{
    readonly Shown? rendered;
    readonly KindHistory? history;
    readonly Entry entry;
    readonly ulong version;

    public ObjectState(Shown shown) => rendered = shown;

    /// <param name="entry">Has an outline.</param>
    public ObjectState(KindHistory history, in Entry entry, ulong version)
    {
        this.history = history;
        this.entry = entry;
        this.version = version;
    }

    public bool IsRendered => rendered is not null;

    public ObjectName Name => rendered?.Name ?? entry.Name;

    public string Version => rendered?.Version ?? ShownObject.Text(version);

    public Shown Show() => rendered ?? history!.Show(entry, version);

    public bool IsSelectedBy(Choice choice) => entry.Outline?.IsSelectedBy(choice) ?? choice.Sees(Show());
}
