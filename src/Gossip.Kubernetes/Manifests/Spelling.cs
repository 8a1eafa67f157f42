using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Models;
using k8s.Models;

namespace Gossip.Kubernetes.Manifests;

/// <summary>
/// Values as they come out of Kubernetes' Go types: quantities in canonical form, no nulls, and no empty values where Go omits them.
/// Objects are shown so. What a Go client reads and writes back is therefore equal to what it read, and replaces no pod.
/// </summary>
static partial class Spelling
{
    /// <summary>The parts of a pod in which an empty string, list or map is the same as none.</summary>
    static readonly HashSet<Type> OmitsEmpty =
    [
        typeof(V1PodSpec), typeof(V1Container), typeof(V1EnvVar), typeof(V1EnvFromSource), typeof(V1VolumeMount), typeof(V1ContainerPort),
        typeof(V1Toleration), typeof(V1HTTPGetAction), typeof(V1TCPSocketAction), typeof(V1ResourceRequirements), typeof(V1Capabilities),
        typeof(V1PodSecurityContext), typeof(V1EmptyDirVolumeSource), typeof(V1ConfigMapVolumeSource), typeof(V1SecretVolumeSource),
        typeof(V1NodeAffinity), typeof(V1PodAffinity), typeof(V1PodAntiAffinity), typeof(V1PodDNSConfig), typeof(V1LabelSelector),
        typeof(V1ObjectMeta),
    ];

    /// <summary>Fields that are no pointers in Go, so that false and 0 are the same as none.</summary>
    static readonly HashSet<string> OmitsZero =
        ["hostNetwork", "hostPID", "hostIPC", "stdin", "stdinOnce", "tty", "hostPort", "initialDelaySeconds", "readOnly"];

    /// <summary>Rewrites a document in place.</summary>
    /// <param name="isApplied">It keeps its <see cref="OmittedValues"/>, because an applied empty value clears a field.</param>
    public static void RewriteAll(JsonObject document, Type model, bool isApplied = false)
    {
        Rewrite(document, model, isApplied);
        foreach (var (part, itsModel) in ModelFields.PartsOf(document, model)) RewriteAll(part, itsModel, isApplied);
    }

    /// <summary>The same of its own fields only.</summary>
    public static void Rewrite(JsonObject document, Type model, bool isApplied = false)
    {
        var known = ModelFields.Of(model);
        for (var i = document.Count - 1; i >= 0; i--)
        {
            var (name, value) = document.GetAt(i);
            if (!known.TryGetValue(name, out var property)) continue;
            var isOmitted = value is null || IsOmitted(model, name, value, property.PropertyType)
                || !isApplied && OmittedValues.Includes(model, name, value, property.PropertyType);
            if (isOmitted) document.RemoveAt(i);
            else if (property.PropertyType == typeof(ResourceQuantity)) RewriteQuantity(document, name);
            else if (value is JsonObject pairs && property.PropertyType == typeof(IDictionary<string, ResourceQuantity>))
                foreach (var key in pairs.Select(pair => pair.Key).ToArray()) RewriteQuantity(pairs, key);
        }
    }

    /// <summary>Makes each null in a map of strings an empty string, as Kubernetes does in an apply.</summary>
    /// <param name="replaced">Gets each of them, as <c>MAP.KEY</c>.</param>
    public static void ReplaceNullTexts(JsonObject document, Type model, List<string> replaced)
    {
        var known = ModelFields.Of(model);
        foreach (var (name, value) in document)
        {
            var isTexts = known.TryGetValue(name, out var property) && property.PropertyType == typeof(IDictionary<string, string>);
            if (!isTexts || value is not JsonObject texts) continue;
            for (var at = 0; at < texts.Count; at++)
            {
                if (texts.GetAt(at).Value is not null) continue;
                texts.SetAt(at, "");
                replaced.Add($"{name}.{texts.GetAt(at).Key}");
            }
        }
        foreach (var (part, itsModel) in ModelFields.PartsOf(document, model)) ReplaceNullTexts(part, itsModel, replaced);
    }

    static bool IsOmitted(Type model, string name, JsonNode value, Type type) => value switch
    {
        JsonArray items => items.Count == 0 && type.IsGenericType && OmitsEmpty.Contains(model),
        JsonObject pairs => pairs.Count == 0 && type.IsGenericType && OmitsEmpty.Contains(model),
        _ when value.GetValueKind() == JsonValueKind.String => OmitsEmpty.Contains(model) && value.AsText().Length == 0,
        _ => OmitsZero.Contains(name) && model != typeof(V1CSIVolumeSource) && value.ToJsonString() is "false" or "0",
    };

    static void RewriteQuantity(JsonObject holder, string key)
    {
        if (holder[key] is not JsonValue value) return;
        var text = JsonQuantity.Text(value);
        if (Canonical().IsMatch(text))
        {
            if (value.GetValueKind() != JsonValueKind.String) holder[key] = text;
        }
        else if (JsonQuantity.Whole(value) is not null) holder[key] = Format(text); // Others are left for validation to report.
    }

    static string Format(string quantity)
    {
        try
        {
            return new ResourceQuantity(quantity).ToString();
        }
        catch (Exception unreadable) when (unreadable is FormatException or ArgumentException or OverflowException)
        {
            return quantity;
        }
    }

    /// <summary>Most quantities, which so need no arithmetic.</summary>
    [GeneratedRegex(@"^(0|[1-9][0-9]{0,2}([mkMGT]|[KMGT]i)?)\z")]
    private static partial Regex Canonical();
}
