using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Hosting;

/// <summary>
/// A host app writes past the API server, which enforces Pod Security and knows the level of a namespace without a label. So pods that a
/// user's component has shaped pass only if they ask for nothing that the namespace's level could forbid.
/// </summary>
static class UserPods
{
    const string Enforce = "pod-security.kubernetes.io/enforce";

    /// <summary>Why the object is rejected; null if it is not.</summary>
    /// <param name="namespace">Null if it does not exist yet.</param>
    public static string? Check(JsonObject root, JsonObject? @namespace)
    {
        var level = @namespace?.Label(Enforce) ?? "";
        var hasPods = root["kind"].AsText() is "Pod" or "Deployment" or "DaemonSet" or "StatefulSet" or "Job" or "CronJob";
        if (level == "privileged" || !hasPods) return null;
        var reason = level is not ("" or "baseline") ? $"its namespace enforces the level {level}"
            : Privilege(root) is { } key ? $"it sets {key}"
            : null;
        return reason is null ? null
            : $"needs a Pod Security check, because it uses a component that the namespace's users can change, and {reason}: "
                + "use 'gossip apply', or add the component to the files";
    }

    static string? Privilege(JsonNode? node) => node switch
    {
        JsonObject fields => fields.Select(field => IsPrivilege(field.Key, field.Value) ? field.Key : Privilege(field.Value))
            .FirstOrDefault(key => key is not null),
        JsonArray items => items.Select(Privilege).FirstOrDefault(key => key is not null),
        _ => null,
    };

    static bool IsPrivilege(string key, JsonNode? value) => key switch
    {
        "hostNetwork" or "hostPID" or "hostIPC" or "hostPath" or "hostPort" or "hostProcess" or "privileged" or "add" or "procMount"
            or "sysctls" or "seLinuxOptions" or "runtimeClassName" => value?.ToJsonString() is not (null or "false" or "0" or "[]"),
        "seccompProfile" or "appArmorProfile" => value.Below("type").AsText() == "Unconfined",
        _ => key.StartsWith("container.apparmor.", StringComparison.Ordinal),
    };
}
