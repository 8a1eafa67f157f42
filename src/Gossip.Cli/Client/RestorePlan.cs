using System.Net;
using System.Text.Json.Nodes;
using Gossip.Core.Moves;
using Gossip.Core.Primitives;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <summary>
/// Checks every item of a backup before the first is written. Each is validated here, and by a dry run on the node unless it needs a
/// namespace or a definition that the backup has yet to create.
/// </summary>
sealed class RestorePlan
{
    /// <summary>A screenful. The check stops there, because a node that has gone away fails every item slowly.</summary>
    const int MaxProblems = 20;

    /// <summary>Written last: they would otherwise change or reject objects that existed before them.</summary>
    static readonly string[] Limits =
    [
        "LimitRange", "ResourceQuota", "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration", "ValidatingAdmissionPolicyBinding",
    ];

    /// <param name="Namespace">Empty for a kind without namespaces.</param>
    sealed record Step(BackupItem Item, string Root, string Plural, string Namespace)
    {
        public string Collection => $"{Root}/{(Namespace.Length > 0 ? $"namespaces/{Uri.EscapeDataString(Namespace)}/" : "")}{Plural}";
        public string Key => $"{Namespace}/{Item.Name}";
        public string Path => $"{Collection}/{Uri.EscapeDataString(Item.Name)}";

        /// <summary>With its group, because a custom kind may be named like another.</summary>
        public ObjectName Name => new($"{Item.Kind}.{Item.ApiVersion}", Namespace, Item.Name);

        /// <summary>As the dry run found it.</summary>
        public JsonObject? Present { get; set; }

        public bool IsMoveSetting => new ObjectName(Item.Kind, Namespace, Item.Name) == MoveSettings.Policy;

        public PlannedChange Change => PlannedChange.Verbatim(Name, Item.Document, Present);

        /// <summary>What would replace <see cref="Present"/>: with defaults, and with the labels that others have added.</summary>
        public JsonObject? Replacement { get; set; }

        public bool IsLimit => Limits.Contains(Item.Kind);

        public bool IsWritten { get; set; }
    }

    readonly NodeClient node;
    readonly RestoreTarget target;
    readonly DetailsRestore details;
    readonly List<Step> steps = [];
    readonly HashSet<string> paths = new(StringComparer.Ordinal);
    readonly List<string> problems = [];

    RestorePlan(NodeClient node, ClusterBackup backup)
    {
        this.node = node;
        target = new RestoreTarget(node);
        details = new DetailsRestore(node, target, backup.Details);
    }

    public int Count => steps.Count;

    /// <summary>Whether it writes over an object that an application may be using.</summary>
    public bool ReplacesObjects =>
        steps.Exists(step => step.Present is not null && !step.IsMoveSetting && !ClusterBackup.NeededFirst.Contains(step.Item.Kind));

    /// <summary>The cluster has none of the objects, except those that it creates itself, as on new machines.</summary>
    public bool OnlyCreates =>
        steps.TrueForAll(step => step.Present is null || step.IsMoveSetting || step.Item is { Kind: "ServiceAccount", Name: "default" });

    /// <summary>The backup has no setting for moves.</summary>
    public bool LacksMoveSetting => !steps.Exists(step => step.IsMoveSetting);

    /// <summary>A sentence for each right or looser security setting that would return.</summary>
    public IEnumerable<string> AccessWarnings() =>
        from step in steps
        from change in ReturningAccess.Of(step.Replacement ?? step.Item.Document, step.Present)
        select $"restoring {step.Item} {change}";

    /// <summary>Changes nothing.</summary>
    /// <param name="ifMissing">Documents that are left out if the cluster has their object.</param>
    /// <exception cref="CliFailure">Items cannot be restored, a line each; or the node cannot be reached.</exception>
    public static async Task<RestorePlan> CheckAsync(
        ClusterBackup backup, NodeClient node, CancellationToken cancel, IReadOnlySet<JsonObject>? ifMissing = null)
    {
        var plan = new RestorePlan(node, backup);
        node.BeginRestore(backup.PodSecurityLevels());
        backup.ForgetClaimUids();
        backup.ForgetJobUids();
        var items = backup.Documents.Select((document, index) => new BackupItem(index + 1, document))
            .OrderBy(item => ClusterBackup.NeededFirst.Contains(item.Kind) ? 0 : Limits.Contains(item.Kind) ? 2 : 1);
        foreach (var item in items.TakeWhile(_ => plan.problems.Count < MaxProblems)) await plan.AddAsync(item, cancel);
        foreach (var step in plan.steps.FindAll(step => ifMissing?.Contains(step.Item.Document) == true))
            if (await node.FindAsync(step.Path, cancel) is not null) plan.steps.Remove(step);
        await plan.CheckClaimsAsync(cancel);
        foreach (var step in plan.steps.ToArray().TakeWhile(_ => plan.problems.Count < MaxProblems)) await plan.DryRunAsync(step, cancel);
        foreach (var step in plan.steps) plan.details.WarnOfRollout(step.Item);
        if (plan.problems.Count == 0) return plan;
        var more = plan.problems.Count >= MaxProblems ? (string[])["There may be more."] : [];
        throw new CliFailure(
            "the backup cannot be restored, and nothing was changed. Correct or remove these items:", 2,
            [.. plan.problems.Take(MaxProblems), .. more, "A restore from a repository can skip a namespace with --exclude-namespace."]);
    }

    /// <summary>The first phase of a restore in two.</summary>
    /// <exception cref="CliFailure">A write failed. The message says how far the restore got.</exception>
    public async Task WriteAsync(Func<BackupItem, bool> only, Action<string> report, CancellationToken cancel)
    {
        foreach (var step in steps.FindAll(step => !step.IsWritten && only(step.Item))) await WriteAsync(step, report, cancel);
    }

    /// <summary>Writes the objects that are left, and gives all of them their owners and managed fields.</summary>
    /// <param name="claims">Those that were created beside this plan.</param>
    /// <exception cref="CliFailure">A write failed. The message says how far the restore got.</exception>
    public async Task PerformAsync(Action<string> report, CancellationToken cancel, IEnumerable<JsonObject>? claims = null)
    {
        await WriteAsync(item => !Limits.Contains(item.Kind), report, cancel);
        foreach (var claim in (claims ?? []).Select(document => new BackupItem(0, document)))
            await LinkAsync(new Step(claim, "api/v1", PersistentVolumeClaimKind.Instance.Plural, claim.Namespace), cancel);
        // Before the webhooks, whose servers may not run yet.
        foreach (var step in steps.FindAll(step => !step.IsLimit)) await LinkAsync(step, cancel);
        foreach (var step in steps.FindAll(step => step.IsLimit))
        {
            await WriteAsync(step, report, cancel);
            await LinkAsync(step, cancel);
        }
    }

    Task WriteAsync(Step step, Action<string> report, CancellationToken cancel) => ExplainFailureAsync(step, async () =>
    {
        var (plan, change) = (new ChangePlan(), step.Change);
        // A running operator must not find its object without an owner, even for a moment.
        if (details.HasOwners(step.Item) && step.Present.Below("metadata", "ownerReferences") is not null)
            change = await WithPresentOwnersAsync(step, cancel);
        plan.Writes.Add(change);
        var applier = new Applier(new ApiObjectStore(node, new Dictionary<ObjectName, string> { [step.Name] = step.Collection }));
        await applier.PerformAsync(plan, done => report($"{step.Item} {done.Action.ToString().ToLowerInvariant()}"), cancel);
        // The status of an object that has stayed is its controller's latest, and describes the present.
        if (step.Present?["status"] is null || ObjectUpdate.IsDeleting(step.Present))
            await details.WriteStatusAsync(step.Item, step.Path, cancel);
        step.IsWritten = true;
    });

    /// <summary>Only while they all exist: a deleted owner would have the restored object collected.</summary>
    async Task<PlannedChange> WithPresentOwnersAsync(Step step, CancellationToken cancel)
    {
        foreach (var owner in DerivedObjects.OwnersOf(step.Present))
        {
            var uid = await target.FindOwnerUidAsync(owner, step.Namespace, cancel);
            if (uid != owner["uid"].AsText()) return step.Change;
        }
        var document = step.Item.Document.DeepClone().AsObject();
        document["metadata"]!["ownerReferences"] = step.Present.Below("metadata", "ownerReferences")!.DeepClone();
        return PlannedChange.Verbatim(step.Name, document, step.Present);
    }

    Task LinkAsync(Step step, CancellationToken cancel) =>
        ExplainFailureAsync(step, () => details.WriteMetadataAsync(step.Item, step.Path, step.Namespace, cancel));

    async Task ExplainFailureAsync(Step step, Func<Task> write)
    {
        try
        {
            await write();
        }
        catch (Exception failed) when (failed is CliFailure or GossipRefusedException)
        {
            throw new CliFailure(
                $"restored {steps.Count(one => one.IsWritten)} of {steps.Count} objects, then {step.Item} failed: {failed.Message}", 1,
                "It is safe to run the restore again.");
        }
    }

    async Task AddAsync(BackupItem item, CancellationToken cancel)
    {
        if (item.ApiVersion.Length == 0 || item.Kind.Length == 0 || item.Name.Length == 0)
        {
            Reject(item, "it needs an apiVersion, a kind and a metadata.name");
            return;
        }
        var root = RestoreTarget.RootOf(item.ApiVersion);
        var custom = target.NewKinds.Find(kind => kind.ApiVersion == item.ApiVersion && kind.Kind == item.Kind);
        var served = custom is null ? await target.FindServedAsync(root, item.Kind, cancel) : (custom.Plural, custom.Namespaced);
        if (served is not var (plural, isNamespaced))
        {
            Reject(item, $"the cluster has no kind {item.Kind} in {item.ApiVersion}. Create its definition first, or upgrade the cluster");
            return;
        }
        var step = new Step(item, root, plural, !isNamespaced ? "" : item.Namespace.Length > 0 ? item.Namespace : NamespaceKind.Default);
        if (!paths.Add(step.Path)) Reject(item, "it is in the backup twice");
        else if (IsValid(item, custom ?? ServedKinds.Find(item.ApiVersion, item.Kind))) steps.Add(step);
    }

    /// <param name="kind">Null for a kind that only the node knows. The dry run checks it.</param>
    bool IsValid(BackupItem item, ServedKind? kind)
    {
        var read = ManifestReader.Read("backup", item.Document.ToJsonString());
        var faults = (kind is null ? read : ManifestValidator.Check(read, only: kind)).Faults;
        foreach (var fault in faults) Reject(item, fault.Field.Length > 0 ? $"{fault.Field}: {fault.Message}" : fault.Message);
        if (faults.IsEmpty && kind is CustomResourceDefinitionKind)
            target.NewKinds.AddRange(CustomResourceDefinitionKind.KindsOf(item.Document));
        return faults.IsEmpty;
    }

    /// <summary>A dry run does not notice that an address or a port is taken.</summary>
    async Task CheckClaimsAsync(CancellationToken cancel)
    {
        foreach (var alike in steps.Where(step => step.Item.ExclusiveClaims().Any()).GroupBy(step => $"{step.Root}/{step.Plural}"))
        {
            var holders = new Dictionary<string, string>(StringComparer.Ordinal);
            foreach (var present in (await node.GetAsync(alike.Key, cancel)).Items("items").OfType<JsonObject>())
            {
                present["kind"] = alike.First().Item.Kind;
                var holder = new BackupItem(0, present);
                foreach (var claim in holder.ExclusiveClaims()) holders[claim] = $"{holder.Namespace}/{holder.Name}";
            }
            foreach (var step in alike)
                foreach (var claim in step.Item.ExclusiveClaims())
                    if (!holders.TryAdd(claim, step.Key) && holders[claim] != step.Key)
                        Reject(step.Item, $"{claim} is taken by {holders[claim].TrimStart('/')}");
        }
    }

    async Task DryRunAsync(Step step, CancellationToken cancel)
    {
        var (item, itsNamespace) = (step.Item, $"api/v1/namespaces/{Uri.EscapeDataString(step.Namespace)}");
        if (step.Namespace.Length > 0 && await target.FindOnceAsync(itsNamespace, cancel) is null)
        {
            if (!paths.Contains(itsNamespace)) Reject(item, $"its namespace {step.Namespace} is neither in the backup nor in the cluster");
            return;
        }
        step.Present = await node.FindAsync(step.Path, cancel) as JsonObject;
        if (target.NewKinds.Exists(kind => kind.ApiVersion == item.ApiVersion && kind.Kind == item.Kind)) return;
        try
        {
            var document = ObjectUpdate.Decide(step.Change, ObjectUpdate.MatchesStored).Document;
            if (step.Present is null) await node.PostAsync($"{step.Collection}?dryRun=All", document, cancel);
            else step.Replacement = await node.PutAsync($"{step.Path}?dryRun=All", document, cancel) as JsonObject;
        }
        catch (CliFailure rejected)
        {
            // A conflict only says that somebody wrote the object after it was read.
            if (rejected.Status == HttpStatusCode.Conflict && step.Present is not null) return;
            // Nobody can correct what was made anew since the backup, such as a Job with another template.
            var mayBeRemade = details.HasOwners(item) || ServedKinds.Of(item.Document) is EndpointsKind or JobKind;
            var isImmutable = rejected.Status is HttpStatusCode.UnprocessableEntity or HttpStatusCode.MethodNotAllowed;
            if (step.Present is not null && mayBeRemade && isImmutable)
            {
                Display.Output.Note($"warning: the cluster keeps its own {item}: {rejected.Message}");
                steps.Remove(step);
            }
            else Reject(item, rejected.Message);
        }
    }

    void Reject(BackupItem item, string problem) => problems.Add($"item {item.Number} ({item}): {problem}");
}
