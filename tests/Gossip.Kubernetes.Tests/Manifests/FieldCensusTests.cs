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
/// Every field of every served kind is acted on, or the user is told. The models are walked, so a field that a later
/// version of Kubernetes adds is found here: warn of it in <see cref="NotActedOnRule"/>, or do what it says. The outcome is docs/fields.md:
/// with GOSSIP_WRITE_DOCS=1 it is written, else compared.
/// </summary>
public class FieldCensusTests
{
    const string Page = "docs/fields.md";

    static readonly string IdleRule = new NotActedOnRule().Name;

    /// <summary>The least document of a kind; an empty one where none is named.</summary>
    static readonly Dictionary<string, string> Documents = new()
    {
        ["Pod"] = """{"spec":{"containers":[{"name":"c","image":"i"}]}}""",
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
    };

    const string Workload = """
        {"spec":{"selector":{"matchLabels":{"a":"b"}},
         "template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}}
        """;

    const string Ending = """
        "template":{"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}}
        """;

    [Fact]
    public void Every_field_is_acted_on_or_warned_of()
    {
        var fields = new SortedDictionary<string, (SortedSet<string> Done, SortedSet<string> Idle)>(StringComparer.Ordinal);
        foreach (var kind in ServedKinds.All) Walk(kind, kind.Model, Documents.GetValueOrDefault(kind.Kind, "{}"), [], [], fields);
        var page = new StringBuilder("""
            # Fields

            Made by the test `FieldCensusTests`, which writes each field into a document and listens to what it is told.
            What has no effect is kept, shown, and warned of.
            A field that is refused, or that is a record for clients, stands under "has an effect".

            | | has an effect | has none |
            |---|---|---|

            """);
        foreach (var (model, (done, idle)) in fields) page.Append($"| {model} | {Names(done)} | {Names(idle)} |\n");
        var path = Path.Combine(Root(), Page);
        if (Environment.GetEnvironmentVariable("GOSSIP_WRITE_DOCS") == "1") File.WriteAllText(path, page.ToString());
        var known = File.ReadAllLines(path).ToHashSet(StringComparer.Ordinal);
        Assert.Equal([], page.ToString().TrimEnd('\n').Split('\n').Where(line => !known.Contains(line))); // what the page does not say
        Assert.Equal(File.ReadAllText(path), page.ToString());
    }

    static string Names(IEnumerable<string> fields) => string.Join(", ", fields.Select(field => $"`{field}`"));

    static string Root()
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "Gossip.sln"))) folder = Path.GetDirectoryName(folder)!;
        return folder;
    }

    static void Walk(
        ServedKind kind, Type model, string document, string[] path, Type[] above,
        SortedDictionary<string, (SortedSet<string> Done, SortedSet<string> Idle)> fields)
    {
        var name = model.Name.TrimStart('V').TrimStart('1', '2');
        foreach (var property in model.GetProperties())
        {
            if (property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name is not { } field) continue;
            if (IsObject(model) && field is "apiVersion" or "kind" or "metadata" or "status") continue;
            string[] at = [.. path, field];
            var told = Told(kind, document, at, Sample(property.PropertyType));
            if (property.PropertyType == typeof(bool?) && told.Length == 0) told = Told(kind, document, at, false);
            var isIdle = told.Any(one => one.Rule == IdleRule && IsAbout(one, field));
            if (!fields.TryGetValue(name, out var known)) fields[name] = known = (new(StringComparer.Ordinal), new(StringComparer.Ordinal));
            (isIdle ? known.Idle : known.Done).Add(field);
            if (field == "openAPIV3Schema") continue; // a language of its own: docs/api.md
            if (told.Any(one => IsAbout(one, field))) continue; // what is in it does not matter then
            if (FieldTypesRule.ModelOf(model, field) is { } inner && inner != typeof(V1ObjectMeta) && !above.Contains(inner))
                Walk(kind, inner, document, at, [.. above, inner], fields);
        }
    }

    /// <summary>The field itself is warned of, or refused; not one in it.</summary>
    static bool IsAbout(ManifestFault told, string field) =>
        told.Field.Split('.')[^1].Split('[')[0] == field
        || (told.Field.EndsWith("]", StringComparison.Ordinal) && told.Message.Contains(field, StringComparison.Ordinal));

    /// <summary>What is said to a document with the field and not without it.</summary>
    static ManifestFault[] Told(ServedKind kind, string document, string[] path, JsonNode sample)
    {
        var root = (JsonObject)JsonNode.Parse(document)!;
        (root["apiVersion"], root["kind"]) = (kind.ApiVersion, kind.Kind);
        root["metadata"] = new JsonObject { ["name"] = "x" };
        JsonNode holder = root;
        var owner = kind.Model;
        foreach (var step in path[..^1])
        {
            var property = owner.GetProperties().Single(one => one.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name == step);
            holder = holder[step] ??= IsList(property.PropertyType) ? new JsonArray() : new JsonObject();
            if (holder is JsonArray items)
            {
                if (items.Count == 0) items.Add((JsonNode)new JsonObject());
                holder = items[0]!;
            }
            owner = FieldTypesRule.ModelOf(owner, step)!;
        }
        ((JsonObject)holder).Remove(path[^1]);
        var without = Findings(root);
        holder[path[^1]] = sample;
        var with = Findings(root);
        return [.. with.Except(without)];
    }

    static ManifestFault[] Findings(JsonObject root)
    {
        var set = ManifestValidator.Check(ManifestReader.Read("test", root.ToJsonString()));
        return [.. set.Warnings.Concat(set.Faults).Select(told => told with { At = default })];
    }

    static bool IsObject(Type model) => typeof(IKubernetesObject).IsAssignableFrom(model);

    static bool IsList(Type type) => type.IsGenericType && type.GetGenericArguments().Length == 1
        && Nullable.GetUnderlyingType(type) is null;

    static JsonNode Sample(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type == typeof(string) || type == typeof(ResourceQuantity) || type == typeof(IntOrString)) return "1";
        if (type == typeof(bool)) return true;
        if (type == typeof(DateTime)) return "2026-01-01T00:00:00Z";
        if (type.IsPrimitive) return 1;
        if (!IsList(type)) return new JsonObject { ["x"] = "1" };
        return new JsonArray(type.GetGenericArguments()[0] == typeof(string) ? "1" : new JsonObject());
    }
}
