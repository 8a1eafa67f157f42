using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>A service's user and privileges. A restriction that cannot be applied is an error.</summary>
sealed class Security(Service service, Diagnostics diagnostics)
{
    public JsonObject? OfContainer()
    {
        var user = service["user"].Text is { Length: > 0 } text ? text.Split(':', 2) : [];
        var context = Map(
            ("runAsUser", user is [{ Length: > 0 } name, ..] ? Id(name, service["user"]) : null),
            ("runAsGroup", user is [_, { Length: > 0 } group] ? Id(group, service["user"]) : null),
            ("privileged", IfTrue(service["privileged"].IsTrue)), ("readOnlyRootFilesystem", IfTrue(service["read_only"].IsTrue)),
            ("capabilities", Map(("add", Capabilities("cap_add")), ("drop", Capabilities("cap_drop")))));
        foreach (var option in service["security_opt"].Items)
        {
            switch (option.Text!.Replace('=', ':'))
            {
                case "no-new-privileges" or "no-new-privileges:true":
                    (context ??= [])["allowPrivilegeEscalation"] = false;
                    break;
                case "seccomp:unconfined":
                    (context ??= [])["seccompProfile"] = Map(("type", "Unconfined"));
                    break;
                case "apparmor:unconfined":
                    (context ??= [])["appArmorProfile"] = Map(("type", "Unconfined"));
                    break;
                case var other when other.Split(':', 2) is ["apparmor", { Length: > 0 } profile]:
                    (context ??= [])["appArmorProfile"] = Map(("type", "Localhost"), ("localhostProfile", profile));
                    break;
                case "no-new-privileges:false":
                    break;
                case "label:disable" or "systempaths:unconfined":
                    diagnostics.Warn(option, $"'{option.Text}' has no effect: the engine's default applies");
                    break;
                default:
                    diagnostics.Error(option, "is not supported: only no-new-privileges, apparmor and seccomp=unconfined are");
                    break;
            }
        }
        return context;
    }

    public JsonObject? OfPod() => Map(
        ("supplementalGroups", List(service["group_add"].Items.Select(group => (JsonNode?)Id(group.Text!, group)))),
        ("sysctls", List(service["sysctls"].Fields.Select(sysctl => Map(("name", sysctl.Key), ("value", sysctl.Value.Text))))));

    /// <param name="key"><c>pid</c> or <c>ipc</c>.</param>
    public bool SharesWithHost(string key)
    {
        var mode = service[key];
        if (mode.Text is not (null or "" or "host" or "private" or "shareable"))
            diagnostics.Error(mode, "can only be host: each service is a pod of its own, so run both programs in one image");
        return mode.Text == "host";
    }

    JsonArray? Capabilities(string key) =>
        TextList(service[key].Texts.Select(name => name.ToUpperInvariant().Replace("CAP_", "", StringComparison.Ordinal)));

    int? Id(string text, Entry at)
    {
        var id = text == "root" ? 0 : Scalars.Count(text);
        if (id is null) diagnostics.Error(at, $"names '{text}', and must be a number: run 'id' in the image to find it");
        return id;
    }
}
