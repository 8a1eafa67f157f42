using Gossip.Core;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Node.Loop;

/// <summary>Those who wait for the full view, and those who wait for the partial one. Each is built only while it is waited for.</summary>
sealed class ViewWatchers(NodeMachine machine)
{
    readonly Watchers full = new(), partial = new();
    readonly Func<Now, ClusterView> buildFull = machine.View, buildPartial = machine.PartialView;

    /// <inheritdoc cref="Watchers.Due"/>
    public Instant? Due => Watchers.Sooner(full.Due, partial.Due);

    public void Add(Watcher watcher) => (watcher.IsPartial ? partial : full).Add(watcher);

    public void Touch()
    {
        full.Touch();
        partial.Touch();
    }

    public void Show(Now now)
    {
        partial.Show(buildPartial, now); // first, because building it may move the version of the full one
        full.Show(buildFull, now);
    }

    public void End()
    {
        full.End();
        partial.End();
    }
}
