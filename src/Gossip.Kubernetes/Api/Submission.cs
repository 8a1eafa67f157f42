using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Applying;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Api;

/// <summary>An object that a client sent, read and checked.</summary>
sealed record Submission(
    ServedKind Kind, ObjectName Name, Manifest Manifest, IReadOnlyList<string> Warnings, FieldManager Manager, bool DryRun)
{
    /// <summary>Only its status is meant.</summary>
    public bool OfStatus => Manager.Subresource is ManifestMapper.Status or StatusWrites.Approval;

    public JsonObject Root => Manifest.Root;

    /// <summary>The client itself named a resourceVersion or a uid, or tested a value.</summary>
    public bool HasPrecondition { get; init; }

    /// <inheritdoc cref="WriteRequest.Planned"/>
    public PlannedCreate? Planned { get; init; }

    public WriteDeadline Deadline { get; init; } = new();

    /// <summary>The view that it was checked against a moment ago. Null if a webhook or a rule may have taken long since.</summary>
    public ClusterIndex? Cluster { get; init; }

    /// <summary>For the audit log.</summary>
    public string Note { get; init; } = "";

    /// <summary>Passes the client's precondition on to the node.</summary>
    public Request Mark(Request write) => write switch
    {
        CreateObject create => create with { HasPrecondition = HasPrecondition },
        ReplaceObject replace => replace with { HasPrecondition = HasPrecondition },
        _ => write,
    };

    public Submission WithWarning(string warning) => this with { Warnings = [.. Warnings, warning] };

    /// <summary>With all that is to be said about it.</summary>
    public ApiAnswer Answer(int code, JsonObject body) => new(code, body) { Warnings = Warnings, Note = Note };

    /// <summary>What Kubernetes keeps of a longer prefix: a name of 63 letters without the suffix.</summary>
    const int SuffixLength = 5, PrefixMax = 63 - SuffixLength;

    /// <summary>What this rule rejects cannot be decoded, so no webhook sees it.</summary>
    static readonly string TypesRule = new FieldTypesRule().Name;

    /// <summary>Letters and digits that spell no words, as Kubernetes takes them.</summary>
    const string SuffixLetters = "bcdfghjklmnpqrstvwxz2456789";

    /// <summary>The submission, or the answer that refuses it. Mutating webhooks come first, because they may make it valid.</summary>
    /// <param name="madeOf">What a patch was laid over: its unknown fields are not the patch's fault. Null for a whole document.</param>
    /// <param name="creates">It is a new object, although the path names it.</param>
    /// <exception cref="RequestRejected">By a webhook.</exception>
    public static async Task<(Submission? Submission, ApiAnswer? Refused)> ReadAsync(
        ReadOnlyMemory<byte> body, WriteRequest write, ClusterAccess node, CancellationToken ct,
        JsonObject? madeOf = null, bool creates = false)
    {
        var (path, kind) = (write.Path, write.Path.Kind);
        if (write.DryRun is not ("" or "All"))
            return (null, Statuses.InvalidOptions("CreateOptions", "dryRun", $"is '{write.DryRun}': must be All"));
        var (set, refused) = Parse(body.Span, path, out var isNameGenerated);
        if (set is null) return (null, refused);
        (var warnings, refused) = Unknown(set, write.FieldValidation, madeOf);
        if (set.Faults.Any(fault => fault.Rule == TypesRule)) refused = Statuses.Invalid(kind, set.Manifests[0].Name, set.Faults);
        if (refused is not null) return (null, refused);

        var (isUpdate, dryRun) = (path.Name.Length > 0 && !creates, write.DryRun == "All");
        var cluster = await node.LookAsync(ct);
        var request = new AdmissionRequest(
            write.Planned?.Assume(cluster, path.Namespace) ?? cluster, isUpdate ? Operation.Update : Operation.Create, kind,
            kind.Name(path.Namespace, set.Manifests[0].Name), path.Subresource) { DryRun = dryRun };
        var isIntercepted = node.Admission.Intercepts(request);
        if (isUpdate && (isIntercepted || set.Faults.Any(IdleTimeoutRule.IsBadValue)))
        {
            madeOf ??= (await node.FindAsync(kind, path.Namespace, path.Name, ct))?.Shown.Parse();
            if (madeOf is null) return (null, Statuses.NotFound(kind, path.Name));
        }
        var root = set.Manifests[0].Root;
        if (isIntercepted && await WriteAdmission.MutateAsync(request, root, madeOf, isNameGenerated, node, ct) is { } mutated)
            (set, refused) = Parse(JsonBytes.Of(mutated), path, out _);
        if (set is null) return (null, refused);
        var manifest = set.Manifests[0];
        List<ManifestFault> faults = [.. IdleTimeoutRule.Ratchet(set.Faults, manifest.Root, madeOf)];
        var name = kind.Name(path.Namespace, manifest.Name);
        var submission = new Submission(kind, name, manifest, warnings, write.Manager, dryRun)
        {
            Planned = write.Planned,
            Deadline = request.Deadline,
            Cluster = isIntercepted || isUpdate || kind is CustomKind ? null : cluster,
        };
        var isTooLarge = faults.Exists(fault => fault.Reason == FaultReason.TooLarge);
        if (kind is CustomKind custom && !isTooLarge)
            faults.AddRange(await submission.MismatchesAsync(custom, request, madeOf, node, ct));
        return faults.Count > 0 ? (null, Statuses.Invalid(kind, manifest.Name, faults)) : (submission, null);
    }

    /// <summary>Where it does not fit its schema. A restore gets warnings instead.</summary>
    /// <param name="old">Null if it has not been read.</param>
    async Task<List<ManifestFault>> MismatchesAsync(
        CustomKind kind, AdmissionRequest request, JsonObject? old, ClusterAccess node, CancellationToken ct)
    {
        var normal = kind.Normalize(Root);
        var faults = await CheckAsync();
        // Most updates are valid as a whole, and need no stored object here.
        if (faults.Count > 0 && old is null && request.Operation == Operation.Update)
        {
            old = (await node.FindAsync(kind, Name.Namespace, Name.Name, ct))?.Shown.Parse()
                ?? throw new RequestRejected(Statuses.NotFound(kind, Name.Name));
            faults = await CheckAsync();
        }
        if (faults.Count == 0) return faults;
        if (node.Admission.Requester is not { } requester || !requester.MaySkipRulesOf(kind, request.Cluster)) return faults;
        foreach (var fault in faults)
            requester.Warn($"{Requester.NotEnforced}{kind.Kind} {Name.Name} is invalid: {fault.Field}: {fault.Message}");
        return [];

        ValueTask<List<ManifestFault>> CheckAsync() =>
            Deadline.RunAsync(meter => SchemaMismatches.Of(kind, Manifest, normal, old, meter), ct);
    }

    /// <summary>The same write of another document, which webhooks made of this one.</summary>
    /// <exception cref="RequestRejected">It is not valid.</exception>
    public Submission With(JsonObject root)
    {
        var (set, refused) = Parse(JsonBytes.Of(root), new ResourcePath(Kind, Name.Namespace, Name.Name, ""), out _);
        return set is not null && IdleTimeoutRule.Ratchet(set.Faults, root, Root) is []
            ? this with { Manifest = set.Manifests[0] }
            : throw new RequestRejected(refused ?? Statuses.Invalid(Kind, Name.Name, set!.Faults));
    }

    /// <summary>One object of the path's kind with its faults, or the answer if the body is not that.</summary>
    static (ManifestSet? Set, ApiAnswer? Refused) Parse(ReadOnlySpan<byte> body, ResourcePath path, out bool isNameGenerated)
    {
        isNameGenerated = false;
        var (kind, set) = (path.Kind, ManifestReader.Read("request body", body));
        if (!set.Faults.IsEmpty) return (null, Statuses.Invalid(null, "", set.Faults));
        if (set.Manifests is not [var manifest])
            return (null, Statuses.BadRequest($"the body holds {set.Manifests.Length} objects: send one"));
        var root = manifest.Root;
        if (manifest.Kind.Length == 0) root["kind"] = kind.Kind;
        if (manifest.ApiVersion.Length == 0) root["apiVersion"] = kind.ApiVersion;
        if (manifest.Kind != kind.Kind || manifest.ApiVersion != kind.ApiVersion)
            return (null, Statuses.WrongKind(manifest.Kind, manifest.ApiVersion, $"a {kind.Kind}", kind.ApiVersion));
        if (root["metadata"] is null) root["metadata"] = new JsonObject();
        isNameGenerated = path.Name.Length == 0 && root.Below("metadata", "name").AsText().Length == 0;
        if (root["metadata"] is JsonObject metadata && Complete(metadata, path) is { } problem) return (null, Statuses.BadRequest(problem));
        // Only a write to its subresource sets the status, so only that is judged by it.
        if (kind.StatusIs == StatusRole.WrittenApart && path.Subresource.Length == 0) root.Remove(ManifestMapper.Status);
        if (kind is PodKind && root["spec"] is JsonObject spec) TokenVolume.RestoreForMounts(spec);
        return (ManifestValidator.Check(set, path.Namespace.Length > 0 ? path.Namespace : ManifestValidator.DefaultNamespace, kind), null);
    }

    /// <summary>Fills in what the path says; the problem, if the two disagree.</summary>
    static string? Complete(JsonObject metadata, ResourcePath path)
    {
        var (name, @namespace) = (metadata["name"].AsText(), metadata["namespace"].AsText());
        if (!path.Kind.Namespaced) metadata.Remove("namespace");
        else if (@namespace.Length == 0) metadata["namespace"] = path.Namespace;
        else if (@namespace != path.Namespace)
            return "the namespace of the provided object does not match the namespace sent on the request: "
                + $"{@namespace} is not {path.Namespace}";
        if (path.Name.Length > 0)
        {
            if (name.Length == 0) metadata["name"] = path.Name;
            return name.Length == 0 || name == path.Name
                ? null
                : $"the name of the object ({name}) does not match the name on the URL ({path.Name})";
        }
        if (name.Length == 0 && metadata["generateName"].AsText() is { Length: > 0 } prefix)
            metadata["name"] = (prefix.Length > PrefixMax ? prefix[..PrefixMax] : prefix)
                + new string(Random.Shared.GetItems(SuffixLetters.AsSpan(), SuffixLength));
        return null;
    }

    /// <summary>
    /// Strict, which kubectl asks for, refuses unknown fields, as Kubernetes does. Otherwise they are kept, with a warning or without.
    /// </summary>
    static (IReadOnlyList<string> Warnings, ApiAnswer? Refused) Unknown(ManifestSet set, string validation, JsonObject? madeOf)
    {
        var unknown = set.Warnings.Where(warning => warning.Reason == FaultReason.UnknownField && !IsAt(warning.Field, madeOf))
            .Select(warning => $"unknown field \"{warning.Field}\"")
            .Concat(set.Warnings.Where(one => one.Reason == FaultReason.Duplicate).Select(one => $"duplicate field \"{one.Field}\""))
            .ToArray();
        var others = set.Warnings.Where(warning => warning.Reason is not (FaultReason.UnknownField or FaultReason.Duplicate))
            .Select(warning => $"{warning.Field} {warning.Message}");
        return validation switch
        {
            "Strict" when unknown.Length > 0 => ([], Statuses.BadRequest($"strict decoding error: {string.Join(", ", unknown)}")),
            "" or "Warn" or "Strict" => ([.. unknown, .. others], null),
            "Ignore" => ([.. others], null),
            _ => ([], Statuses.BadRequest($"fieldValidation is '{validation}': must be Strict, Warn or Ignore")),
        };
    }

    /// <summary>Whether a document has something at the path of a finding.</summary>
    static bool IsAt(string field, JsonNode? document)
    {
        foreach (var step in field.Split(['.', '[', ']'], StringSplitOptions.RemoveEmptyEntries))
            document = document is JsonArray items && int.TryParse(step, NumberStyles.None, CultureInfo.InvariantCulture, out var at)
                ? at < items.Count ? items[at] : null
                : document.Below(step);
        return document is not null;
    }
}
