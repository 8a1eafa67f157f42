using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Templates;

/// <summary>A pod's security context, and each container's laid over it.</summary>
sealed class SecurityReader
{
    const int GroupsMax = 64;
    const int CapabilitiesMax = 64;
    const int SysctlsMax = 64;

    /// <summary>What the kernel keeps apart for each network, and for each set of shared memory and queues.</summary>
    static readonly string[] OfNetwork = ["net."], OfIpc = ["kernel.shm", "kernel.msg", "kernel.sem", "fs.mqueue."];

    readonly TemplateFaults faults;
    readonly SecuritySettings ofPod;

    public SecurityReader(TemplateFaults faults, JsonElement spec)
    {
        this.faults = faults;
        var pod = JsonTexts.Member(spec, "securityContext", JsonValueKind.Object) ?? default;
        const string path = "spec.securityContext";
        FsGroup = Id(pod, "fsGroup", path);
        ChangesGroupOnRootMismatch = JsonTexts.Text(pod, "fsGroupChangePolicy") == "OnRootMismatch";
        var groups = ImmutableArray.CreateBuilder<long>();
        foreach (var (item, field) in faults.Items(pod, "supplementalGroups", path, GroupsMax))
            if (item.ValueKind == JsonValueKind.Number && item.TryGetInt64(out var group) && group is >= 0 and <= int.MaxValue)
                groups.Add(group);
            else faults.Refuse(field, "is not a valid group id");
        if (FsGroup is { } owner && !groups.Contains(owner)) groups.Add(owner); // so that every container may write what it owns
        Sysctls = ReadSysctls(pod, path, [
            .. JsonTexts.IsTrue(spec, "hostNetwork") ? [] : OfNetwork, .. JsonTexts.IsTrue(spec, "hostIPC") ? [] : OfIpc]);
        ofPod = SecuritySettings.None with
        {
            RunAsUser = Id(pod, "runAsUser", path),
            RunAsGroup = Id(pod, "runAsGroup", path),
            RunAsNonRoot = JsonTexts.IsTrue(pod, "runAsNonRoot"),
            Groups = groups.DrainToImmutable(),
            Unconfined = IsUnconfined(pod) == true,
            AppArmorProfile = AppArmorOf(pod),
        };
    }

    public long? FsGroup { get; }

    public bool ChangesGroupOnRootMismatch { get; }

    public ImmutableArray<KeyValuePair<string, string>> Sysctls { get; }

    public SecuritySettings Read(JsonElement container, string containerPath)
    {
        if (JsonTexts.Member(container, "securityContext", JsonValueKind.Object) is not { } own) return ofPod;
        var path = $"{containerPath}.securityContext";
        var capabilities = JsonTexts.Member(own, "capabilities", JsonValueKind.Object) ?? default;
        var settings = ofPod with
        {
            RunAsUser = Id(own, "runAsUser", path) ?? ofPod.RunAsUser,
            RunAsGroup = Id(own, "runAsGroup", path) ?? ofPod.RunAsGroup,
            RunAsNonRoot = JsonTexts.Member(own, "runAsNonRoot", JsonValueKind.False) is null
                && (ofPod.RunAsNonRoot || JsonTexts.IsTrue(own, "runAsNonRoot")),
            ReadOnlyRoot = JsonTexts.IsTrue(own, "readOnlyRootFilesystem"),
            Privileged = JsonTexts.IsTrue(own, "privileged"),
            Unconfined = IsUnconfined(own) ?? ofPod.Unconfined,
            AppArmorProfile = JsonTexts.Member(own, "appArmorProfile", JsonValueKind.Object) is null
                ? ofPod.AppArmorProfile
                : AppArmorOf(own),
            NoNewPrivileges = JsonTexts.Member(own, "allowPrivilegeEscalation", JsonValueKind.False) is not null,
            AddCapabilities = Capabilities(capabilities, "add", $"{path}.capabilities"),
            DropCapabilities = Capabilities(capabilities, "drop", $"{path}.capabilities"),
        };
        faults.RefuseIf(
            settings.NoNewPrivileges && (settings.Privileged || settings.AddCapabilities.Contains("SYS_ADMIN")),
            $"{path}.allowPrivilegeEscalation",
            "cannot be false for a container that is privileged or has SYS_ADMIN");
        return settings;
    }

    ImmutableArray<KeyValuePair<string, string>> ReadSysctls(JsonElement pod, string path, string[] own)
    {
        var read = ImmutableArray.CreateBuilder<KeyValuePair<string, string>>();
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (item, field) in faults.Items(pod, "sysctls", path, SysctlsMax))
        {
            var (name, value) = ((JsonTexts.Text(item, "name") ?? "").Replace('/', '.'), JsonTexts.Text(item, "value") ?? "");
            faults.RefuseIf(
                !own.Any(mine => name.StartsWith(mine, StringComparison.Ordinal)) || name.Contains("..", StringComparison.Ordinal)
                    || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'),
                $"{field}.name", $"\"{name}\" is not a namespaced sysctl");
            faults.RefuseIf(
                value.Length == 0 || value.AsSpan().ContainsAny('\n', '\0'), $"{field}.value", "is missing, or has more than one line");
            faults.Once(names, name, $"{field}.name");
            read.Add(KeyValuePair.Create(name, value));
        }
        return read.DrainToImmutable();
    }

    ImmutableArray<string> Capabilities(JsonElement of, string which, string path)
    {
        var read = ImmutableArray.CreateBuilder<string>();
        foreach (var (item, field) in faults.Items(of, which, path, CapabilitiesMax))
        {
            var name = JsonTexts.Scalar(item).ToUpperInvariant();
            if (name.StartsWith("CAP_", StringComparison.Ordinal)) name = name[4..];
            if (name.Length is > 0 and <= 32 && name.All(c => char.IsAsciiLetterUpper(c) || c == '_')) read.Add(name);
            else faults.Refuse(field, $"{item.GetRawText()} is not a capability such as NET_ADMIN or ALL");
        }
        return read.DrainToImmutable();
    }

    /// <summary>Null where it says nothing of it.</summary>
    static bool? IsUnconfined(JsonElement of) =>
        JsonTexts.Member(of, "seccompProfile", JsonValueKind.Object) is { } profile
            ? JsonTexts.Text(profile, "type") == "Unconfined"
            : null;

    static string? AppArmorOf(JsonElement of) => JsonTexts.Member(of, "appArmorProfile", JsonValueKind.Object) is not { } profile ? null
        : JsonTexts.Text(profile, "type") switch
        {
            "Unconfined" => SecuritySettings.NoAppArmorProfile,
            // Pod Security admits any Localhost profile, so that must not be a way to have none.
            "Localhost" when JsonTexts.Text(profile, "localhostProfile") is { } name && name.Length > 0
                && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '/')
                && name != SecuritySettings.NoAppArmorProfile => name,
            _ => null,
        };

    long? Id(JsonElement of, string name, string path) => faults.Number(of, name, path, 0, int.MaxValue);
}
