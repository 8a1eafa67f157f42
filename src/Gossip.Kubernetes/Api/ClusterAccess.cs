using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Formats;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Bounds;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Proxying;
using Gossip.Kubernetes.Security.Access;
using Gossip.Kubernetes.Watching;
using Gossip.Kubernetes.Webhooks;
using Gossip.Node;

namespace Gossip.Kubernetes.Api;

/// <summary>The node behind the API, for everything that answers a request. Thread-safe.</summary>
sealed class ClusterAccess
{
    /// <summary>As often as a node makes views for those who wait for them.</summary>
    static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);

    readonly Func<Request, CancellationToken, Task<Reply>> ask;
    readonly Func<PodAccess?>? pods;
    readonly Func<ulong, CancellationToken, Task<ClusterView>>? changes;
    readonly Lazy<UpstreamClient> upstreams;
    readonly UnshownWrites strongWrites = new();
    readonly Lock gate = new();
    ClusterIndex? latest;
    DiagnosisCache diagnoses;
    KindSet kinds = KindSet.BuiltIn;

    /// <param name="ask">Puts a question to the node.</param>
    /// <param name="pods">The node's way into pods; null, or null for now: there is none.</param>
    /// <param name="changes">Waits for a view later than a version; null: the node is asked again and again.</param>
    public ClusterAccess(
        Func<Request, CancellationToken, Task<Reply>> ask, TimeProvider clock, Func<PodAccess?>? pods,
        Func<ulong, CancellationToken, Task<ClusterView>>? changes)
    {
        (this.ask, Clock, this.pods, this.changes) = (ask, clock, pods, changes);
        (Histories, Admission, Conversions) = (new Histories(this), new AdmissionChain(this), new Conversions(this));
        Authorizer = new Authorizer(this);
        Quotas = new QuotaGate(this);
        diagnoses = new DiagnosisCache(clock);
        upstreams = new(() => new UpstreamClient(this));
    }

    public TimeProvider Clock { get; }

    /// <summary>The level of a namespace without the label.</summary>
    public SecurityLevel PodSecurity { get; init; }

    /// <summary>Of the keys that the node uses now; null where they are not known.</summary>
    public Func<IClusterCredentials>? Credentials { get; init; }

    /// <summary>What is shown of each kind, and how it came to be.</summary>
    public Histories Histories { get; }

    public AdmissionChain Admission { get; }

    public Conversions Conversions { get; }

    public Authorizer Authorizer { get; }

    public QuotaGate Quotas { get; }

    public UpstreamClient Upstreams => upstreams.Value;

    /// <exception cref="NodeAway">The node lets nobody look.</exception>
    public PodAccess Pods => pods?.Invoke() ?? throw new NodeAway("pod access is not available on this node, or the node is starting");

    public bool HasPodAccess => pods?.Invoke() is not null;

    /// <summary>None for an API that cannot reach other nodes.</summary>
    public NodeId Self => pods?.Invoke()?.Self ?? NodeId.None;

    /// <summary>Null for an API that no client uses.</summary>
    public ReadRelay? Relay { get; set; }

    public async Task<Reply> AskAsync(Request request, CancellationToken ct)
    {
        await BacklogGuard.CheckAsync(request, this, ct);
        var reply = await ask(request, ct);
        strongWrites.Note(reply);
        return reply;
    }

    /// <summary>Waits until this node's copies of a kind's strong objects show the writes that this API has acknowledged.</summary>
    public Task CatchUpAsync(ServedKind kind, CancellationToken ct) => strongWrites.UntilShownAsync(kind.TableKind, this, ct);

    /// <summary>Everything that the node knows now.</summary>
    /// <exception cref="NodeAway">The node does not answer.</exception>
    public async Task<ClusterIndex> LookAsync(CancellationToken ct)
    {
        var reply = await ask(Look.Around, ct);
        if (reply is not Seen seen) throw new NodeAway(reply is Refused refused ? refused.Message : "the node does not respond");
        return IndexOf(seen.View);
    }

    /// <summary>The same, with every write to one object that any node has acknowledged. Gossip may not have delivered them yet.</summary>
    /// <exception cref="NodeAway">The node does not respond.</exception>
    public async Task<ClusterIndex> RefreshAsync(ObjectName name, CancellationToken ct)
    {
        // A node that rejects this, as with a full disk, still serves its own copy.
        await ask(new RefreshObject(name), ct);
        return await LookAsync(ct);
    }

    /// <summary>What is served now: also the kinds that users defined, as far as the node answers.</summary>
    public async Task<KindSet> KindsAsync(CancellationToken ct)
    {
        try
        {
            return KindsOf(await LookAsync(ct));
        }
        catch (NodeAway)
        {
            return kinds;
        }
    }

    public KindSet KindsOf(ClusterIndex cluster)
    {
        lock (gate) return kinds = kinds.As(cluster);
    }

    /// <summary>The next view whose version is greater, or one that may be.</summary>
    public async Task<ClusterIndex> ChangedAsync(ulong version, CancellationToken ct = default)
    {
        if (changes is not null) return IndexOf(await changes(version, ct));
        await Task.Delay(LookAgain, ct);
        return await LookAsync(ct);
    }

    /// <summary>The same, or the known view with its own diagnoses once those are due.</summary>
    public async Task<ClusterIndex> ChangedAsync(ClusterIndex? known)
    {
        if (known is null || ReferenceEquals(known.Diagnosed, known.View) && !known.Diagnoses.IsStale)
            return await ChangedAsync(known?.View.Version ?? 0);
        TimeSpan left;
        lock (gate) left = diagnoses.TimeLeftFor(known.View);
        using var due = new CancellationTokenSource(left + LookAgain, Clock);
        try
        {
            return await ChangedAsync(known.View.Version, due.Token);
        }
        catch (OperationCanceledException) when (due.IsCancellationRequested)
        {
            return await LookAsync(CancellationToken.None);
        }
    }

    /// <summary>Waits until a view shows something; false when none did in time.</summary>
    public async Task<bool> UntilAsync(Func<ClusterIndex, bool> holds, TimeSpan within, CancellationToken ct)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct);
        patience.CancelAfter(within);
        try
        {
            var cluster = await LookAsync(ct);
            while (!holds(cluster)) cluster = await ChangedAsync(cluster.View.Version, patience.Token).WaitAsync(patience.Token);
            return true;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Lets go of the last view and its look-ups, which otherwise stay until the next request.</summary>
    public void ReleaseView()
    {
        lock (gate)
        {
            latest = null;
            diagnoses = new DiagnosisCache(Clock);
        }
    }

    /// <summary>The same view comes again while nothing changed, and its look-ups with it.</summary>
    ClusterIndex IndexOf(ClusterView view)
    {
        var credentials = Credentials?.Invoke();
        lock (gate)
        {
            var (found, of) = diagnoses.For(view);
            return latest is { } known && ReferenceEquals(known.View, view) && known.Diagnoses == found
                ? known
                : latest = new ClusterIndex(view)
                {
                    Credentials = credentials, Diagnoses = found, Diagnosed = of,
                };
        }
    }

    /// <summary>The objects of a view, as they are shown now.</summary>
    public Reader Read(ClusterIndex cluster) => new(Histories, cluster, Clock.GetUtcNow());

    /// <summary>Objects of a kind's history, as the sender of the current request gets them.</summary>
    public ValueTask<IEnumerable<Shown>> ShowAsync(ServedKind kind, IEnumerable<Shown> stored, CancellationToken ct) =>
        kind is HorizontalPodAutoscalerKind ? BacklogGuard.HideAsync(stored, this, ct) : Conversions.ShowAsync(kind, stored, ct);

    public async ValueTask<Shown> ShowAsync(ServedKind kind, Shown stored, CancellationToken ct) =>
        kind is HorizontalPodAutoscalerKind or CustomKind ? (await ShowAsync(kind, [stored], ct)).Single() : stored;

    /// <summary>Null when it is not there.</summary>
    /// <exception cref="NodeAway">The node does not answer, or of a strong object too few voters do.</exception>
    /// <param name="version">That the caller read, and makes a condition; empty for none.</param>
    /// <param name="mayBeStale">This node's own copy will do.</param>
    public async Task<Found?> FindAsync(
        ServedKind kind, string @namespace, string name, CancellationToken ct, string version = "", bool mayBeStale = false) =>
        await FindStoredAsync(kind, @namespace, name, version, mayBeStale, ct) is { } found
            ? found with { Shown = await ShowAsync(kind, found.Shown, ct) }
            : null;

    async Task<Found?> FindStoredAsync(
        ServedKind kind, string @namespace, string name, string version, bool mayBeStale, CancellationToken ct)
    {
        var called = kind.Name(@namespace, name);
        var cluster = await (kind.IsStrong || mayBeStale ? LookAsync(ct) : RefreshAsync(called, ct));
        // A namespace brings objects with it, such as its default account.
        if (!mayBeStale && !cluster.HasNamespace(called.Namespace))
            cluster = await RefreshAsync(NamespaceKind.Instance.Name("", called.Namespace), ct);
        if (!mayBeStale && kind.StoredApart(called, cluster) is { } apart) cluster = await RefreshAsync(apart, ct);
        var copy = cluster.Find(called);
        if (!kind.IsStrong && copy is not { Count: > 0 })
            return Read(cluster).Look(kind, @namespace, name) is { } listed
                ? new Found(cluster, listed, copy, kind.TakesSettings) { StoredApart = kind.StoredApart(called, cluster) }
                : null;
        // A version is of one value: this node's copy of the very version is as good as the register, which then compares versions.
        if (version.Length > 0 && copy is not null && ShownObject.Text(copy.Count) == version)
            return Strong(cluster, kind, copy with { Version = copy.Count });
        switch (await ask(new ReadObject(called), ct))
        {
            case ObjectStored { Object: var held }:
                return Strong(cluster, kind, held);
            case Refused { Because: RefusedBecause.NotFound }:
                return null;
            case Refused refused:
                throw new NodeAway(refused.Message) { RetryAfter = Statuses.SoonAgain };
            default:
                throw new NodeAway("unexpected response from the node");
        }
    }

    static Found Strong(ClusterIndex cluster, ServedKind kind, ObjectView held) =>
        new(cluster, Shown.Of(kind, kind.EntryOf(held, cluster), null, ShownObject.Text(held.Version)), held);

    public async Task<Reader> ReadAsync(CancellationToken ct) => Read(await LookAsync(ct));
}

/// <summary>The node cannot answer now: 503.</summary>
sealed class NodeAway(string message) : Exception(message)
{
    /// <summary>Seconds; 0 to say nothing of it.</summary>
    public int RetryAfter { get; init; }
}
