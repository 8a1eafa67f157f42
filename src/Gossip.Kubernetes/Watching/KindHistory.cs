using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Watching;

/// <summary>
/// The latest changes of one kind. Everybody who reads the kind brings it up to date with the view that they have: only what may have
/// changed is rendered, and only what a reader would see is a change. Watchers read the changes by their numbers and have no queues of
/// their own; who is too slow finds its place gone. Thread-safe.
/// </summary>
/// <param name="earlier">Where the kind's previous history ended. Its versions then count as older ones of this history.</param>
sealed class KindHistory(ServedKind kind, NodeId node = default, HistoryEnd? earlier = null)
{
    /// <summary>What a client that lost its connection can catch up with: 2,048 changes, of 16 MiB of JSON at most.</summary>
    internal const int ChangesMax = 2048, BytesMax = 16 << 20;

    /// <summary>
    /// So many changes within a second are a burst, whose pods are rendered only for watchers who select them. Such a change keeps its
    /// view in memory, which is too much for one that comes alone.
    /// </summary>
    internal const int BurstChanges = 64;

    /// <summary>About what a view does not share with the next.</summary>
    const int ViewBytes = 32 << 10;

    /// <summary>Lists of which somebody has read the first part, and may ask for the rest.</summary>
    const int KeptMax = 8;

    /// <summary>What nobody has needed for so many sweeps, about a minute, is released.</summary>
    internal const int IdleSweeps = 4;

    readonly Lock gate = new();
    readonly ChangeLog log = new(earlier?.Number ?? 0);
    readonly Queue<KindSnapshot> kept = new();
    readonly ShownCache cache = new();
    readonly HashSet<Watch> open = [];
    KindSnapshot? now;
    TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    WallTime begunAt, seenAt; // of the first view, and of the one that is being compared
    long second; // in which the recent changes were seen
    int recentChanges, changesBefore; // in that second, and in the one before
    int sweepsSinceRead, sweepsSinceChange;

    public ServedKind Kind => kind;

    public KindLife Life { get; } = earlier?.Life ?? new(node);

    public int Watchers;

    /// <summary>A watch of it has ended, so its client may come back for the changes since.</summary>
    public bool WasWatched { get; set; }

    /// <summary>Only for a history that nobody uses any more.</summary>
    public HistoryEnd Ending => new(Life, log.Last);

    /// <summary>Whether clients could move to another node, as far as the latest view knows.</summary>
    public bool HasPeers => now?.Cluster.View.Nodes.Length > 1;

    /// <summary>Done at the next change. Take it before you look, and you miss none.</summary>
    public Task NextChange
    {
        get
        {
            lock (gate) return changed.Task;
        }
    }

    /// <summary>The kind's definition has changed or is gone. Watches end, as in Kubernetes, and their clients start new ones.</summary>
    public bool IsRetired { get; private set; }

    public void Retire()
    {
        lock (gate)
        {
            IsRetired = true;
            Announce();
        }
    }

    /// <summary>The kind as a view has it, or as a later one has that somebody else brought.</summary>
    /// <param name="keepsAlive">Whether this counts as a read.</param>
    public KindSnapshot Advance(ClusterIndex cluster, bool keepsAlive = true)
    {
        lock (gate)
        {
            if (keepsAlive) sweepsSinceRead = 0;
            return Follow(cluster);
        }
    }

    /// <summary>A request is about to read it.</summary>
    public void MarkRead()
    {
        lock (gate) sweepsSinceRead = 0;
    }

    /// <summary>Called now and then. Releases changes that clients have had time to read, and an idle cache.</summary>
    /// <returns>Whether nobody has read or watched the kind for <see cref="IdleSweeps"/>.</returns>
    public bool Sweep()
    {
        lock (gate)
        {
            if (++sweepsSinceChange >= IdleSweeps) log.Clear();
            TrimLog();
            if (++sweepsSinceRead < IdleSweeps) return false;
            kept.Clear();
            // A watcher's next change is found by comparing with what it was sent.
            if (Watchers > 0) return false;
            cache.Clear();
            return true;
        }
    }

    /// <summary>After a sweep that found it idle: whether it shows a deletion time that a new history would not know.</summary>
    public bool IsIrreplaceable
    {
        get
        {
            lock (gate) return !cache.IsEmpty;
        }
    }

    /// <summary>An entry of a snapshot, rendered or from the cache.</summary>
    public Shown Show(in Entry entry, KindSnapshot snapshot)
    {
        lock (gate)
        {
            var isPresent = snapshot.Number == log.Last || snapshot.ChangeOf(entry.Name) == now!.ChangeOf(entry.Name)
                && kind.Find(entry.Name, now.Cluster) is not null;
            if (isPresent && cache.Find(entry.Name) is { } cached) return cached;
            var shown = Render(entry, snapshot);
            if (isPresent) cache.Put(shown);
            return shown;
        }
    }

    /// <summary>Renders a change that was added without that. Watchers share the result while it is the object's present state.</summary>
    public Shown Show(in Entry entry, ulong version)
    {
        var text = ShownObject.Text(version);
        lock (gate)
            if (cache.Find(entry.Name) is { } cached && cached.Version == text) return cached;
        var shown = Shown.Of(kind, entry, null, text);
        lock (gate)
            if (now!.ChangeOf(entry.Name)?.Version == version) cache.Put(shown);
        return shown;
    }

    /// <summary>A list's own state, for its next part; null when it is too long ago.</summary>
    public KindSnapshot? At(ulong asked)
    {
        lock (gate) return now?.Number == asked ? now : kept.FirstOrDefault(one => one.Number == asked);
    }

    /// <summary>Somebody has read a part of it.</summary>
    public void Keep(KindSnapshot snapshot)
    {
        lock (gate)
        {
            if (kept.Any(one => one.Number == snapshot.Number)) return;
            kept.Enqueue(snapshot);
            if (kept.Count > KeptMax) kept.Dequeue();
        }
    }

    /// <summary>The changes after one, oldest first; null when some of them are gone, or it has not been.</summary>
    public Change[]? Since(ulong last)
    {
        lock (gate)
        {
            if (last + 1 < log.First || last > log.Last) return null;
            var found = new Change[log.Last - last];
            for (var i = 0; i < found.Length; i++) found[i] = log[last + 1 + (ulong)i];
            return found;
        }
    }

    public void Open(Watch watch)
    {
        lock (gate) open.Add(watch);
    }

    public void Close(Watch watch)
    {
        lock (gate) open.Remove(watch);
    }

    /// <summary>Adds two changes: to a status that a client wrote, and back to the computed one. Returns the first.</summary>
    public Shown? Interpose(ObjectName name, JsonNode status, ClusterIndex cluster)
    {
        lock (gate)
        {
            var before = Follow(cluster);
            if (kind.Find(name, before.Cluster) is not { } entry) return null;
            var computed = Show(entry, before);
            var root = computed.Parse();
            if (JsonNode.DeepEquals(root["status"], status)) return computed;
            root["status"] = status.DeepClone();
            var version = ObjectVersions.Next(kind, entry, before.Cluster, VersionOf(entry, before), seenAt);
            var written = Shown.Of(kind, new Entry(name, () => root), null, ShownObject.Text(version));
            version = ObjectVersions.Next(kind, entry, before.Cluster, version, seenAt);
            var restored = computed.At(kind, ShownObject.Text(version));
            TrimLog();
            Add(computed, written, isEnd: false);
            Add(written, restored, isEnd: false);
            cache.Put(restored);
            now = before with { Number = log.Last, Changes = before.Changes.With([], [new LastChange(name, version)]) };
            sweepsSinceChange = 0;
            Announce();
            return written;
        }
    }

    /// <summary>After which change a watch from an object's version continues. Null if it might miss one.</summary>
    /// <param name="only">The one object that is watched; null for more.</param>
    /// <param name="client">As <see cref="Watch.ClientOf"/> names it.</param>
    public ulong? NumberOf(ulong version, ObjectName? only, string? client = null)
    {
        lock (gate)
        {
            var (text, time) = (ShownObject.Text(version), SharedVersion.TimeOf(version));
            if (only is { } name && now?.Find(name)?.Version == text) return log.Last;
            ulong? found = log.LastForgotten == text ? log.First - 1 : null, beforeLater = null;
            for (var at = log.First; at <= log.Last && found is null; at++)
            {
                var change = log[at];
                if (change.Name == only && change.PreviousVersion == text) return at - 1;
                if (change.Version == text) found = at;
                else if (change.WrittenAt > time) beforeLater ??= at - 1;
            }
            if (found is { } sent && open.Any(watch => watch.HasSent(sent, client))) return found;
            // The client may come from another node, which saw the changes in another order. So it gets all that were written later.
            return found is null || !HasPeers ? found : log.ForgottenUntil > time ? null : beforeLater ?? found;
        }
    }

    KindSnapshot Follow(ClusterIndex cluster)
    {
        // The first state is one: its objects came at the same moment, and nobody has watched.
        if (now is null)
        {
            (begunAt, log.ForgottenUntil) = (cluster.View.At, cluster.View.At.UnixMilliseconds);
            return now = new KindSnapshot(this, log.Last, cluster, KindSnapshot.NoChanges);
        }
        var isSame = ReferenceEquals(now.Cluster.View, cluster.View) && cluster.Diagnosed.Version <= now.Cluster.Diagnosed.Version;
        var isRenewed = now.Cluster.Diagnoses.IsStale && !cluster.Diagnoses.IsStale && ReferenceEquals(cluster.Diagnosed, cluster.View);
        if (isSame && !isRenewed || cluster.View.Version < now.Cluster.View.Version) return now;
        var before = now;
        seenAt = cluster.View.At;
        List<LastChange> removed = [], added = [];
        var differences = Differences(new ClusterChange(before.Cluster, cluster)).Where(one => (one.Was ?? one.Now) is not null).ToList();
        var isBurst = CountRecent(differences.Count) >= BurstChanges;
        var unrendered = 0UL;
        TrimLog();
        foreach (var (name, was, entry) in differences)
        {
            var version = isBurst ? TryAddUnrendered(was, entry, before, ViewBytes / differences.Count) : null;
            if (version is not null) unrendered++;
            else if (log.Last - before.Number - unrendered < ChangesMax
                || cache.Find(name) is { } cached && ShownCache.IsIrreplaceable(cached))
                version = Compare(name, was, entry, before, cluster);
            else version = Skip(name, was, entry, before, cluster);
            if (entry is null) removed.Add(new LastChange(name, 0));
            else if (version is { } next) added.Add(new LastChange(name, next));
        }
        now = new KindSnapshot(this, log.Last, cluster, before.Changes.With(removed, added));
        if (log.Last == before.Number) return now;
        sweepsSinceChange = 0;
        Announce();
        return now;
    }

    /// <summary>Returns the changes of this second or of the one before, whichever had more.</summary>
    int CountRecent(int changes)
    {
        var present = seenAt.UnixMilliseconds / 1000;
        if (present != second)
        {
            changesBefore = present == second + 1 ? recentChanges : 0;
            recentChanges = 0;
            second = present;
        }
        recentChanges += changes;
        return Math.Max(recentChanges, changesBefore);
    }

    void Announce()
    {
        changed.SetResult();
        changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>The entries before and after a change, of each name that it may concern.</summary>
    IEnumerable<(ObjectName Name, Entry? Was, Entry? Now)> Differences(ClusterChange change)
    {
        if (kind.Changed(change) is { } names)
        {
            foreach (var name in names.Distinct()) yield return (name, kind.Find(name, change.Before), kind.Find(name, change.After));
            yield break;
        }
        var earlier = kind.List(change.Before).DistinctBy(entry => entry.Name).ToDictionary(entry => entry.Name);
        foreach (var entry in kind.List(change.After).DistinctBy(entry => entry.Name))
            yield return (entry.Name, earlier.Remove(entry.Name, out var was) ? was : null, entry);
        foreach (var (name, gone) in earlier) yield return (name, gone, null);
    }

    /// <summary>Adds the change of a pod whose outline shows that there is one, and returns its new version. Null for any other.</summary>
    ulong? TryAddUnrendered(Entry? earlier, Entry? later, KindSnapshot before, int size)
    {
        if (later is not { Outline: { } outline } entry) return null;
        if (earlier is not null && (earlier.Value.Outline is not { } old || !outline.IsUpdateOf(old))) return null;
        var previous = earlier is null ? 0 : VersionOf(earlier.Value, before);
        var version = ObjectVersions.Next(kind, entry, outline.Cluster, previous, seenAt);
        var was = earlier is null ? null : new ObjectState(this, earlier.Value, previous);
        cache.Remove(entry.Name);
        log.Add(new Change(was, new ObjectState(this, entry, version), isEnd: false) { WrittenAt = WrittenAt(version), Size = size });
        return version;
    }

    /// <summary>Adds the change that a reader would see, if any, and returns the object's new version.</summary>
    ulong? Compare(ObjectName name, Entry? earlier, Entry? later, KindSnapshot before, ClusterIndex cluster)
    {
        var previous = earlier is { } known ? VersionOf(known, before) : 0;
        // A write that a reader cannot see is a change as well, or this node's version would differ from the others'.
        var isWritten = !ObjectVersions.IsOf(previous, name, kind.StoredOf(name, cluster));
        if (earlier?.Stamp is { } stamp && later?.Stamp == stamp && !isWritten) return null;
        if (earlier?.Outline is { } outline && later?.Outline?.LooksLike(outline) == true && !isWritten) return null;
        var was = earlier is { } old ? cache.Find(name) ?? Render(old, before) : null;
        if (later is not { } entry)
        {
            cache.Remove(name);
            if (was is not null) End(was);
            return null;
        }
        var version = ObjectVersions.Next(kind, entry, cluster, previous, seenAt);
        var shown = Shown.Of(kind, entry, was, ShownObject.Text(version));
        if (ReferenceEquals(shown.Json, was?.Json))
        {
            if (!isWritten)
            {
                cache.Put(shown);
                return null;
            }
            shown = shown.At(kind, ShownObject.Text(version));
        }
        if (was is not null && was.Uid != shown.Uid)
        {
            // Another object took the name: the first one's end is a change of its own.
            End(was);
            was = null;
        }
        cache.Put(shown);
        Add(was, shown, isEnd: false);
        return version;
    }

    /// <summary>
    /// More must be rendered at once than is kept, so every watcher must list again. The rest gets new versions without being rendered.
    /// </summary>
    ulong? Skip(ObjectName name, Entry? earlier, Entry? later, KindSnapshot before, ClusterIndex cluster)
    {
        cache.Remove(name);
        log.Skip(seenAt.UnixMilliseconds);
        var previous = earlier is { } known ? VersionOf(known, before) : 0;
        if (later is not { } entry) return null;
        var isSame = earlier?.Stamp is { } stamp && entry.Stamp == stamp
            && ObjectVersions.IsOf(previous, name, kind.StoredOf(name, cluster));
        return isSame ? null : ObjectVersions.Next(kind, entry, cluster, previous, seenAt);
    }

    Shown Render(in Entry entry, KindSnapshot snapshot) => Shown.Of(kind, entry, null, ShownObject.Text(VersionOf(entry, snapshot)));

    ulong VersionOf(in Entry entry, KindSnapshot snapshot) =>
        snapshot.ChangeOf(entry.Name)?.Version ?? ObjectVersions.Next(kind, entry, snapshot.Cluster, 0, begunAt);

    void End(Shown gone) => Add(gone, gone.At(kind, ShownObject.Text(ObjectVersions.OfDeletion(gone, seenAt))), isEnd: true);

    void Add(Shown? before, Shown after, bool isEnd) => log.Add(
        new Change(before is null ? null : new ObjectState(before), new ObjectState(after), isEnd)
        {
            WrittenAt = WrittenAt(ObjectVersions.Parse(after.Version) ?? 0),
            Size = after.Json.Length,
        });

    long WrittenAt(ulong version) => Math.Min(SharedVersion.TimeOf(version), seenAt.UnixMilliseconds);

    void TrimLog()
    {
        log.ReadByAll = open.Count == 0 ? ulong.MaxValue : open.Min(watch => watch.Position);
        log.Trim();
    }
}
