using Gossip.Core.Templates;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>What a service's process starts with in Docker: its init, its ulimits, and no variables of the cluster.</summary>
sealed class ProcessSettings(Service service, Diagnostics diagnostics)
{
    public (string, string?)[] Annotations() =>
    [
        (ContainerAnnotations.VariablesKey, "false"),
        (ContainerAnnotations.InitPrefix + service.Name, service["init"].IsTrue ? "true" : null),
        (Ulimit.Prefix + service.Name, Joined(service["ulimits"].Fields.Select(each => LimitOf(each.Key, each.Value)).OfType<string>())),
    ];

    string? LimitOf(string name, Entry limit)
    {
        var text = $"{name}={limit["soft"].Text}:{limit["hard"].Text}";
        if (Ulimit.Read(text) is not null) return text;
        if (name is "nice" or "rtprio" or "rttime")
            diagnostics.Warn(limit, "has no effect: for a higher priority, add SYS_NICE to cap_add");
        else if (!Ulimit.Names.Contains(name)) diagnostics.Error(limit, $"is not a limit: use one of {string.Join(", ", Ulimit.Names)}");
        else diagnostics.Error(limit, "must be a whole number, or 'soft' and a 'hard' that is no lower; -1 means no limit");
        return null;
    }
}
