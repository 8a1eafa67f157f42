using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>A service's user and privileges. A restriction that cannot be applied is an error.</summary>
sealed class Security(Service service, Diagnostics diagnostics)
{
    string[] User => service["user"].Text is { Length: > 0 } text ? text.Split(':', 2) : [];

    bool HasNamedUser => User.Any(part => part.Length > 0 && Id(part) is null);

    /// <summary>Only the node has the image's /etc/passwd and /etc/group, so it looks up the names.</summary>
    public (string, string?)[] Annotations() =>
    [
        (ContainerAnnotations.UserPrefix + service.Name, HasNamedUser ? service["user"].Text : null),
        (ContainerAnnotations.GroupsPrefix + service.Name, Joined(service["group_add"].Texts.Where(group => Id(group) is null))),
    ];

    public JsonObject? OfContainer()
    {
        var user = HasNamedUser ? [] : User;
        var context = Map(
            ("runAsUser", user is [{ Length: > 0 } name, ..] ? Id(name) : null),
            ("runAsGroup", user is [_, { Length: > 0 } group] ? Id(group) : null),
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
        ("supplementalGroups", List(service["group_add"].Texts.Select(group => (JsonNode?)Id(group)))),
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

    static int? Id(string text) => text == "root" ? 0 : Scalars.Count(text);
}
