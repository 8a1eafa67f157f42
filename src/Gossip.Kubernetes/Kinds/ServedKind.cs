using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;

namespace Gossip.Kubernetes.Kinds;

/// <summary>
/// A kind that the API serves: its names, what its documents must be, how it is shown, and how it is written. Whoever meets a kind
/// asks it; nobody compares its name. One file a kind, and <see cref="ServedKinds"/> lists them.
/// </summary>
abstract class ServedKind
{
    public required string Kind { get; init; }
    public required string Plural { get; init; }
    public required string Singular { get; init; }

    /// <summary>Empty when there is none.</summary>
    public string ShortName { get; init; } = "";

    /// <summary>Empty for the core group.</summary>
    public string Group { get; init; } = "";

    public string Version { get; init; } = "v1";

    /// <summary>False for what belongs to the whole cluster.</summary>
    public bool Namespaced { get; init; } = true;

    /// <summary>All of them.</summary>
    public virtual IReadOnlyList<string> ShortNames => ShortName.Length == 0 ? [] : [ShortName];

    /// <summary>What the tables call it.</summary>
    public virtual string TableKind => Kind;

    /// <summary>Most voters decide each write of it, and say what it is; lists and watches show this node's copy.</summary>
    public bool IsStrong => ObjectKinds.Of(Name("", "")).IsStrong;

    /// <summary>The typed view of its JSON.</summary>
    public required Type Model { get; init; }

    public string ApiVersion => Group.Length == 0 ? Version : $"{Group}/{Version}";

    /// <summary>As errors name it: <c>pods</c>, <c>deployments.apps</c>.</summary>
    public string Resource => Group.Length == 0 ? Plural : $"{Plural}.{Group}";

    /// <summary>Where its group and version begin: <c>api/v1</c>, <c>apis/apps/v1</c>.</summary>
    public string Root => Group.Length == 0 ? $"api/{Version}" : $"apis/{Group}/{Version}";

    /// <summary>Where its objects of a namespace are: <c>apis/apps/v1/namespaces/default/deployments</c>.</summary>
    public string CollectionPath(string @namespace) => Namespaced ? $"{Root}/namespaces/{@namespace}/{Plural}" : $"{Root}/{Plural}";

    public ObjectName Name(string @namespace, string name) => new(TableKind, Namespaced ? @namespace : "", name);

    // How clients find and address it.

    /// <summary>Whether <c>kubectl get all</c> asks for it.</summary>
    public virtual bool IsInAll => false;

    public virtual string ListKind => $"{Kind}List";

    public virtual IReadOnlyList<string> Categories => IsInAll ? ["all"] : [];

    /// <summary>A warning for every request in this version; mostly empty.</summary>
    public virtual string Deprecation => "";

    /// <summary>Both are the same objects under different names, such as two versions of a custom kind.</summary>
    public bool IsVersionOf(ServedKind other) => ApiVersion != other.ApiVersion && TableKind == other.TableKind;

    public virtual IReadOnlyList<string> Verbs => ["create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"];

    public virtual IReadOnlyList<Subresource> Subresources => [];

    /// <summary>Where its <c>scale</c> is found; null when it has none.</summary>
    public virtual ScalePaths? Scale => null;

    /// <summary>Besides name and namespace, what <c>--field-selector</c> may ask for.</summary>
    public virtual IReadOnlyList<SelectableField> SelectableFields => [];

    // What its documents must be.

    /// <summary>What is wrong with a name for it, or null.</summary>
    public virtual string? NameProblem(string name) => Names.Subdomain(name);

    /// <summary>In OpenAPI's words, of a kind that somebody defined; null where the model says it.</summary>
    public virtual JsonObject? Schema => null;

    /// <summary>Besides those of every object.</summary>
    public virtual IReadOnlyList<ManifestRule> Rules => [];

    /// <summary>The part of a document that says what its pods are; null when there is none.</summary>
    public virtual PodPart? PodOf(JsonObject root) => null;

    /// <summary>How many pods a document wants; 0 when it says nothing of pods.</summary>
    public virtual long PodsOf(JsonObject root) => PodOf(root) is null ? 0 : 1;

    /// <summary>The document as it is kept, in one spelling of what can be written in several.</summary>
    public virtual JsonObject Normalize(JsonObject root) => root;

    /// <summary>A copy of the document as it would be shown: in that spelling, with its defaults.</summary>
    public JsonObject AsShown(JsonObject root) => Defaults.FillIn(Respelled(root), Model);

    /// <summary>A copy in that spelling, without adding defaults.</summary>
    public JsonObject AsSpelled(JsonObject root)
    {
        var spelled = Respelled(root);
        Spelling.RewriteAll(spelled, Model);
        return spelled;
    }

    /// <summary>A copy of a document, as it comes back once it has been stored.</summary>
    protected virtual JsonObject Respelled(JsonObject root) => Denormalize((JsonObject)Normalize(root).DeepClone());

    /// <summary>Takes out of a stored document, in place, what only the nodes need. Returns the document.</summary>
    public virtual JsonObject AsWritten(JsonObject stored) => OriginalTemplate.Restore(this, stored);

    /// <summary>Rewrites a stored document in place, for a version whose fields have other names than the stored ones.</summary>
    protected virtual JsonObject Denormalize(JsonObject stored) => stored;

    /// <summary>The version that new objects are stored under.</summary>
    public virtual string StoredApiVersion => ApiVersion;

    /// <summary>Rewrites what a document of one of the <see cref="FormerVersions"/> says in other words.</summary>
    public virtual void FromFormer(JsonObject root) { }

    /// <summary>The reverse.</summary>
    public virtual void ToFormer(JsonObject root) { }

    /// <summary>What an update may not change, and would.</summary>
    /// <param name="wanted">As <see cref="AsShown"/> makes it.</param>
    public virtual IEnumerable<ForbiddenChange> ForbiddenChanges(JsonObject present, JsonObject wanted) => [];

    /// <summary>What a write newly asks for and would not get, where that depends on other objects.</summary>
    /// <param name="present">Null for a create.</param>
    public virtual IEnumerable<ForbiddenChange> UnsupportedChanges(JsonObject? present, JsonObject wanted, ClusterIndex cluster) => [];

    /// <summary>What an update does that Kubernetes would do otherwise, in sentences for whoever sent it.</summary>
    /// <param name="wanted">As <see cref="AsShown"/> makes it.</param>
    public virtual IEnumerable<string> ChangeWarnings(JsonObject present, JsonObject wanted, ClusterView cluster) => [];

    /// <summary>What would become of a document, in sentences for a reader.</summary>
    /// <param name="view">What a node knows; null when none was asked.</param>
    /// <param name="all">Everything that is applied with it.</param>
    public virtual IEnumerable<string> Outlook(Manifest manifest, ClusterView? view, IEnumerable<Manifest> all) => [];

    /// <summary>What who makes one should know: which part of it has no effect yet, or another than in Kubernetes. Mostly empty.</summary>
    public virtual string Caveat => "";

    /// <summary>The same, where it depends on the cluster.</summary>
    public virtual string CaveatIn(ClusterView cluster) => Caveat;

    /// <summary>The same, where it depends on the document too.</summary>
    public virtual string CaveatOf(JsonObject root, ClusterView cluster) => CaveatIn(cluster);

    /// <summary>Who says what its status is.</summary>
    public virtual StatusRole StatusIs => StatusRole.Computed;

    // How it is shown.

    /// <summary>As kubectl prints them; names and order are Kubernetes' own.</summary>
    public abstract IReadOnlyList<Column> Columns { get; }

    /// <summary>What there is of it. Of several entries of one name the first is shown.</summary>
    public IEnumerable<Entry> List(ClusterIndex cluster) => ListWith(cluster, Stored(cluster));

    /// <summary>Adds what has no object to the entries of some or all objects.</summary>
    protected virtual IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) => stored;

    protected IEnumerable<Entry> Stored(ClusterIndex cluster) => cluster.ObjectsOf(TableKind).Select(held => EntryOf(held, cluster));

    /// <summary>The same, each name once. It may leave out what a choice cannot see, which then need not be rendered.</summary>
    public virtual IEnumerable<Entry> Candidates(ClusterIndex cluster, Choice choice) =>
        Unshadowed(ListWith(cluster, Labelled(cluster, choice)), cluster, choice);

    /// <summary>Each name once. An object that the selector has left out still hides a derived entry of its name.</summary>
    protected IEnumerable<Entry> Unshadowed(IEnumerable<Entry> entries, ClusterIndex cluster, Choice choice) =>
        entries.DistinctBy(entry => entry.Name)
            .Select(entry => choice.Labels.IsEmpty || cluster.Find(entry.Name) is null ? entry : Find(entry.Name, cluster) ?? entry);

    /// <summary>The entry that <see cref="List"/> has for a name.</summary>
    public virtual Entry? Find(ObjectName name, ClusterIndex cluster) => cluster.Find(name) is { } held ? EntryOf(held, cluster) : null;

    /// <summary>
    /// The names that may be shown differently after a change; null for any. A kind that shows more than its own objects overrides it.
    /// </summary>
    public virtual IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Names(TableKind);

    /// <summary><see cref="Find"/> for a kind with few entries.</summary>
    protected Entry? Search(ObjectName name, ClusterIndex cluster) =>
        List(cluster).Where(entry => entry.Name == name).Cast<Entry?>().FirstOrDefault();

    /// <summary>The entries of the objects that have a choice's namespace and labels.</summary>
    protected IEnumerable<Entry> Labelled(ClusterIndex cluster, Choice choice) =>
        Selections.Objects(cluster.View.ObjectIndex, TableKind, choice.Namespace, choice.Labels).Select(held => EntryOf(held, cluster));

    /// <summary>Of an object that somebody sent.</summary>
    public Entry EntryOf(ObjectView held, ClusterIndex cluster) =>
        new(held.Name, () => Show(held, cluster)) { Stamp = StampOf(held, cluster) };

    /// <summary>Of all that <see cref="Show"/> makes an object of: see <see cref="Entry.Stamp"/>.</summary>
    protected virtual ulong? StampOf(ObjectView held, ClusterIndex cluster) => ShownObject.StampOf(held);

    /// <summary>An object that somebody sent, as it is shown.</summary>
    protected virtual JsonObject Show(ObjectView held, ClusterIndex cluster) => AsWritten(ShownObject.Of(held));

    // How it is written.

    /// <summary>Objects that have outlived their use. They are deleted when another is created, so an idle cluster does nothing.</summary>
    public virtual IEnumerable<ObjectView> Expired(ClusterIndex cluster, DateTimeOffset now) => [];

    /// <summary>Adds to a new object the defaults that depend on the cluster, and that it keeps when those change.</summary>
    /// <returns>Whether it added any.</returns>
    public virtual bool CompleteNew(JsonObject root, ClusterIndex cluster) => false;

    /// <summary>Its client takes the creation for a lock: of two at two nodes one must fail. See <see cref="NameClaims"/>.</summary>
    public virtual bool IsMadeOnce(JsonObject root) => false;

    /// <summary>What is shown without an object of its own may be given one: the operator's side of it.</summary>
    public virtual bool TakesSettings => false;

    /// <summary>What is shown without an object of its own can be deleted, and comes anew.</summary>
    public virtual bool DeletesDerived => false;

    /// <summary>Why what is shown without an object of its own is not written.</summary>
    public virtual string WhyNotWritten(string name, JsonObject shown) => $"{Singular} {name} is maintained by the cluster";

    /// <summary>Pods derive from it.</summary>
    public virtual bool HasDerived => false;

    /// <summary>Why one of a name is never deleted, or null.</summary>
    public virtual string? WhyNotDeleted(string name) => null;

    /// <summary>What the core calls the object that is shown under a name.</summary>
    public virtual ObjectName DeletedAs(ObjectName name, ClusterIndex cluster) => name;

    /// <summary>What is deleted before it.</summary>
    public virtual IEnumerable<ObjectName> DeletedWith(ObjectName name, ClusterIndex cluster) => [];

    /// <summary>Where the labels and annotations of something without an object are kept; null where they cannot be written.</summary>
    public virtual ObjectName? StoredApart(ObjectName name, ClusterIndex cluster) => null;

    /// <summary>The object whose writes the resourceVersion of a name follows.</summary>
    public virtual ObjectView? StoredOf(ObjectName name, ClusterIndex cluster) => cluster.Find(name);

    /// <summary>Why no object of this kind can be created now; null when one can.</summary>
    public virtual string? WhyNotCreated(ClusterIndex cluster) => null;

    /// <summary>The response to the object's creation.</summary>
    public virtual JsonObject AsCreated(JsonObject shown) => shown;

    /// <summary>Rewrites the response to an update, in place.</summary>
    /// <param name="before">As it was shown.</param>
    public virtual void AsUpdated(JsonObject shown, JsonObject before) { }

    /// <summary>Takes out of a document what this server put into it when it was read, and no user wants to set.</summary>
    /// <returns>Whether there was anything.</returns>
    public virtual bool TakeOutShown(JsonObject root, ClusterIndex cluster) => false;

    /// <summary>Adds what a read derives from the object's uid, so that a dry run shows it too.</summary>
    public virtual void AddDerived(JsonObject root) { }
}

/// <summary>Who says what an object's status is.</summary>
enum StatusRole : byte
{
    /// <summary>This server, of what it knows.</summary>
    Computed,

    /// <summary>Whoever acts on the object, by the subresource of that name.</summary>
    WrittenApart,

    /// <summary>Whoever writes the object: it is a field like others.</summary>
    PartOfDocument,
}

/// <summary>Where an object has what its <c>scale</c> shows.</summary>
/// <param name="Selector">Null where the labels of its template select its pods.</param>
sealed record ScalePaths(string[] Replicas, string[] Counted, string[]? Selector);

/// <summary>What cannot be changed in an object that is there.</summary>
readonly record struct ForbiddenChange(string Field, FaultReason Reason, string Message);

/// <summary>A pod, or a workload's template, in a document.</summary>
/// <param name="Template"><c>{metadata, spec}</c></param>
/// <param name="Prefix">Where it is: empty, or <c>spec.template.</c>.</param>
readonly record struct PodPart(JsonObject Template, JsonObject Spec, string Prefix)
{
    /// <summary>The path of its spec.</summary>
    public string Field => $"{Prefix}spec";
}
