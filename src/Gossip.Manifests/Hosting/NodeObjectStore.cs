using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Formats.Applying;
using Gossip.Formats.Score;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Hosting;

/// <summary>
/// The cluster's objects, through the node in this process and with its checks. The package Gossip.Kubernetes overrides the writes, to
/// add the API server's checks and kinds, which need ASP.NET.
/// </summary>
class NodeObjectStore(GossipNode node) : IObjectStore
{
    /// <summary>The kinds that need nothing from the API server before they are stored, with their API versions.</summary>
    static readonly Dictionary<string, string> Versions = new(StringComparer.Ordinal)
    {
        ["ConfigMap"] = "v1",
        ["Namespace"] = "v1",
        ["PersistentVolume"] = "v1",
        ["PersistentVolumeClaim"] = "v1",
        ["Pod"] = "v1",
        ["Secret"] = "v1",
        ["Service"] = "v1",
        ["ServiceAccount"] = "v1",
        ["DaemonSet"] = "apps/v1",
        ["Deployment"] = "apps/v1",
        ["StatefulSet"] = "apps/v1",
        ["CronJob"] = "batch/v1",
        ["Job"] = "batch/v1",
        ["Ingress"] = "networking.k8s.io/v1",
        ["NetworkPolicy"] = "networking.k8s.io/v1",
        ["PodDisruptionBudget"] = "policy/v1",
    };

    /// <summary>Hosts that start together apply before their voters are elected.</summary>
    protected static readonly TimeSpan VotersWait = TimeSpan.FromSeconds(30), RetryDelay = TimeSpan.FromMilliseconds(500);

    public TimeProvider Time => node.App.Time;

    /// <summary>The set with the errors and warnings of its documents.</summary>
    public virtual ManifestSet Validate(ManifestSet set, string defaultNamespace)
    {
        var (application, seen) = (new Application(FileFormats.Kubernetes, "", defaultNamespace), new HashSet<ObjectName>());
        var faults = from manifest in set.Manifests
                     let name = application.NameOf(manifest)
                     let problem = seen.Add(name) ? Check(name, manifest.Root) : "is defined twice: rename or remove one"
                     where problem is not null
                     select manifest.Fault("", FaultReason.Invalid, problem) with { Document = 0 };
        return set with { Faults = [.. set.Faults, .. faults] };
    }

    /// <summary>The API server stores no defaults. Writing back one that a file spells out would replace the pods.</summary>
    public virtual bool Matches(JsonObject present, JsonObject document) => NormalForms.Of(document)
        .All(field => ObjectUpdate.Contains(present[field.Key], field.Value, mayLack: field.Key is "spec" or "type"));

    /// <summary>Why a node would reject the object; null if it would not.</summary>
    static string? Check(ObjectName name, JsonObject document)
    {
        if (!Versions.TryGetValue(name.Kind, out var version))
            return $"the kind '{name.Kind}' is not supported here: add the package Gossip.Kubernetes and call AddGossipManifests, "
                + $"or use one of {string.Join(", ", Versions.Keys)}";
        if (document["apiVersion"].AsText() != version) return $"apiVersion: must be {version}";
        if ((name.Kind == "Service" ? Names.ServiceName(name.Name) : Names.Subdomain(name.Name)) is { } problem)
            return $"metadata.name: {problem}";
        return ObjectRules.Check(name, FieldsOf(document))?.Message ?? CommonErrors.In(document).FirstOrDefault();
    }

    public virtual async Task<JsonObject?> FindAsync(ObjectName name, CancellationToken cancel)
    {
        await node.AskAsync(new RefreshObject(name), cancel);
        if ((await node.LookAsync(cancel)).ObjectIndex.Find(name) is not { } held) return null;
        var document = DocumentFields.ToJson(name, held.ApiVersion, held.Fields);
        document["metadata"]!["resourceVersion"] = (held.Count > 0 ? held.Count : held.Version).ToString(CultureInfo.InvariantCulture);
        if (held.Deleting) document["metadata"]!["deletionTimestamp"] = "";
        return document;
    }

    public async Task<IReadOnlyList<Inventory>> InventoriesAsync(string @namespace, CancellationToken cancel) =>
    [
        .. (await node.LookAsync(cancel)).ObjectIndex.OfKind(ConfigMapKind.Kind, @namespace)
            .Where(held => held is { Deleting: false, NameConflict: false })
            .Where(held => held.Name.Name.StartsWith("gossip.", StringComparison.Ordinal))
            .Select(held => Inventory.Read(DocumentFields.ToJson(held.Name, held.ApiVersion, held.Fields))).OfType<Inventory>(),
    ];

    public virtual async Task<bool> CreateAsync(ObjectName name, JsonObject document, CancellationToken cancel)
    {
        await EnforcePodSecurityAsync(name, document, cancel);
        return await AskAsync(name, new CreateObject(name, document["apiVersion"].AsText(), FieldsOf(document)), cancel);
    }

    public virtual async Task<bool> ReplaceAsync(ObjectName name, JsonObject document, bool hasPrecondition, CancellationToken cancel)
    {
        await EnforcePodSecurityAsync(name, document, cancel);
        var text = document.Below("metadata", "resourceVersion").AsText();
        var version = ulong.TryParse(text, CultureInfo.InvariantCulture, out var read) ? read : 0;
        return await AskAsync(name, new ReplaceObject(name, version, FieldsOf(document)) { HasPrecondition = hasPrecondition }, cancel);
    }

    public virtual async Task<Rejection?> CheckReplaceAsync(ObjectName name, JsonObject document, CancellationToken cancel)
    {
        var problem = await node.AskAsync(new CheckWrite(name, FieldsOf(document)), cancel)
            is Refused { Because: RefusedBecause.Invalid } invalid
            ? invalid.Message
            : CommonErrors.InChange(await FindAsync(name, cancel), NormalForms.Of(document));
        return problem is null ? await CheckCreateAsync(name, document, null, cancel) : new Rejection(problem, IsInvalid: true);
    }

    /// <summary>Of admission, this store has only Pod Security.</summary>
    public virtual async Task<Rejection?> CheckCreateAsync(
        ObjectName name, JsonObject document, JsonObject? @namespace, CancellationToken cancel)
    {
        if (PodTemplates.Of(document) is null) return null;
        @namespace ??= await FindAsync(new("Namespace", "", name.Namespace), cancel);
        return UserPods.Violations(document, @namespace, SecurityLevel.Privileged) is { Length: > 0 } violations
            ? new Rejection($"it violates PodSecurity, at its namespace's Pod Security level: {violations}", IsInvalid: false)
            : null;
    }

    public virtual Task<Rejection?> CheckDeleteAsync(ObjectName name, CancellationToken cancel) => Task.FromResult<Rejection?>(null);

    public virtual Task<bool> DeleteAsync(ObjectName name, CancellationToken cancel) =>
        AskAsync(name, new DeleteObject(name, null), cancel);

    public async Task<string> LogAsync(string @namespace, string pod, string container, LogQuery query, CancellationToken cancel)
    {
        using var log = new MemoryStream();
        try
        {
            await node.Pods.ReadLogsAsync(@namespace, pod, container, query, log, cancel);
        }
        catch (PodAccessException)
        {
            // The pod or its node is gone. What has arrived is still of use.
        }
        return Encoding.UTF8.GetString(log.ToArray());
    }

    public async Task<Readiness> ReadinessAsync(ObjectName name, CancellationToken cancel) =>
        Readiness.Of(name, await node.LookAsync(cancel));

    async Task EnforcePodSecurityAsync(ObjectName name, JsonObject document, CancellationToken cancel)
    {
        if (await CheckCreateAsync(name, document, null, cancel) is { } rejection)
            throw new GossipRefusedException($"{name} was rejected: {rejection.Message}");
    }

    static ImmutableArray<ObjectField> FieldsOf(JsonObject document) => DocumentFields.Of(NormalForms.Of(document));

    async Task<bool> AskAsync(ObjectName name, Request request, CancellationToken cancel)
    {
        for (var started = Time.GetTimestamp(); ; await Task.Delay(RetryDelay, Time, cancel))
        {
            if (await node.AskAsync(request, cancel) is not Refused refused) return true;
            if (refused.Because is RefusedBecause.AlreadyExists or RefusedBecause.Conflict) return false;
            if (refused.Because is RefusedBecause.NotFound && request is not CreateObject) return false;
            if (refused.Because is not RefusedBecause.Unavailable || Time.GetElapsedTime(started) > VotersWait)
                throw new GossipRefusedException($"{name} was rejected: {refused.Message}");
        }
    }
}
