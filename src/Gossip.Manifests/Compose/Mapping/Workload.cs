using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>The Deployment, DaemonSet or Job of a service.</summary>
sealed class Workload(Service service, Target target, Mounts mounts, IReadOnlyList<PodPort> ports, ServiceImages images)
{
    /// <summary>A hash of what the pod is made of besides its template, so that a change replaces it.</summary>
    public const string InputsKey = "gossip.dev/inputs";

    const int DefaultGraceSeconds = 10;

    readonly Diagnostics diagnostics = target.Diagnostics;
    readonly Placement placement = new(service, target.Diagnostics);
    readonly Security security = new(service, target.Diagnostics);
    readonly IdleLabel idle = new(service, target);
    readonly Restarts restarts = new(service);
    readonly Entry update = service.Deploy["update_config"];

    /// <summary>A second pod could not have the same ports.</summary>
    bool HoldsNodePorts => service.UsesHostNetwork || ports.Any(port => port.HostPort is not null);

    /// <summary>A worker often has the image of a server, with a command of its own.</summary>
    bool ServesOnlyImagePorts => ports.Count == 0 && service is { IsGlobal: false, HasReplicas: false }
        && !service["command"].IsSet && !service["entrypoint"].IsSet && images.Describe(service)?.Ports.Any() == true;

    /// <summary>Replicas get no claims for a VOLUME anyway, and a one-off task is often a database's image run as a client.</summary>
    bool MayLackClaims => service is { IsJob: false, IsGlobal: false, HasReplicas: false }
        && target.Services.Any(member => images.IsUnread(member) && SharedPods.OwnerOf(member, target) == service);

    public JsonObject ToJson()
    {
        Check();
        var root = service.IsJob ? ObjectMeta.New("batch/v1", "Job", service.Name)
            : ObjectMeta.New("apps/v1", service.IsGlobal ? "DaemonSet" : "Deployment", service.Name);
        var (labels, annotations) = Metadata(service.Deploy["labels"]);
        foreach (var (key, value) in labels.Concat(service.Labels)) root.WithLabel(key, value!);
        foreach (var (key, value) in annotations) root.WithAnnotation(key, value!);
        if (update["failure_action"].Text == "rollback" && root["kind"].AsText() == "Deployment")
            root.WithAnnotation("gossip.dev/auto-rollback", "true");
        if (idle.Timeout is { } timeout) root.WithAnnotation(IdleLabel.Key, timeout);
        if (SwarmTemplates.HasFixedSlot(service)) root.WithAnnotation(SwarmTemplates.SlotKey, "true");
        if (MayLackClaims) root.WithAnnotation(UnreadImage.Key, "true");
        return root.Set("spec", (service.IsJob ? JobSpec() : LastingSpec()).Set("template", Template()));
    }

    void Check()
    {
        var mode = service.Deploy["mode"];
        restarts.Check(diagnostics);
        idle.Check();
        if (mode.Text == "global-job" || service.IsGlobal && service.IsJob)
            diagnostics.Error(mode, "cannot run a one-off task on every node: use replicated-job");
        if (service.IsGlobal && service.Replicas.IsSet) diagnostics.Error(service.Replicas, "cannot be combined with mode: global");
        if (service["scale"].IsSet && service["scale"].Text != service.Replicas.Text)
            diagnostics.Error(service["scale"], "differs from deploy.replicas: remove one");
        if (service.IsJob && update.IsSet) diagnostics.Warn(update, "has no effect: a changed Job runs again");
        if (update["failure_action"].Text is "continue" || update["failure_action"].Text is "rollback" && service.IsGlobal)
            diagnostics.Warn(update["failure_action"], "has no effect here: a failed update pauses");
        if (update["order"].Text == "start-first" && (mounts.HoldsData || HoldsNodePorts))
            diagnostics.Warn(update["order"], "has no effect: the old pod must first release its volumes and the node's ports");
    }

    JsonObject JobSpec()
    {
        var count = (int?)service.Replicas.Number;
        var retries = service.NeverRestarts || !service.Restart.IsSet ? 0 : restarts.Limit;
        return Map(("completions", count), ("parallelism", count), ("backoffLimit", retries)) ?? [];
    }

    JsonObject LastingSpec() => Map(
        ("replicas", (int?)service.Replicas.Number), ("selector", service.Selector()),
        ("minReadySeconds", update["delay"].Number > 0 ? Container.WholeSeconds(update["delay"], 0) : null),
        (service.IsGlobal ? "updateStrategy" : "strategy", Strategy()))!;

    JsonObject? Strategy()
    {
        // The scheduler does not know which ports a pod of the machine's network holds, so a new one would find them taken.
        if ((mounts.HoldsData || service.UsesHostNetwork) && !service.IsGlobal && !(update.IsSet && service.Replicas.Number > 1))
            return Map(("type", "Recreate"));
        var mustStopFirst = mounts.HoldsData || HoldsNodePorts || placement.IsOnePerNode;
        // The template does not show an image's ports, so the strategy tells a drain that this is no worker.
        if (!update.IsSet && !mustStopFirst) return ServesOnlyImagePorts ? Map(("rollingUpdate", Map(("maxUnavailable", 0)))) : null;
        JsonNode batch = update["parallelism"].Number is 0 ? "100%" : (JsonNode)(int)(update["parallelism"].Number ?? 1);
        var startsFirst = update["order"].Text == "start-first" && !mustStopFirst;
        return Map(("rollingUpdate", Map(("maxSurge", startsFirst ? batch : 0), ("maxUnavailable", startsFirst ? 0 : batch))));
    }

    JsonObject Template()
    {
        var (labels, annotations) = Metadata(service["labels"]);
        foreach (var (key, value) in service["annotations"].Fields.Remove(IdleLabel.Key))
            if (Names.Key(key) is { } problem) diagnostics.Warn(value, $"has no effect: {problem}");
            else annotations.Add((key, value.Text));
        var pids = service.Deploy["resources"]["limits"]["pids"].Or(service["pids_limit"]).Number;
        string[] versions =
            [.. mounts.Hashes.Append(images.UnpinnedDigestOf(service)).OfType<string>(), .. RestartedWith().Select(VersionOf)];
        (string, string?)[] settings = [.. mounts.Annotations(), .. security.Annotations()];
        (string, string?)[] own =
        [
            // Other nodes' rules and DNS must know the pod's address before its first connection.
            (AnnotationReader.StartDelay, service.UsesHostNetwork ? null : "1s"),
            .. annotations, .. Dependencies(), .. new NameResolution(service, diagnostics).Annotations(),
            .. new ProcessSettings(service, diagnostics).Annotations(),
            .. settings, .. restarts.Annotations(), .. HealthOf(service).Annotations(ports),
            (AnnotationReader.PidsLimit, pids is null ? null : Scalars.Format(pids > 0 ? pids.Value : AnnotationReader.PidsMax)),
            (InputsKey, versions.Length == 0 ? null : ObjectMeta.HashOf(string.Join('\n', versions))),
        ];
        var metadata = Map(
            ("labels", TextMap([.. labels, .. service.Labels, .. Networks.LabelsOf(service)])), ("annotations", TextMap(own)));
        var selector = settings.Any(NeedsCurrentNode) ? Map((ContainerAnnotations.NodeLabel, "true")) : null;
        return Map(("metadata", metadata), ("spec", PodSpec().Set("nodeSelector", selector)))!;
    }

    /// <summary>A node that ignored one of these would start the service as root, without its device, or on an empty directory.</summary>
    static bool NeedsCurrentNode((string Key, string? Value) annotation) => annotation.Value is not null
        && (annotation.Key is ContainerAnnotations.SeedsKey or ContainerAnnotations.DevicesKey
            || annotation.Key.StartsWith(ContainerAnnotations.UserPrefix, StringComparison.Ordinal)
            || annotation.Key.StartsWith(ContainerAnnotations.GroupsPrefix, StringComparison.Ordinal));

    Health HealthOf(Service one) => new(one, images.Describe(one));

    JsonObject PodSpec()
    {
        var container = new Container(service, diagnostics, images).ToJson()
            .Set("ports", List(ports.Select(port => port.ToContainerPort())))
            .Set("volumeMounts", List(mounts.VolumeMounts)).Set("securityContext", security.OfContainer());
        return Map(
        [
            ("containers", List(container)), ("volumes", List(mounts.Volumes)), ("restartPolicy", service.IsJob ? "Never" : null),
            ("enableServiceLinks", false), .. new NameResolution(service, diagnostics).Fields(),
            ("terminationGracePeriodSeconds",
                service["stop_grace_period"].Number is 0 ? 0 : Container.WholeSeconds(service["stop_grace_period"], DefaultGraceSeconds)),
            ("hostPID", IfTrue(security.SharesWithHost("pid"))), ("hostIPC", IfTrue(security.SharesWithHost("ipc"))),
            ("securityContext", security.OfPod()), ("affinity", placement.Affinity(mounts.SharedConstraints)),
            ("topologySpreadConstraints", placement.Spread()),
        ])!;
    }

    IEnumerable<(string, string?)> Dependencies()
    {
        List<string> started = [], healthy = [], completed = [];
        foreach (var other in target.Services.Where(other => other.Replicas.Number is not 0))
        {
            if (service["depends_on"][other.Key] is not { IsSet: true } dependency) continue;
            var needsHealth = dependency["condition"].Text == "service_healthy";
            if (needsHealth && images.Describe(other) is not null && !HealthOf(other).HasCheck)
                diagnostics.Warn(dependency, $"waits only for '{other.Key}' to run: give that service a healthcheck with a test");
            (dependency["condition"].Text == Service.Completed ? completed : needsHealth ? healthy : started).Add(other.Name);
        }
        return
        [
            (AnnotationReader.AfterStarted, Joined(started)), (AnnotationReader.DependsOn, Joined(healthy.Select(name => $"svc/{name}"))),
            (AnnotationReader.AfterJobs, Joined(completed)),
        ];
    }

    IEnumerable<string> RestartedWith() =>
        service["depends_on"].Fields.Where(each => each.Value["restart"].IsTrue).Select(each => each.Key);

    /// <summary>A built service has a path of this machine in it, which must not make a difference between two checkouts.</summary>
    string VersionOf(string key) =>
        target.Services.FirstOrDefault(each => each.Key == key) is { } other && images.ImageOf(other) is { } image
            ? $"{IdleLabel.RemoveFrom(other.Entry).Without("build")}{image}{images.UnpinnedDigestOf(other)}"
            : IdleLabel.RemoveFrom(target.Project.Services[key]).ToString();

    /// <summary>Docker's labels take any value. Those that a Kubernetes label cannot hold become annotations.</summary>
    (List<(string, string?)> Labels, List<(string, string?)> Annotations) Metadata(Entry written)
    {
        List<(string, string?)> labels = [], annotations = [];
        foreach (var (key, value) in written.Fields.Remove(IdleLabel.Key))
        {
            var isOfSite = key.StartsWith("traefik.", StringComparison.OrdinalIgnoreCase);
            if (Names.Key(key) is not { } problem)
                (Names.Value(value.Text ?? "") is null ? labels : annotations).Add((key, value.Text ?? ""));
            else if (!isOfSite) diagnostics.Warn(value, $"has no effect: {problem}");
        }
        return (labels, annotations);
    }
}
