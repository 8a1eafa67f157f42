using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Mapping;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

/// <summary>As with <c>docker compose up</c>, an apply leaves alone the services whose profiles are off, and all that they use.</summary>
static class DisabledServices
{
    /// <summary>Those of the removals that must not happen.</summary>
    public static PlannedChange[] Among(IReadOnlyList<PlannedChange> removals, Application application)
    {
        PlannedChange[] workloads = [.. removals.Where(each =>
            each.Name.Kind is "Deployment" or "DaemonSet" or "Job" && application.DisabledServices.Contains(each.Name.Name))];
        var templates = Array.ConvertAll(workloads, workload => workload.Present.Below("spec", "template"));
        // A site's Ingress is named SERVICE.SITE.
        var sites = removals.Where(each => each.Name.Kind == "Ingress")
            .Where(each => workloads.Any(one => one.Name.Name == each.Name.Name.Split('.')[0]));
        return [.. workloads, .. sites, .. removals.Where(each => templates.Any(template => Uses(template, each)))];
    }

    /// <summary>A service that shares a pod cannot stay as it is while that pod is written without it.</summary>
    /// <returns>Null if the workload runs no such service.</returns>
    public static string? WhyNotWritable(JsonObject? present, Application application)
    {
        var services = present.Below("spec", "template", "metadata", "annotations", SharedPods.ServicesKey).AsText().Split(',');
        return services.FirstOrDefault(application.DisabledServices.Contains) is { } service
            ? $"also runs the service {service}, whose profile is off: pass its --profile, or remove that service from the file"
            : null;
    }

    static bool Uses(JsonNode? template, PlannedChange other) => other.Name.Kind switch
    {
        "Service" => Selects(other.Present.Below("spec", "selector"), template),
        "NetworkPolicy" => Selects(other.Present.Below("spec", "podSelector", "matchLabels"), template),
        "ConfigMap" => Mounts(template, other, "configMap", "name"),
        "Secret" => Mounts(template, other, "secret", "secretName"),
        "PersistentVolumeClaim" => Mounts(template, other, "persistentVolumeClaim", "claimName"),
        _ => false,
    };

    static bool Selects(JsonNode? selector, JsonNode? template) =>
        selector is not null && ObjectUpdate.Contains(template.Below("metadata", "labels"), selector);

    static bool Mounts(JsonNode? template, PlannedChange other, params string[] path) =>
        (template.Below("spec", "volumes") as JsonArray ?? []).Any(volume => volume.Below(path).AsText() == other.Name.Name);
}
