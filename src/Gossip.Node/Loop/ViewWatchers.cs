using Gossip.Core;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Node.Loop;

/// <summary>Those who wait for a view, by its scope. Each is built only while it is waited for.</summary>
sealed class ViewWatchers(NodeMachine machine)
{
    sealed record Group(ViewScope Scope, Watchers Watchers, Func<Now, ClusterView> Build);

    // The full view comes last, because building another may move its version.
    readonly Group[] groups = Array.ConvertAll(
        [ViewScope.NoPods, ViewScope.NetworkPods, ViewScope.Full], scope => new Group(scope, new(), now => machine.View(now, scope)));

    /// <inheritdoc cref="Watchers.Due"/>
    public Instant? Due
    {
        get
        {
            Instant? due = null;
            foreach (var group in groups) due = Watchers.Sooner(due, group.Watchers.Due);
            return due;
        }
    }

    public void Add(Watcher watcher) => groups.First(group => group.Scope == watcher.Scope).Watchers.Add(watcher);

    public void Touch()
    {
        foreach (var group in groups) group.Watchers.Touch();
    }

    public void Show(Now now)
    {
        foreach (var group in groups) group.Watchers.Show(group.Build, now);
    }

    public void End()
    {
        foreach (var group in groups) group.Watchers.End();
    }
}
