using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

/// <summary>A place where a document sets one of the <see cref="UnsupportedFields"/>.</summary>
/// <param name="Identity">The field and its value without list indexes, so that it stays the same when a list is reordered.</param>
sealed record UnsupportedUse(string Field, JsonNode Value, string Remedy, string Identity)
{
    public string Message => $"is not supported: {Remedy}";
}

/// <summary>
/// The Kubernetes fields that ask for something which Gossip does not provide. A write that adds one is rejected, because the object
/// would run with less than it asked for. Earlier releases stored them, so an update may keep those that its object has.
/// </summary>
static class UnsupportedFields
{
    const string Containers = "spec.containers|initContainers|ephemeralContainers", Handlers = "livenessProbe|readinessProbe|startupProbe";
    const string Ephemeral = "spec.volumes.ephemeral.volumeClaimTemplate.spec", Files = "configMap|secret|downwardAPI";
    const string Remove = "remove it", UseFsGroup = "remove it, and set securityContext.fsGroup";
    const string UseDefaultSeccomp = "use the type RuntimeDefault", UseIpv4 = "Services have only IPv4 addresses, so remove it";

    /// <param name="Steps">Keys. A step may list several with <c>|</c>, and one that ends in <c>*</c> is a prefix.</param>
    /// <param name="Harmless">Values that ask for what Gossip does anyway. Without any, those are false and 0.</param>
    sealed record Entry(string[] Steps, string Remedy, string[] Harmless)
    {
        public Func<JsonObject, bool> AppliesTo { get; init; } = _ => true;

        /// <summary>Chooses among what the steps find, by its path and its value.</summary>
        public Func<string, string, bool> Selects { get; init; } = (_, _) => true;
    }

    static readonly Entry[] OfClaim =
    [
        Field("spec.dataSource|dataSourceRef", "the volume would start empty. Remove it, and see 'gossip volume cp --help'"),
        Field("spec.volumeMode", "there are no block volumes, so use Filesystem", "Filesystem"),
        Field("spec.volumeAttributesClassName", Remove),
    ];

    static readonly Entry[] OfPod =
    [
        Field("spec.hostUsers", "pods get no user namespace. Remove it, and set securityContext.runAsNonRoot", "true"),
        Field("spec.resources", "set requests and limits on each container"),
        Field("spec.resourceClaims", "request a device as a resource, such as gossip.dev/gpu"),
        Field("spec.schedulerName", "only Gossip's scheduler places pods, so remove it", "default-scheduler"),
        Field("spec.hostnameOverride", "use hostname"),
        Field("spec.evictionResponders|schedulingGroup", Remove),
        Field("spec.securityContext.supplementalGroupsPolicy", "the image's groups are always added, so use Merge", "Merge"),
        .. OfSecurityContext("spec.securityContext"),
        .. OfSecurityContext($"{Containers}.securityContext"),
        Field($"{Containers}.securityContext.procMount", "use Default", "Default"),
        Field($"{Containers}.resources.claims", "request a device as a resource, such as gossip.dev/gpu"),
        Field($"{Containers}.env.valueFrom.fileKeyRef", "use a ConfigMap or a Secret"),
        Field($"{Containers}.volumeMounts.bindMountOptions", Remove),
        Field($"{Containers}.volumeMounts.recursiveReadOnly", "mounts below it could stay writable. To accept that, use IfPossible",
            "Disabled", "IfPossible"),
        Field($"{Containers}.{Handlers}.grpc.mode", "use Plaintext, or an exec probe", "Plaintext"),
        Field($"{Containers}.{Handlers}.httpGet.protocol", "remove it to use HTTP/1.1", "HTTP1"),
        Field($"{Containers}.lifecycle.postStart|preStop.httpGet.protocol", "remove it to use HTTP/1.1", "HTTP1"),
        Field("spec.volumes.emptyDir.mode", UseFsGroup, "511"),
        Field($"spec.volumes.{Files}|projected.defaultUser", UseFsGroup),
        Field($"spec.volumes.{Files}.items.user", UseFsGroup),
        Field($"spec.volumes.projected.sources.{Files}.items.user", UseFsGroup),
        Field("spec.volumes.projected.sources.serviceAccountToken.user", UseFsGroup),
        .. Below("spec.volumes.ephemeral.volumeClaimTemplate", OfClaim),
        Field($"{Ephemeral}.storageClassName", "an ephemeral volume is on its node's disk. Remove it, or use a claim", "local"),
        Field($"{Ephemeral}.selector|volumeName", "an ephemeral volume is on its node's disk. Remove it, or use a claim"),
        Annotation("container.apparmor.security.beta.kubernetes.io/*", "use securityContext.appArmorProfile",
            "runtime/default", "unconfined"),
    ];

    static readonly Entry[] OfTemplate =
    [
        .. OfPod,
        Field("metadata.finalizers", "a workload's pod is gone when it has stopped. Clean up in a preStop hook, or use a bare Pod"),
    ];

    static readonly Entry[] OfWorkload = [.. Below("spec.template", OfTemplate)];

    static readonly Entry[] OfJob =
    [
        .. OfWorkload,
        Field("spec.managedBy", "Gossip would run the Job itself, so remove it", "kubernetes.io/job-controller"),
        Field("spec.scheduling", Remove),
        Field("spec.podFailurePolicy.rules.onPodConditions.type", "use DisruptionTarget", "DisruptionTarget"),
    ];

    static readonly Dictionary<string, Entry[]> ByKind = new(StringComparer.Ordinal)
    {
        ["Pod"] = OfPod,
        ["Deployment"] = OfWorkload,
        ["ReplicaSet"] = OfWorkload,
        ["ReplicationController"] = OfWorkload,
        ["DaemonSet"] = OfWorkload,
        ["StatefulSet"] = [.. OfWorkload, .. Below("spec.volumeClaimTemplates", OfClaim)],
        ["Job"] = OfJob,
        ["CronJob"] = [.. Below("spec.jobTemplate", OfJob)],
        ["PersistentVolumeClaim"] = OfClaim,
        ["PersistentVolume"] =
        [
            Field("spec.volumeAttributesClassName", Remove),
            Field("spec.mountOptions", "only NFS volumes take options. Remove it, and mount the path with them on the machine")
                with { AppliesTo = volume => volume.Below("spec", "local") is not null },
            Annotation("volume.beta.kubernetes.io/mount-options", "use spec.mountOptions"),
        ],
        // The claims of another provisioner get no volume from Gossip, so its settings are not Gossip's to judge.
        ["StorageClass"] = [Field("allowedTopologies|mountOptions|parameters", Remove) with { AppliesTo = HasOwnProvisioner }],
        // A pod that names any other class stays Pending.
        ["RuntimeClass"] =
        [
            Field("handler", "the class's name selects the runtime, so use runc", "runc", "crun") with { AppliesTo = NamesOtherHandler },
            Field("overhead|scheduling", "set this on the pods") with { AppliesTo = NamesRuntime },
        ],
        ["Service"] =
        [
            Field("spec.ipFamilyPolicy", UseIpv4, "SingleStack", "PreferDualStack") with { AppliesTo = HasAddresses },
            Field("spec.ipFamilies", UseIpv4, "IPv4") with { AppliesTo = HasAddresses },
            Annotation("*", BalancerAnnotations.Remedy)
                with { AppliesTo = BalancerAnnotations.IsOpen, Selects = BalancerAnnotations.Restricts },
        ],
        ["ServiceAccount"] = [Annotation("kubernetes.io/enforce-mountable-secrets", "use a ValidatingAdmissionPolicy")],
        ["Namespace"] = [Field("spec.finalizers", "use metadata.finalizers", "kubernetes")],
        ["CustomResourceDefinition"] = [Field("spec.preserveUnknownFields", "set x-kubernetes-preserve-unknown-fields in the schema")],
    };

    /// <param name="kind">As it is stored, so that a custom kind with a built-in kind's name has none.</param>
    public static IEnumerable<UnsupportedUse> In(string kind, JsonObject document) =>
        from entry in ByKind.GetValueOrDefault(kind, [])
        where entry.AppliesTo(document)
        from found in Find(document, entry.Steps, 0, "", "")
        where AsksForSomething(found.Value, entry.Harmless) && entry.Selects(found.Field, found.Value.ToString())
        select new UnsupportedUse(found.Field, found.Value, entry.Remedy, $"{found.Keys}={Spelling(found.Value)}");

    /// <summary>Those that the present object does not have.</summary>
    /// <param name="present">Null for a new object.</param>
    public static List<UnsupportedUse> Added(string kind, JsonObject wanted, JsonObject? present)
    {
        List<UnsupportedUse> uses = [.. In(kind, wanted)];
        if (uses.Count == 0 || present is null) return uses;
        foreach (var old in In(kind, present))
            if (uses.FindIndex(use => use.Identity == old.Identity) is >= 0 and var kept) uses.RemoveAt(kept);
        return uses;
    }

    static IEnumerable<(string Field, string Keys, JsonNode Value)> Find(JsonNode? node, string[] steps, int at, string field, string keys)
    {
        if (node is null) return [];
        if (at == steps.Length) return [(field, keys, node)];
        if (node is JsonArray items) return items.SelectMany((item, i) => Find(item, steps, at, $"{field}[{i}]", keys));
        var names = steps[at].Split('|');
        return from member in node as JsonObject ?? []
               where names.Any(name => Matches(name, member.Key))
               from found in Find(member.Value, steps, at + 1, PathOf(field, member.Key), $"{keys}.{member.Key}")
               select found;
    }

    static bool Matches(string name, string key) => name.EndsWith('*') ? key.StartsWith(name[..^1], StringComparison.Ordinal) : key == name;

    static string PathOf(string field, string key) => key.Contains('/') ? $"{field}[{key}]" : $"{field}.{key}".TrimStart('.');

    /// <summary>Charts often leave a structure in place, with nothing in it.</summary>
    static bool AsksForSomething(JsonNode? value, string[] harmless) => value switch
    {
        null => false,
        JsonArray items => items.Any(item => item is JsonObject || AsksForSomething(item, harmless)),
        JsonObject fields => fields.Any(field => AsksForSomething(field.Value, harmless)),
        _ => value.ToString() is { Length: > 0 } text && !(harmless.Length > 0 ? harmless : ["false", "0"]).Contains(text),
    };

    /// <summary>The same for equal values, although a client may reorder keys and respell quantities.</summary>
    static string Spelling(JsonNode? value) => value switch
    {
        JsonObject fields => string.Join(',', fields.Where(field => AsksForSomething(field.Value, []))
            .Select(field => $"{field.Key}:({Spelling(field.Value)})").Order(StringComparer.Ordinal)),
        JsonArray items => string.Join(',', items.Select(Spelling)),
        _ => Quantity.TryReadMilli($"{value}", out var milli, out _) ? FormattableString.Invariant($"{milli}m") : $"{value}",
    };

    static Entry Field(string path, string remedy, params string[] harmless) => new(path.Split('.'), remedy, harmless);

    static Entry Annotation(string key, string remedy, params string[] harmless) => new(["metadata", "annotations", key], remedy, harmless);

    static IEnumerable<Entry> Below(string path, Entry[] entries) =>
        entries.Select(entry => entry with { Steps = [.. path.Split('.'), .. entry.Steps] });

    static Entry[] OfSecurityContext(string path) =>
    [
        Field($"{path}.seLinuxOptions", Remove),
        Field($"{path}.seccompProfile.type", UseDefaultSeccomp, "RuntimeDefault", "Unconfined"),
        Field($"{path}.seccompProfile.localhostProfile", UseDefaultSeccomp),
    ];

    static bool HasOwnProvisioner(JsonObject storageClass) =>
        storageClass["provisioner"].AsText() is StorageClassKind.LocalProvisioner or StorageClassKind.ReplicatedProvisioner;

    static bool NamesRuntime(JsonObject runtimeClass) => RuntimeNames.All.Contains(runtimeClass.Below("metadata", "name").AsText());

    static bool NamesOtherHandler(JsonObject runtimeClass) =>
        NamesRuntime(runtimeClass) && runtimeClass["handler"].AsText() != runtimeClass.Below("metadata", "name").AsText();

    static bool HasAddresses(JsonObject service)
    {
        var spec = service["spec"];
        var isOnlyEndpoints = spec.Below("clusterIP").AsText() == "None" && spec.Below("selector") is not JsonObject { Count: > 0 };
        return spec.Below("type").AsText() != "ExternalName" && !isOnlyEndpoints;
    }
}
