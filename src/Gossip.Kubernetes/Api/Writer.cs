using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Moves;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Api.Pods;
using Gossip.Kubernetes.Applying;
using Gossip.Kubernetes.Bounds;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using Gossip.Kubernetes.Watching;
using Gossip.Kubernetes.Webhooks;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Kubernetes.Api;

/// <summary>The write service: validates, admits and stores an object, for the API server and for host apps alike.</summary>
sealed class Writer(ClusterAccess node)
{
    /// <summary>A register's copy takes one write to the log.</summary>
    static readonly TimeSpan CopyWithin = TimeSpan.FromSeconds(2);

    /// <summary>Earlier releases accepted these writes, so they stay accepted.</summary>
    const string
        AlreadyThere = $"every namespace has this object, so {KubernetesLimitsRule.Rejects} creation: use apply or patch",
        Unconditional = $"metadata.resourceVersion is missing, so others' changes may be overwritten, and {KubernetesLimitsRule.Rejects}";

    /// <summary>Creates an object, or replaces the one that the request names.</summary>
    /// <exception cref="RequestRejected">By a webhook.</exception>
    /// <exception cref="NodeAway">The node does not respond.</exception>
    public async Task<ApiAnswer> WriteAsync(WriteRequest request, ReadOnlyMemory<byte> body, CancellationToken ct)
    {
        var (submission, refused) = await Submission.ReadAsync(body, request, node, ct);
        if (submission is null) return refused!;
        var isUnconditional = request.Path.Name.Length > 0 && Metadata(submission.Root, "resourceVersion").Length == 0;
        if (isUnconditional && submission.Kind is CustomKind) submission = submission.WithWarning(Unconditional);
        if (request.Path.Name.Length == 0) return await CreateAsync(submission, ct);
        return await ReplaceAsync(submission with { HasPrecondition = !request.MayMerge && Preconditions.AreIn(submission.Root) }, ct);
    }

    public async Task<ApiAnswer> CreateAsync(Submission submission, CancellationToken ct)
    {
        var (kind, name) = (submission.Kind, submission.Name);
        var cluster = await LookBeforeCreateAsync(submission, ct);
        if (submission.Planned is null && IsOnlyEnding(kind, cluster.Find(name)))
            await node.UntilAsync(now => !IsOnlyEnding(kind, (cluster = now).Find(name)), Deleter.DependentsWithin, ct);
        if (Terminating.RejectCreate(kind, name, cluster) is { } closed) return closed;
        if (!cluster.HasNamespace(name.Namespace)) return Statuses.NotFound(NamespaceKind.Instance, name.Namespace);
        var isStrong = kind.IsStrong || StrongWrites.Asks(submission.Manifest.Fields);
        var isLeftToOthers = isStrong && !submission.DryRun || submission.Planned is not null; // the voters know, or the plan does
        var present = isLeftToOthers ? null : node.Read(cluster).Find(kind, name.Namespace, name.Name);
        if (present is not null && !(kind.TakesSettings && cluster.Find(name) is null))
            return Statuses.AlreadyExists(kind, name.Name, isBeingDeleted: cluster.Find(name) is { Deleting: true });
        if (present is not null && kind is ServiceAccountKind or ConfigMapKind) submission = submission.WithWarning(AlreadyThere);
        var isCompleted = kind.CompleteNew(submission.Root, cluster);
        if (kind.CaveatOf(submission.Root, cluster.View) is { Length: > 0 } caveat)
            submission = submission with { Warnings = [.. submission.Warnings, caveat] };
        submission = WithClusterWarnings(submission, cluster);
        isCompleted |= CertificateRequests.NameRequester(kind, submission.Root, null, node.Admission.Requester?.Caller);
        isCompleted |= NamespaceBounds.Complete(submission.Root, null, kind, name.Namespace, cluster);
        submission = await TemplateAdmission.AdmitAsync(submission, null, node, cluster, ct);
        (submission, var refused) = Bound(submission, submission.Root, null, cluster);
        if (refused is not null) return refused;
        var (fields, template) = ContentOf(submission, cluster, isCompleted);
        if (kind.StatusIs == StatusRole.PartOfDocument)
            fields = [.. fields, .. ManifestMapper.StatusToFields(kind.Normalize(submission.Root))];
        if (submission.Manager.Applies)
            fields = [.. fields, .. ManifestMapper.ManagedToFields(submission.Root.Below("metadata", "managedFields") as JsonArray)];
        // As in Kubernetes, policies and dry runs see a Service with the address and ports that it would get.
        var tried = kind is ServiceKind ? await node.AskAsync(new CheckWrite(name, fields), ct) as WriteChecked : null;
        var allocated = tried is { Fields.IsDefault: false } ? tried.Fields : fields;
        await WriteAdmission.ValidateAsync(submission, () => WouldBe(submission, allocated), null, node, cluster, ct);
        if (submission.DryRun) return await CheckAsync(submission, fields, ct) ?? submission.Answer(201, WouldBe(submission, allocated));
        fields = await node.Conversions.StoreAsync(kind, name, fields, ct);
        var parent = cluster.Find(NamespaceKind.Instance.Name("", name.Namespace))?.Uid ?? default;
        var isDefault = name == MoveSettings.Policy && fields.Any(field => field.Path == $"data.{MoveSettings.IsDefault}");
        var request = new CreateObject(name, kind.StoredApiVersion, fields) { Template = template, Parent = parent, IsDefault = isDefault };
        if (kind.IsMadeOnce(submission.Root) && await NameClaims.TakeAsync(node, name, ct) is { } unclaimed)
        {
            if (unclaimed.Because != RefusedBecause.Unavailable) return Statuses.AlreadyExists(kind, name.Name);
            submission = submission with { Warnings = [.. submission.Warnings, NameClaims.Unclaimed] };
        }
        foreach (var old in kind.Expired(cluster, node.Clock.GetUtcNow()))
            await node.AskAsync(new DeleteObject(old.Name, null) { Only = old.Uid }, ct);
        var reply = await node.Quotas.StoreAsync(request, submission, submission.Root, null, cluster, ct);
        // By its copy this node knows that the name is a register's, and where the client's next request belongs.
        if (!kind.IsStrong && isStrong && reply is ObjectStored or Refused { Because: RefusedBecause.AlreadyExists })
            await node.UntilAsync(now => now.Find(name) is not null, CopyWithin, ct);
        return await ShowAsync(reply, 201, submission, ct);
    }

    static Submission WithClusterWarnings(Submission submission, ClusterIndex cluster)
    {
        if (submission.OfStatus) return submission;
        var failover = FailoverWarnings.OfWrites([new(submission.Name, submission.Manifest.Fields)], cluster.View);
        return submission with { Warnings = [.. submission.Warnings, .. failover, .. SleepWarnings.Of(submission, cluster.View)] };
    }

    /// <summary>Before a create is rejected, checks that another node has not just created its namespace, or deleted the name.</summary>
    async Task<ClusterIndex> LookBeforeCreateAsync(Submission submission, CancellationToken ct)
    {
        var name = submission.Name;
        var cluster = submission.Cluster ?? await node.LookAsync(ct);
        if (submission.Planned is { } planned) return planned.Assume(cluster, name.Namespace);
        if (!cluster.HasNamespace(name.Namespace)) cluster = await node.RefreshAsync(NamespaceKind.Instance.Name("", name.Namespace), ct);
        return cluster.Find(name) is not null || submission.DryRun ? await node.RefreshAsync(name, ct) : cluster;
    }

    /// <param name="madeOf">
    /// What the submission was made of: refused with 409 when somebody has written since. Null for whatever is now.
    /// </param>
    public async Task<ApiAnswer> ReplaceAsync(Submission submission, CancellationToken ct, Found? madeOf = null)
    {
        var (kind, name, root) = (submission.Kind, submission.Name, submission.Root);
        var (uid, version) = (Metadata(root, "uid"), Metadata(root, "resourceVersion"));
        if ((madeOf ?? await node.FindAsync(kind, name.Namespace, name.Name, ct, version)) is not { } found)
            return Statuses.NotFound(kind, name.Name);
        var (cluster, held, present) = (found.Cluster, found.Held, found.Shown.Parse());
        if (uid.Length > 0 && uid != Metadata(present, "uid"))
            return Statuses.Conflict(
                kind, name.Name, $"Precondition failed: UID in precondition: {uid}, UID in object meta: {Metadata(present, "uid")}");
        if (version.Length > 0 && !found.IsAt(version)) return Statuses.Conflict(kind, name.Name);
        if (version.Length > 0 && version != found.Shown.Version && OwnerReferences.NamesOtherController(kind, root, present))
            return Statuses.Conflict(kind, name.Name);
        if (IsOnlyEnding(kind, held)) return Statuses.NotFound(kind, name.Name);
        if (await DeletedOwners.RejectAsync(node, submission, present, ct) is { } outdated) return outdated;
        if (found.StoredApart is { } apart) return await WritePodMetadataAsync(submission, apart, found, present, ct);
        if (held is null && !kind.TakesSettings) return Statuses.NotAllowed(kind.WhyNotWritten(name.Name, present));
        if (submission.OfStatus && kind is WorkloadKind) return await WorkloadStatusWrites.WriteAsync(node, submission, found, ct);
        if (submission.OfStatus && madeOf is null) root = StatusWrites.KeepOmitted(root, present);
        var isCompleted = !submission.OfStatus && NamespaceBounds.Complete(root, present, kind, name.Namespace, cluster);
        isCompleted |= CertificateRequests.NameRequester(kind, root, present, node.Admission.Requester?.Caller);
        var wanted = submission.OfStatus
            ? StatusWrites.WithMetadata(WithStatus(present, root["status"]), root, kind) : TokenVolume.AsIn(present, kind.AsShown(root));
        if (kind.ForbiddenChanges(present, wanted).Concat(Terminating.NewFinalizers(present, wanted)).ToArray() is { Length: > 0 } changes)
            return Statuses.Invalid(kind, name.Name,
                [.. changes.Select(change => new ManifestFault("", 1, default, "", change.Field, change.Reason, change.Message))]);
        if (!kind.IsStrong && (!submission.OfStatus || StatusWrites.TakesMetadata(kind)) && held is not null
            && StrongWrites.Asks(held.Fields)
                != StrongWrites.Asks(submission.OfStatus ? ManifestMapper.ToFields(wanted, kind) : submission.Manifest.Fields))
            return Statuses.InvalidOptions(kind.Kind, "metadata.annotations",
                $"{StrongWrites.Annotation} cannot be changed: delete the object and create it again");
        var admitted = await TemplateAdmission.AdmitAsync(submission, held, node, cluster, ct);
        (submission, var refused) = ReferenceEquals(admitted, submission)
            ? Bound(submission, wanted, present, cluster)
            : Bound(admitted, kind.AsShown(admitted.Root), kind.AsShown(ManifestMapper.ToJson(held!)), cluster);
        if (refused is not null) return refused;
        var warnings = kind.ChangeWarnings(present, wanted, cluster.View)
            .Concat(KubernetesLimitsRule.ChangeWarnings(kind, present, wanted));
        submission = WithClusterWarnings(submission with { Warnings = [.. submission.Warnings, .. warnings] }, cluster);
        var managers = ManagersAfter(submission, present, wanted);
        var allocated = await WithAllocatedAsync(submission, wanted, ct);
        JsonObject Result() => WouldBecome((JsonObject)allocated.DeepClone(), present, managers, submission);
        await WriteAdmission.ValidateAsync(submission, Result, present, node, cluster, ct);
        // Storing a built-in object would give it another uid.
        if (held is null && JsonNode.DeepEquals(Result(), present)) return submission.Answer(200, present);
        var (fields, template) = submission.OfStatus ? (ManifestMapper.ToFields(wanted, kind), null)
            : ContentOf(submission, cluster, isCompleted);
        if (held is not null && UnchangedFields.KeepSpelling(held, kind, fields) is { } same) (fields, template) = (same, null);
        if (held is not null && submission.OfStatus && kind is CustomKind { HasConversionWebhook: false })
            fields = UnchangedFields.KeepDesiredState(held, fields);
        var update = BarePodUpdate.Of(submission, held, fields);
        if (update.Rejection is { } rejection) return rejection;
        submission = submission with { Warnings = [.. submission.Warnings, .. update.Warnings] };
        // What a document does not say is not taken out by it: a status is written apart, and managers have entries of their own.
        fields = [.. fields, .. ManifestMapper.StatusToFields(StatusAfter(submission, held, wanted)),
            .. ManifestMapper.ManagedToFields(managers)];
        if (submission.DryRun) return await CheckAsync(submission, fields, ct) ?? submission.Answer(200, Result());
        fields = await node.Conversions.StoreAsync(kind, name, fields, ct);
        if (held is not null) fields = UnchangedFields.KeepRest(held, fields);
        // The version shown may be that of the pod or node; the object's own, as of the same view, is what must not have moved.
        Request request = held is null
            ? new CreateObject(name, kind.StoredApiVersion, fields) { Template = template }
            : new ReplaceObject(name, version.Length > 0 || madeOf is not null ? held.Version : 0, fields)
            { Template = template, KeepsPod = update.KeepsPod, RaisesGeneration = KindGenerations.IsRaised(kind, held, fields) };
        var reply = await node.Quotas.StoreAsync(submission.Mark(request), submission, wanted, present, cluster, ct);
        var isFinalized = reply is ObjectStored && held is { Deleting: true } && (await node.LookAsync(ct)).Object(held.Uid) is null;
        var answer = isFinalized ? submission.Answer(200, Result()) : await ShowAsync(reply, 200, submission, ct);
        kind.AsUpdated(answer.Body, present);
        return answer;
    }

    /// <summary>As in Kubernetes, policies and dry runs see an updated Service with the address and ports that it keeps.</summary>
    async Task<JsonObject> WithAllocatedAsync(Submission update, JsonObject wanted, CancellationToken ct)
    {
        var (kind, name) = (update.Kind, update.Name);
        if (kind is not ServiceKind || update.OfStatus) return wanted;
        var tried = await node.AskAsync(new CheckWrite(name, update.Manifest.Fields), ct);
        if (tried is not WriteChecked { Fields: { IsDefault: false } fields }) return wanted;
        var allocated = (JsonObject)wanted.DeepClone();
        allocated["spec"] = kind.AsShown(ManifestMapper.ToJson(name, kind.ApiVersion, fields))["spec"]?.DeepClone();
        return allocated;
    }

    /// <summary>The rejection that the node would give the write; null if it would take it.</summary>
    async Task<ApiAnswer?> CheckAsync(Submission submission, ImmutableArray<ObjectField> fields, CancellationToken ct)
    {
        var (kind, name) = (submission.Kind, submission.Name);
        var refused = kind.IsStrong || StrongWrites.Asks(fields)
            ? StrongWrites.Check(new ReplaceObject(name, 0, fields))
            : await node.AskAsync(new CheckWrite(name, fields), ct) as Refused;
        return refused is null ? null : Statuses.From(refused, kind, name.Name);
    }

    async Task<ApiAnswer> WritePodMetadataAsync(
        Submission submission, ObjectName apart, Found found, JsonObject present, CancellationToken ct)
    {
        var (kind, name) = (submission.Kind, submission.Name);
        var wanted = TokenVolume.AsIn(present, kind.AsShown(submission.Root));
        if (!PodMetadataWrites.ChangesOnlyMetadata(kind.AsShown(present), wanted))
            return Statuses.NotAllowed(kind.WhyNotWritten(name.Name, present));
        submission = submission with { Warnings = [] }; // they are about the template
        var managers = ManagersAfter(submission, present, wanted);
        JsonObject Result() => WouldBecome((JsonObject)wanted.DeepClone(), present, managers, submission);
        await WriteAdmission.ValidateAsync(submission, Result, present, node, found.Cluster, ct);
        if (submission.DryRun || JsonNode.DeepEquals(Result(), present)) return submission.Answer(200, Result());
        var reply = await node.AskAsync(submission.Mark(PodMetadataWrites.Of(apart, found, wanted, managers)), ct);
        if (reply is ObjectStored stored) reply = await PodMetadataWrites.SetOwnersAsync(node, found, wanted, stored, ct);
        return reply is Refused { Because: RefusedBecause.AlreadyExists }
            ? Statuses.Conflict(kind, name.Name)
            : await ShowAsync(reply, 200, submission, ct);
    }

    /// <summary>
    /// A deleted workload stays until its pods have ended. In Kubernetes it is gone at once, and Helm creates its next hook right away.
    /// </summary>
    static bool IsOnlyEnding(ServedKind kind, ObjectView? held) =>
        kind.HasDerived && held is { Deleting: true } && held[Fields.Finalizers] is null;

    /// <summary>What its namespace says to it, and whether Gossip supports it: it is rejected, or goes on with warnings.</summary>
    /// <param name="root">As it would be.</param>
    (Submission Submission, ApiAnswer? Refused) Bound(Submission submission, JsonObject root, JsonObject? present, ClusterIndex cluster)
    {
        var (kind, name) = (submission.Kind, submission.Name);
        if (NamespaceBounds.Refuse(root, present, kind, name, cluster) is { } refused) return (submission, refused);
        if (NamespaceBounds.Warning(root, kind, name.Namespace, cluster) is { } forbidden)
            submission = submission with { Warnings = [.. submission.Warnings, forbidden] };
        var security = PodSecurity.Judge(root, present, kind, name, cluster, node.PodSecurity, node.Admission.Requester);
        if (security.Warning.Length > 0) submission = submission with { Warnings = [.. submission.Warnings, security.Warning] };
        submission = submission with { Note = security.Note };
        if (security.Refused is { } insecure) return (submission, insecure with { Note = security.Note });
        return (submission, UnsupportedWrites.Reject(submission, root, present, cluster, node.Admission.Requester));
    }

    /// <summary>Where the status is after a write that is not one of the status alone.</summary>
    static JsonObject StatusAfter(Submission submission, ObjectView? held, JsonObject wanted) => submission.Kind.StatusIs switch
    {
        StatusRole.PartOfDocument => wanted,
        StatusRole.WrittenApart => submission.OfStatus ? wanted : held is null ? [] : ManifestMapper.ToJson(held),
        _ => [],
    };

    /// <summary>
    /// Who applies has said who owns what. Who sends other entries than those shown wants them so; else changes are followed.
    /// </summary>
    JsonArray ManagersAfter(Submission submission, JsonObject present, JsonObject wanted)
    {
        var (sent, before) = (submission.Root.Below("metadata", "managedFields") as JsonArray, present.Below("metadata", "managedFields"));
        if (sent is [JsonObject { Count: 0 }]) return []; // Kubernetes' way to clear them
        return sent is not null && (submission.Manager.Applies || !JsonNode.DeepEquals(sent, before))
            ? sent
            : Ownership.AfterUpdate(present, wanted, submission.Manager, submission.Kind, node.Clock.GetUtcNow());
    }

    async Task<ApiAnswer> ShowAsync(Reply reply, int code, Submission submission, CancellationToken ct)
    {
        var (kind, name) = (submission.Kind, submission.Name);
        if (reply is Refused refused) return Statuses.From(refused, kind, name.Name);
        if (reply is ObjectStored { Warning: { Length: > 0 } warning })
            submission = submission with { Warnings = [.. submission.Warnings, warning] };
        var cluster = await node.LookAsync(ct);
        var written = reply is ObjectStored { Object: var decided } && (kind.IsStrong || decided.Count > 0)
            ? Shown.Of(kind, kind.EntryOf(decided, cluster), null, ShownObject.Text(decided.Version))
            : node.Read(cluster).Look(kind, name.Namespace, name.Name);
        var shown = written is null ? null : (await node.ShowAsync(kind, written, ct)).Parse();
        // Somebody may have deleted it in between; it was stored all the same.
        shown ??= reply is ObjectStored stored ? ManifestMapper.ToJson(stored.Object) : submission.Root;
        return submission.Answer(code, code == 201 ? kind.AsCreated(shown) : shown);
    }

    /// <summary>What is written: the document without what this server put into it when it was read.</summary>
    /// <param name="isChanged">It is another than when it was read.</param>
    static (ImmutableArray<ObjectField> Fields, ParsedTemplate? Template) ContentOf(Submission submission, ClusterIndex cluster,
        bool isChanged)
    {
        if (!submission.Kind.TakeOutShown(submission.Root, cluster) && !isChanged)
            return (submission.Manifest.Fields, submission.Manifest.Template);
        return (ManifestMapper.ToFields(submission.Root, submission.Kind), null);
    }

    JsonObject WouldBe(Submission submission, ImmutableArray<ObjectField> fields)
    {
        var kind = submission.Kind;
        var root = kind.AsShown(kind.AsWritten(ManifestMapper.ToJson(submission.Name, kind.ApiVersion, fields)));
        var metadata = (JsonObject)root["metadata"]!;
        metadata["uid"] = Guid.NewGuid().ToString();
        metadata["generation"] = 1;
        metadata["creationTimestamp"] = ShownTime.Of(node.Clock.GetUtcNow().ToUnixTimeMilliseconds());
        kind.AddDerived(root);
        return root;
    }

    /// <summary>What a write would leave: what only this server says stays as it is, but that a change of the spec is counted.</summary>
    static JsonObject WouldBecome(JsonObject wanted, JsonObject present, JsonArray managers, Submission submission)
    {
        var (metadata, before) = ((JsonObject)wanted["metadata"]!, present["metadata"] as JsonObject ?? []);
        foreach (var field in DocumentFields.ServerSet)
        {
            metadata.Remove(field);
            if (before[field] is { } said) metadata[field] = said.DeepClone();
        }
        submission.Kind.AddDerived(wanted);
        if (managers.Count > 0) metadata["managedFields"] = managers.DeepClone();
        if (metadata["generation"].AsInteger() is { } generation && !JsonNode.DeepEquals(wanted["spec"], present["spec"]))
            metadata["generation"] = generation + 1;
        var writesStatus = submission.OfStatus || submission.Kind.StatusIs == StatusRole.PartOfDocument;
        return writesStatus ? wanted : WithStatus(wanted, present["status"]);
    }

    static JsonObject WithStatus(JsonObject document, JsonNode? status)
    {
        var made = (JsonObject)document.DeepClone();
        made.Remove("status");
        if (status is not null) made["status"] = status.DeepClone();
        return made;
    }

    static string Metadata(JsonObject root, string field) => root.Below("metadata", field).AsText();
}
