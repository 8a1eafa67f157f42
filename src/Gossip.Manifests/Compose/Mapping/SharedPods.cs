using System.Text.Json.Nodes;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>
/// <c>network_mode: service:NAME</c>. Only the containers of a pod share a network, so such a service joins the pod of the network's
/// owner. The owner becomes a sidecar, which starts first and stops last, as a VPN must.
/// </summary>
sealed class SharedPods(Target target)
{
    /// <summary>Lists the services of a pod that has several. Each is a container of that name.</summary>
    public const string ServicesKey = "gossip.dev/services";

    /// <summary>The settings of a network or a whole pod, which are the owner's.</summary>
    static readonly string[] OwnersKeys = ["ports", "hostname", "domainname", "dns", "dns_search", "dns_opt", "extra_hosts", "scale"];

    static readonly string[] Gates = [AnnotationReader.AfterStarted, AnnotationReader.DependsOn, AnnotationReader.AfterJobs];

    static readonly string[] ListAnnotations =
    [
        .. Gates, AnnotationReader.FillVolumes, ContainerAnnotations.DevicesKey, ClaimBook.CompanionsAnnotation, VolumeOwner.TmpfsKey,
        VolumeOwner.NoExecKey, VolumeOwner.FilesKey, Workload.InputsKey,
    ];

    readonly Diagnostics diagnostics = target.Diagnostics;

    /// <summary>The service whose pod it runs in: usually itself.</summary>
    public static Service OwnerOf(Service service, Target target) => service["network_mode"].Text?.Split(':', 2) switch
    {
        ["service", var key] => target.Services.FirstOrDefault(other => other.Key == key),
        ["container", var name] => target.Services.FirstOrDefault(other => other["container_name"].Text == name),
        _ => null,
    } ?? service;

    /// <summary>Adds the workloads to the application, in their order, after merging those that share a pod.</summary>
    public void Add(IReadOnlyList<(Service Service, JsonObject Root)> workloads)
    {
        foreach (var pod in workloads.GroupBy(each => OwnerOf(each.Service, target)))
        {
            var guests = pod.Where(each => each.Service != pod.Key).ToArray();
            if (!guests.All(guest => MayJoin(guest.Service, pod.Key))) continue;
            var root = pod.Single(each => each.Service == pod.Key).Root;
            if (guests.Length > 0)
            {
                MakeSidecar(root, pod.Key, guests.Select(guest => guest.Service));
                foreach (var guest in guests) Join(root, guest.Root);
                DropGates(root.Below("spec", "template", "metadata", "annotations")!.AsObject(), [.. pod.Select(each => each.Service)]);
            }
            target.Add(root, pod.Key.Entry);
        }
    }

    bool MayJoin(Service guest, Service owner)
    {
        var own = OwnersKeys.Select(key => guest[key]).Concat([guest.Deploy["placement"], guest.Deploy["replicas"], guest.Deploy["mode"]])
            .Concat(from key in (string[])["pid", "ipc"] where guest[key].Text == "host" && owner[key].Text != "host" select guest[key])
            .Where(entry => entry.IsSet).ToArray();
        foreach (var entry in own) diagnostics.Error(entry, $"cannot be combined with this network_mode: set it for '{owner.Key}'");
        var problem = OwnerOf(owner, target) != owner ? $"names '{owner.Key}', which has no network of its own: name the service that has"
            : guest.IsJob || owner.IsJob ? "cannot join a one-off task and another service: remove it, and call the other by name"
            : null;
        if (problem is not null) diagnostics.Error(guest["network_mode"], problem);
        return own.Length == 0 && problem is null;
    }

    static void MakeSidecar(JsonObject root, Service owner, IEnumerable<Service> guests)
    {
        var template = root.Below("spec", "template")!;
        var (spec, annotations) = (template["spec"]!.AsObject(), template["metadata"]!["annotations"]!.AsObject());
        spec.Remove("containers", out var containers);
        var sidecar = containers![0]!.AsObject().Set("restartPolicy", "Always");
        // The others start when this probe has passed, and the check may well need them.
        if (!guests.Any(guest => guest["depends_on"][owner.Key]["condition"].Text == "service_healthy")) sidecar.Remove("startupProbe");
        spec["initContainers"] = containers;
        annotations[ServicesKey] = Joined(guests.Prepend(owner).Select(service => service.Name));
        foreach (var key in (string[])[RestartAnnotations.RemainKey, RestartAnnotations.RerunKey, RestartAnnotations.LimitKey])
            annotations.Remove(key);
    }

    static void Join(JsonObject root, JsonObject guest)
    {
        var (pod, own) = (root.Below("spec", "template")!.AsObject(), guest.Below("spec", "template")!.AsObject());
        var annotations = pod["metadata"]!["annotations"]!.AsObject();
        foreach (var (key, value) in own["metadata"]!["annotations"]!.AsObject().Where(each => annotations.ContainsKey(each.Key)))
            if (key == ContainerAnnotations.SeedsKey) annotations[key] = $"{annotations[key]}\n{value}";
            else if (ListAnnotations.Contains(key)) annotations[key] = Joined($"{annotations[key]},{value}".Split(',').Distinct());
        const string Grace = "terminationGracePeriodSeconds";
        pod["spec"]![Grace] = Math.Max((int)pod["spec"]![Grace]!, (int)own["spec"]![Grace]!);
        Merge(pod, own);
        // A guest with data decides that the old pod stops first.
        if (guest.Below("spec", "strategy", "type").AsText() == "Recreate" && root["kind"].AsText() == "Deployment")
            root["spec"]!["strategy"] = Map(("type", "Recreate"));
    }

    /// <summary>Adds the keys and list items that it lacks.</summary>
    static void Merge(JsonObject into, JsonObject from)
    {
        foreach (var (key, value) in from)
            if (into[key] is JsonObject fields && value is JsonObject moreFields) Merge(fields, moreFields);
            // A second term would be an alternative, and both must hold.
            else if (key == "nodeSelectorTerms") Merge(into[key]![0]!.AsObject(), value![0]!.AsObject());
            else if (into[key] is JsonArray items && value is JsonArray moreItems)
                foreach (var item in moreItems.Where(item => !items.Any(had => JsonNode.DeepEquals(had, item))))
                    items.Add(item!.DeepClone());
            else into[key] ??= value?.DeepClone();
    }

    /// <summary>The pod must not wait for itself, nor for a service that waits for it.</summary>
    void DropGates(JsonObject annotations, Service[] members)
    {
        var waiting = members.ToHashSet();
        while (target.Services.FirstOrDefault(other => !waiting.Contains(other)
            && waiting.Any(one => other["depends_on"][one.Key].IsSet || OwnerOf(other, target) == one)) is { } next) waiting.Add(next);
        foreach (var member in members)
            foreach (var other in waiting.Except(members).Where(other => member["depends_on"][other.Key].IsSet))
                diagnostics.Warn(member["depends_on"][other.Key], $"has no effect: '{other.Key}' waits for this service's pod");
        string[] dropped = [.. waiting.SelectMany(one => (string[])[one.Name, $"svc/{one.Name}"])];
        foreach (var key in Gates)
            if (Joined(ContainerAnnotations.Split((string?)annotations[key]).Except(dropped)) is { } left) annotations[key] = left;
            else annotations.Remove(key);
    }
}
