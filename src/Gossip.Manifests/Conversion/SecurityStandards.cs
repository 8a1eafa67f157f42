using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats;

/// <summary>How much a pod may ask for: Kubernetes' Pod Security Standards. A higher one forbids more.</summary>
enum SecurityLevel : byte
{
    /// <summary>Everything.</summary>
    Privileged,

    /// <summary>Nothing that leads out of the pod.</summary>
    Baseline,

    /// <summary>Only what a pod that gives up its rights needs.</summary>
    Restricted,
}

/// <summary>
/// What of a pod a level forbids, in Kubernetes' words, so that its clients and people know them. One check is not Kubernetes' own: a
/// pod without an image has the machine's files, as if it had a hostPath, or runs inside an app that has the cluster key.
/// </summary>
static class SecurityStandards
{
    static readonly string[] Capabilities =
    [
        "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "SETFCAP", "SETGID", "SETPCAP",
        "SETUID", "SYS_CHROOT",
    ];

    static readonly string[] Sysctls =
    [
        "kernel.shm_rmid_forced", "net.ipv4.ip_local_port_range", "net.ipv4.ip_unprivileged_port_start", "net.ipv4.tcp_syncookies",
        "net.ipv4.ping_group_range", "net.ipv4.ip_local_reserved_ports", "net.ipv4.tcp_keepalive_time", "net.ipv4.tcp_fin_timeout",
        "net.ipv4.tcp_keepalive_intvl", "net.ipv4.tcp_keepalive_probes", "net.ipv4.tcp_rmem", "net.ipv4.tcp_wmem",
    ];

    static readonly string[] SeLinuxTypes = ["", "container_t", "container_init_t", "container_kvm_t", "container_engine_t"];

    static readonly string[] Volumes =
        ["configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "persistentVolumeClaim", "projected", "secret"];

    static readonly string[] Hooks = ["livenessProbe", "readinessProbe", "startupProbe"], Events = ["postStart", "preStop"];

    /// <summary>As labels and <c>--pod-security</c> have it; null for any other word.</summary>
    public static SecurityLevel? Read(string text) => text switch
    {
        "privileged" => SecurityLevel.Privileged,
        "baseline" => SecurityLevel.Baseline,
        "restricted" => SecurityLevel.Restricted,
        _ => null,
    };

    /// <summary>Each in a sentence; none when the pod keeps to the level.</summary>
    public static IEnumerable<string> Violations(JsonObject spec, SecurityLevel level)
    {
        if (level == SecurityLevel.Privileged) return [];
        SecuredPart[] containers = [.. SecuredPart.ContainersOf(spec)];
        SecuredPart[] all = [new("pod", spec), .. containers];
        var baseline = Baseline(spec, all, containers).Append(RuntimeClass(spec));
        return (level == SecurityLevel.Baseline ? baseline : baseline.Concat(Restricted(spec, all, containers))).OfType<string>();
    }

    static IEnumerable<string?> Baseline(JsonObject spec, SecuredPart[] all, SecuredPart[] containers)
    {
        string[] shared = [.. ((string[])["hostNetwork", "hostPID", "hostIPC"]).Where(field => IsTrue(spec[field]))];
        if (shared.Length > 0) yield return $"host namespaces ({string.Join(", ", shared.Select(field => $"{field}=true"))})";
        yield return Said("privileged", containers, one => IsTrue(one["privileged"]), "must not set securityContext.privileged=true");
        yield return Said("non-default capabilities", containers, one => !one.Lists("add").All(Capabilities.Contains),
            $"must not add capabilities other than {string.Join(", ", Capabilities)}");
        foreach (var volume in (spec["volumes"] as JsonArray ?? []).OfType<JsonObject>())
            if (volume.ContainsKey("hostPath")) yield return $"hostPath volumes (volume \"{volume["name"].AsText()}\")";
        yield return Said("hostPort", containers, one => (one.Of["ports"] as JsonArray ?? [])
            .Any(port => port.Below("hostPort").AsInteger() is not (null or 0)), "must not use a hostPort");
        yield return Said("probe or lifecycle host", containers, NamesHost, "must not name a host for a probe or lifecycle hook");
        yield return Said("host process", all, one => IsTrue(one["windowsOptions"].Below("hostProcess")),
            "must not set securityContext.windowsOptions.hostProcess=true");
        yield return Said("procMount", containers, one => one["procMount"].AsText() is not ("" or "Default"),
            "must not set securityContext.procMount to \"Unmasked\"");
        yield return Said("seccompProfile", all, one => one["seccompProfile"].Below("type").AsText() == "Unconfined",
            "must not set securityContext.seccompProfile.type to \"Unconfined\"");
        yield return Said("appArmorProfile", all, one => one["appArmorProfile"].Below("type").AsText() == "Unconfined",
            "must not set securityContext.appArmorProfile.type to \"Unconfined\"");
        yield return Said("seLinuxOptions", all, one => one["seLinuxOptions"] is { } options
            && !(SeLinuxTypes.Contains(options.Below("type").AsText()) && options.Below("user") is null && options.Below("role") is null),
            "must not set other securityContext.seLinuxOptions than a container's type, and a level");
        string[] sysctls =
        [
            .. (spec.Below("securityContext", "sysctls") as JsonArray ?? []).Select(one => one.Below("name").AsText()).Except(Sysctls),
        ];
        if (sysctls.Length > 0) yield return $"forbidden sysctls ({string.Join(", ", sysctls)})";
    }

    static string? RuntimeClass(JsonObject spec)
    {
        var runtime = spec["runtimeClassName"].AsText();
        if (runtime.Length == 0 || RuntimeNames.RunsImages(runtime)) return null;
        return $"runtime class (pod must run an image, since runtimeClassName={runtime} can read the node's files. "
            + "Otherwise, use a namespace with the level privileged)";
    }

    static IEnumerable<string?> Restricted(JsonObject spec, SecuredPart[] all, SecuredPart[] containers)
    {
        foreach (var volume in (spec["volumes"] as JsonArray ?? []).OfType<JsonObject>())
            if (volume.FirstOrDefault(part => part.Key != "name" && !Volumes.Contains(part.Key)).Key is { } type)
                yield return $"restricted volume types (volume \"{volume["name"].AsText()}\" uses restricted volume type \"{type}\")";
        yield return Said("allowPrivilegeEscalation != false", containers, one => !IsFalse(one["allowPrivilegeEscalation"]),
            "must set securityContext.allowPrivilegeEscalation=false");
        yield return Said("unrestricted capabilities", containers, one => !one.Lists("drop").Contains("ALL")
            || one.Lists("add").Any(added => added != "NET_BIND_SERVICE"),
            "must set securityContext.capabilities.drop=[\"ALL\"], and add none but NET_BIND_SERVICE");
        // What a container does not say, its pod says for it.
        var pod = all[0];
        yield return Said("runAsNonRoot != true", containers, one => !IsTrue(one["runAsNonRoot"] ?? pod["runAsNonRoot"]),
            "must set securityContext.runAsNonRoot=true, or their pod");
        yield return Said("runAsUser=0", all, one => one["runAsUser"].AsInteger() == 0, "must not set runAsUser=0");
        yield return Said("seccompProfile", containers, one =>
            (one["seccompProfile"] ?? pod["seccompProfile"]).Below("type").AsText() is not ("RuntimeDefault" or "Localhost"),
            "must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\", or their pod");
    }

    /// <summary>Null when none of the parts is one of those.</summary>
    static string? Said(string what, SecuredPart[] parts, Func<SecuredPart, bool> isBad, string must)
    {
        var bad = string.Join(", ", parts.Where(isBad).Select(part => part.Name));
        return bad.Length == 0 ? null : $"{what} ({bad} {must})";
    }

    /// <summary>The node asks it, so it would reach what only the node reaches.</summary>
    static bool NamesHost(SecuredPart container) =>
        Hooks.Select(hook => container.Of[hook]).Concat(Events.Select(hook => container.Of["lifecycle"].Below(hook)))
            .Any(hook => ((string[])["httpGet", "tcpSocket"]).Any(action => hook.Below(action, "host").AsText().Length > 0));

    static bool IsTrue(JsonNode? node) => node is JsonValue value && value.TryGetValue<bool>(out var said) && said;

    static bool IsFalse(JsonNode? node) => node is JsonValue value && value.TryGetValue<bool>(out var said) && !said;

    /// <summary>A pod, or one of its containers: what has a <c>securityContext</c>.</summary>
    readonly record struct SecuredPart(string Name, JsonObject Of)
    {
        public JsonNode? this[string field] => Of["securityContext"].Below(field);

        public IEnumerable<string> Lists(string capabilities) =>
            (this["capabilities"].Below(capabilities) as JsonArray ?? []).Select(one => one.AsText());

        public static IEnumerable<SecuredPart> ContainersOf(JsonObject spec) =>
            from list in (string[])["initContainers", "containers", "ephemeralContainers"]
            from container in (spec[list] as JsonArray ?? []).OfType<JsonObject>()
            select new SecuredPart($"container \"{container["name"].AsText()}\"", container);
    }
}
