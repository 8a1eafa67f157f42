using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Templates;

/// <summary>
/// A container that comes to a running pod, with what its pod's spec says for it:
/// <c>{securityContext, hostNetwork, hostIPC, ephemeralContainers: [CONTAINER]}</c>.
/// </summary>
static class EphemeralReader
{
    const string Path = "spec.ephemeralContainers";

    /// <summary>What makes sense only for a container that stays, or that the pod's room was reckoned with.</summary>
    static readonly string[] NotForThese =
    [
        "ports", "startupProbe", "livenessProbe", "readinessProbe", "lifecycle", "resources", "restartPolicy", "restartPolicyRules",
        "volumeDevices",
    ];

    /// <summary>Null, with all that is wrong, when it cannot be started in a pod of this template.</summary>
    public static ContainerSpec? TryRead(ReadOnlyMemory<byte> json, PodTemplate pod, out ImmutableArray<TemplateProblem> problems)
    {
        var faults = new TemplateFaults();
        ContainerSpec? read = null;
        try
        {
            using var document = JsonDocument.Parse(json);
            var spec = document.RootElement;
            var reader = new ContainerReader(faults, spec, pod.RuntimeClass, new SecurityReader(faults, spec));
            foreach (var (item, _) in faults.Items(spec, "ephemeralContainers", "spec", 1))
            {
                foreach (var field in NotForThese)
                    faults.RefuseIf(IsSet(item, field), $"{Path}.{field}", "is not allowed for ephemeral containers");
                read = reader.Read(item, Path, isInit: false) with
                {
                    Role = ContainerRole.Ephemeral,
                    RestartPolicy = PodRestartPolicy.Never,
                    Target = JsonTexts.Text(item, "targetContainerName") ?? "",
                };
            }
        }
        catch (Exception broken) when (JsonTexts.IsBroken(broken))
        {
            faults.Refuse(Path, $"is not valid JSON: {broken.Message}");
        }
        if (read is null) faults.Refuse(Path, "is missing");
        else Check(read, pod, faults);
        problems = faults.Found;
        return faults.IsEmpty ? read : null;
    }

    static void Check(ContainerSpec added, PodTemplate pod, TemplateFaults faults)
    {
        faults.RefuseIf(!NameGrammar.IsDnsLabel(added.Name), $"{Path}.name", $"\"{added.Name}\" is not a DNS label");
        faults.RefuseIf(
            added.Target.Length > 0 && pod.Find(added.Target) is null, $"{Path}.targetContainerName",
            $"\"{added.Target}\" is not a container of the pod");
        faults.RefuseIf(pod.RuntimeClass == RuntimeNames.InProcess, Path, "cannot be added to an in-process pod");
        foreach (var mount in added.Mounts)
            faults.RefuseIf(
                !pod.Volumes.Any(volume => volume.Name == mount.Volume), $"{Path}.volumeMounts",
                $"\"{mount.Volume}\" is not among the pod's volumes");
    }

    static bool IsSet(JsonElement item, string field) =>
        item.ValueKind == JsonValueKind.Object && item.TryGetProperty(field, out var value) && value.ValueKind switch
        {
            JsonValueKind.Null => false,
            JsonValueKind.Object => value.EnumerateObject().Any(),
            JsonValueKind.Array => value.GetArrayLength() > 0,
            _ => true,
        };
}
