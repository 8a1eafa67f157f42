using System.Collections.Concurrent;
using System.Reflection;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s;
using k8s.Models;

namespace Gossip.Kubernetes.Tests.Manifests;

/// <summary>
/// Every field of every served kind takes effect, is a hint, makes its object wait, or is rejected. The models are walked, so a field
/// that a later version of Kubernetes adds is found here: implement it, or list it in UnsupportedFields or <see cref="NotActedOnRule"/>.
/// The outcome is fields.md: with GOSSIP_WRITE_DOCS=1 it is written, else compared.
/// </summary>
public class FieldCensusTests
{
    const string Page = "docs/reference/fields.md";

    static readonly string IdleRule = new NotActedOnRule().Name, BlockingRule = new PodTemplateRule().Name;
    static readonly string RejectingRule = new UnsupportedFieldsRule().Name;

    /// <summary>No code needs to read these. Clients write them for other clients, and <c>os</c> holds only a hint.</summary>
    static readonly string[] Records =
    [
        "related", "series", "lastObservedTime", "acquireTime", "leaseDurationSeconds", "leaseTransitions", "renewTime", "timeAdded", "os",
    ];

    /// <summary>These name fields without acting on them.</summary>
    static readonly string[] Tables =
        ["Defaults", "OmittedValues", "ListMerging", "Shape", "RelatedFields", "NotActedOnRule", "UnsupportedFields"];

    /// <summary>The least document of a kind; an empty one where none is named.</summary>
    static readonly Dictionary<string, string> Documents = new()
    {
        ["Pod"] = """{"spec":{"containers":[{"name":"c","image":"i"}],"volumes":[{"name":"w"},{"name":"v"}]}}""",
        ["Deployment"] = Workload,
        ["ReplicaSet"] = Workload,
        ["ReplicationController"] = Workload.Replace("\"matchLabels\":{\"a\":\"b\"}", "\"a\":\"b\"", StringComparison.Ordinal),
        ["DaemonSet"] = Workload,
        ["StatefulSet"] = Workload,
        ["Job"] = "{\"spec\":{" + Ending + "}}",
        ["CronJob"] = "{\"spec\":{\"schedule\":\"@daily\",\"jobTemplate\":{\"spec\":{" + Ending + "}}}}",
        ["PersistentVolumeClaim"] = """{"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}""",
        ["PersistentVolume"] = """{"spec":{"capacity":{"storage":"1Gi"},"accessModes":["ReadWriteOnce"],"hostPath":{"path":"/x"}}}""",
        ["HorizontalPodAutoscaler"] = """{"spec":{"maxReplicas":2,"scaleTargetRef":{"kind":"Deployment","name":"x"}}}""",
        ["Service"] = """{"spec":{"ports":[{"port":80}],"selector":{"a":"b"}}}""",
        ["PodDisruptionBudget"] = """{"spec":{"selector":{"matchLabels":{"a":"b"}},"minAvailable":1}}""",
        ["PriorityClass"] = """{"value":1}""",
        ["StorageClass"] = """{"provisioner":"gossip.dev/local"}""",
    };

    const string Workload = """
        {"spec":{"selector":{"matchLabels":{"a":"b"}},
         "template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}}
        """;

    const string Ending = """
        "template":{"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}}
        """;

    /// <summary>The findings of each document without the field under test. The fields of one type mostly share it.</summary>
    static readonly ConcurrentDictionary<string, (ManifestFault Finding, Support Support)[]> Baselines = [];

    static readonly Lazy<SortedDictionary<string, SortedDictionary<string, Support>>> Census = new(() =>
    {
        var fields = new SortedDictionary<string, SortedDictionary<string, Support>>(StringComparer.Ordinal);
        foreach (var kind in ServedKinds.All.Except(InertKind.All))
            Walk(kind, kind.Model, Documents.GetValueOrDefault(kind.Kind, "{}"), [], [], fields);
        return fields;
    });

    /// <summary>The page's columns, best first.</summary>
    public enum Support { HasEffect, Hint, Waits, Rejected }

    [Theory]
    [InlineData("Volume", "csi", Support.Waits)]
    [InlineData("VolumeProjection", "podCertificate", Support.Rejected)]
    [InlineData("Container", "volumeDevices", Support.Rejected)]
    [InlineData("ResourceQuotaSpec", "scopes", Support.HasEffect)]
    [InlineData("PersistentVolumeSpec", "csi", Support.Waits)]
    [InlineData("PodSpec", "hostUsers", Support.Rejected)]
    [InlineData("ContainerPort", "hostIP", Support.HasEffect)]
    [InlineData("ServiceAccount", "imagePullSecrets", Support.HasEffect)]
    [InlineData("Volume", "nfs", Support.HasEffect)]
    [InlineData("Container", "imagePullPolicy", Support.HasEffect)] // most values are rejected, but not the field
    [InlineData("PodSpec", "activeDeadlineSeconds", Support.HasEffect)] // rejected only in some kinds
    [SystemTest]
    public void Rejected_fields_are_told_apart_from_invalid_values(string model, string field, Support expected) =>
        Assert.Equal(expected, Census.Value[model][field]);

    [Fact]
    public void A_field_that_is_accepted_silently_is_read_somewhere()
    {
        var named =
            from project in (string[])["Gossip.Core", "Gossip.Kubernetes", "Gossip.Ingress", "Gossip.Node"]
            from file in Directory.EnumerateFiles(Path.Combine(Root(), "src", project), "*.cs", SearchOption.AllDirectories)
            where !Tables.Contains(Path.GetFileNameWithoutExtension(file))
            from literal in File.ReadAllText(file).Split('"')
            where !literal.Contains('\n', StringComparison.Ordinal)
            from word in literal.Split('.', '[')
            select word;
        var silent = Census.Value.Values.SelectMany(fields => fields).Where(field => field.Value == Support.HasEffect);
        Assert.Equal([], silent.Select(field => field.Key).Except(Records).Except(named));
    }

    [Fact]
    public void Every_field_is_sorted_as_the_page_says()
    {
        var page = new StringBuilder("""
            # Supported fields

            Every field of a served kind has its effect, unless this page lists it. Kinds that are [only stored](conformance.md#other-kinds)
            are left out. A test generates the page by validating a sample value of each field.

            - **Hint**: stored and returned without effect, with a warning. None of these is about data, isolation or a limit.
            - **Waits**: accepted with a warning. The pod does not start, the volume is not bound, or the Ingress rejects the request.
            - **Rejected**: a write that sets the field fails, unless its value asks for nothing, as `hostUsers: true` does.
              An object from an earlier release or from a backup keeps the field, without effect, and can be updated in other fields.

            [Some values and annotations](conformance.md#rejected-values) are rejected too.

            | Type | Hint | Waits | Rejected |
            |---|---|---|---|

            """);
        Support[] columns = [Support.Hint, Support.Waits, Support.Rejected];
        foreach (var (model, fields) in Census.Value.Where(model => model.Value.Values.Any(columns.Contains)))
            page.Append($"| {model} | {string.Join(" | ", columns.Select(support => Names(fields, support)))} |\n");
        var path = Path.Combine(Root(), Page);
        if (Environment.GetEnvironmentVariable("GOSSIP_WRITE_DOCS") == "1") File.WriteAllText(path, page.ToString());
        var known = File.ReadAllLines(path).ToHashSet(StringComparer.Ordinal);
        Assert.Equal([], page.ToString().TrimEnd('\n').Split('\n').Where(line => !known.Contains(line))); // what the page does not say
        Assert.Equal(File.ReadAllText(path), page.ToString());
    }

    static string Names(SortedDictionary<string, Support> fields, Support support) =>
        string.Join(", ", fields.Where(field => field.Value == support).Select(field => $"`{field.Key}`"));

    static string Root()
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "Gossip.sln"))) folder = Path.GetDirectoryName(folder)!;
        return folder;
    }

    static void Walk(
        ServedKind kind, Type model, string document, string[] path, Type[] above,
        SortedDictionary<string, SortedDictionary<string, Support>> fields)
    {
        var name = model.Name.TrimStart('V').TrimStart('1', '2');
        foreach (var property in model.GetProperties())
        {
            if (property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name is not { } field) continue;
            if (IsObject(model) && field is "apiVersion" or "kind" or "metadata" or "status") continue;
            string[] at = [.. path, field];
            var told = Told(kind, document, at, FieldSamples.Value(name, field, property.PropertyType));
            if (property.PropertyType == typeof(bool?) && told.Length == 0) told = Told(kind, document, at, false);
            var support = told.Where(one => IsAbout(one.Finding, field)).Select(one => one.Support).DefaultIfEmpty().Max();
            if (!fields.TryGetValue(name, out var known)) fields[name] = known = new(StringComparer.Ordinal);
            if (support <= known.GetValueOrDefault(field, Support.Rejected)) known[field] = support; // the best of all its uses
            if (field == "openAPIV3Schema") continue; // a language of its own: docs/reference/conformance.md
            if (support != Support.HasEffect) continue; // what is in it does not matter then
            if (FieldTypesRule.ModelOf(model, field) is { } inner && inner != typeof(V1ObjectMeta) && !above.Contains(inner))
                Walk(kind, inner, document, at, [.. above, inner], fields);
        }
    }

    /// <summary>The field itself is warned of, or refused; not one in it.</summary>
    static bool IsAbout(ManifestFault told, string field) =>
        told.Field.Split('.')[^1].Split('[')[0] == field
        || (told.Field.EndsWith("]", StringComparison.Ordinal) && told.Message.Contains(field, StringComparison.Ordinal));

    /// <summary>What is said to a document with the field and not without it.</summary>
    static (ManifestFault Finding, Support Support)[] Told(ServedKind kind, string document, string[] path, JsonNode sample)
    {
        var root = (JsonObject)JsonNode.Parse(document)!;
        (root["apiVersion"], root["kind"]) = (kind.ApiVersion, kind.Kind);
        root["metadata"] = new JsonObject { ["name"] = kind is RuntimeClassKind ? "oci" : "x" };
        JsonNode holder = root;
        var owner = kind.Model;
        foreach (var step in path[..^1])
        {
            var property = owner.GetProperties().Single(one => one.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name == step);
            holder = holder[step] ??= FieldSamples.IsList(property.PropertyType) ? new JsonArray() : new JsonObject();
            if (holder is JsonArray items)
            {
                // Only a template without errors is warned of its volumes' types.
                if (items.Count == 0) items.Add((JsonNode)(step == "volumes" ? new JsonObject { ["name"] = "v" } : []));
                holder = items[0]!;
            }
            owner = FieldTypesRule.ModelOf(owner, step)!;
        }
        ((JsonObject)holder).Remove(path[^1]);
        foreach (var (sibling, value) in FieldSamples.SiblingsOf(path[^1])) holder[sibling] = value!.DeepClone();
        var without = Baselines.GetOrAdd(root.ToJsonString(), _ => Findings(root));
        holder[path[^1]] = sample;
        var with = Findings(root);
        return [.. with.Except(without)];
    }

    static (ManifestFault Finding, Support Support)[] Findings(JsonObject root)
    {
        var set = ManifestValidator.Check(ManifestReader.Read("test", root.ToJsonString()));
        return
        [
            .. set.Warnings.Select(warning => (warning with { At = default }, SupportOf(warning))),
            .. set.Faults.Select(error => (error with { At = default }, Support.Rejected)),
        ];
    }

    static Support SupportOf(ManifestFault warning) =>
        warning.Rule == RejectingRule ? Support.Rejected
        : warning.Rule == BlockingRule ? Support.Waits
        : warning.Rule != IdleRule ? Support.HasEffect
        : warning.Message.StartsWith("is not supported", StringComparison.Ordinal) ? Support.Waits
        : Support.Hint;

    static bool IsObject(Type model) => typeof(IKubernetesObject).IsAssignableFrom(model);
}
