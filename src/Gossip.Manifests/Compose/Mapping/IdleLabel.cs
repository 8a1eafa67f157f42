using Gossip.Core.Kinds;
using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>The label that lets a service sleep. It goes on the Deployment and not on its pods, so a change replaces none.</summary>
sealed class IdleLabel(Service service, Target target)
{
    public const string Key = IdleTimeout.Annotation;

    readonly Entry label = service.Deploy["labels"][Key].Or(service["labels"][Key]).Or(service["annotations"][Key]);

    /// <summary>Null if the service never sleeps.</summary>
    public string? Timeout => label.Text is { Length: > 0 } text && Obstacle() is null ? text : null;

    /// <summary>The service as it would be written without the label.</summary>
    public static Entry RemoveFrom(Entry service) =>
        Remove(Remove(Remove(service, "labels", Key), "annotations", Key), "deploy", "labels", Key);

    /// <summary>An empty value, as from a variable that is not set, turns sleep off.</summary>
    public void Check()
    {
        if (label.Text is not { Length: > 0 } text) return;
        if (IdleTimeout.Parse(text) is null) target.Diagnostics.Error(label, IdleTimeout.Requirement);
        else if (Obstacle() is { } obstacle) target.Diagnostics.Warn(label, $"has no effect {obstacle}");
    }

    /// <summary>Also removes the sections that this leaves empty.</summary>
    static Entry Remove(Entry section, params ReadOnlySpan<string> path)
    {
        if (!section.Fields.TryGetValue(path[0], out var inner)) return section;
        if (path.Length == 1) return section.Without(path[0]);
        var rest = Remove(inner, path[1..]);
        if (ReferenceEquals(rest, inner)) return section;
        return rest.Fields.IsEmpty ? section.Without(path[0]) : section.With(path[0], rest);
    }

    string? Obstacle()
    {
        if (service.IsJob) return "on a one-off task: remove it, or give the service a restart policy";
        if (service.IsGlobal) return "with mode: global: use replicas";
        if (service.UsesHostNetwork) return "with network_mode: host, whose connections could not wake it: use ports";
        if (SharedPods.OwnerOf(service, target) is var owner && owner != service)
            return $"in the pod of '{owner.Key}': set it for that service, and they sleep together";
        return target.Services.Any(one => one.Deploy["endpoint_mode"].Text == "dnsrr" && SharedPods.OwnerOf(one, target) == service)
            ? "with endpoint_mode: dnsrr, whose connections could not wake it: remove that"
            : null;
    }
}
