using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Comparison;

/// <summary>What a write is made from.</summary>
/// <param name="Current">As the server that gets the write shows it; the last state, once it is gone.</param>
sealed record WriteInput(JsonObject Manifest, JsonObject Current);

/// <param name="Below">A subresource and a query.</param>
/// <param name="Body">Null if the step is not for that object.</param>
sealed record WriteStep(string Name, string Method, string Below, string Type, Func<WriteInput, JsonNode?> Body);

/// <summary>The life of an object under an operator. Most of its writes change nothing.</summary>
static class WriteSteps
{
    public const string SelectedLabel = "compared", Finalizer = "example.com/compared";

    const string Json = "application/json", Merge = "application/merge-patch+json", Operations = "application/json-patch+json";
    const string Strategic = "application/strategic-merge-patch+json", Yaml = "application/apply-patch+yaml";

    static readonly string[] SetByServer = ["uid", "resourceVersion", "generation", "creationTimestamp", "managedFields"];

    public static readonly WriteStep[] All =
    [
        new("put what was read", "PUT", "", Json, input => input.Current),
        new("put what was read in another order", "PUT", "", Json, input => Reversed(input.Current)),
        new("put the manifest", "PUT", "", Json, input => With(input.Manifest, "resourceVersion", input.Current)),
        new("empty patch", "PATCH", "", Merge, _ => new JsonObject()),
        new("patch with the manifest", "PATCH", "", Merge, input => input.Manifest),
        new("strategic patch with the manifest", "PATCH", "", Strategic, input => Reversed(input.Manifest)),
        new("JSON patch that only tests", "PATCH", "", Operations, input =>
            JsonNode.Parse($$"""[{"op": "test", "path": "/kind", "value": "{{input.Manifest["kind"]}}"}]""")),
        Apply("first apply", "one", input => input.Manifest),
        Apply("same apply", "one", input => input.Manifest),
        Apply("same apply in another order", "one", input => Reversed(input.Manifest)),
        Apply("apply of another manager", "two", input => input.Manifest),
        Apply("same apply of the first manager", "one", input => input.Manifest),
        Apply("same apply of the other manager", "two", input => input.Manifest),
        new("put what was applied", "PUT", "", Json, input => input.Current),
        new("put without managed fields", "PUT", "", Json, input => Without(input.Current, ["managedFields"])),
        Metadata("label", $$"""{"labels": {"{{SelectedLabel}}": "yes"} }"""),
        Metadata("same label", $$"""{"labels": {"{{SelectedLabel}}": "yes"} }"""),
        Metadata("annotate", """{"annotations": {"compared": "yes"}}"""),
        Metadata("remove a missing annotation", """{"annotations": {"missing": null}}"""),
        Metadata("no owners", """{"ownerReferences": []}"""),
        new("change", "PATCH", "", Merge, input => Changes.Of(input.Manifest)),
        new("same change", "PATCH", "", Merge, input => Changes.Of(input.Manifest)),
        new("scale", "PATCH", "/scale", Merge, input => Changes.ScaleOf(input.Manifest)),
        new("same scale", "PATCH", "/scale", Merge, input => Changes.ScaleOf(input.Manifest)),
        new("status", "PATCH", "/status", Merge, input => Changes.StatusOf(input.Manifest)),
        new("same status", "PUT", "/status", Json, input => Changes.StatusOf(input.Manifest) is null ? null : Reversed(input.Current)),
        new("status in the object", "PATCH", "", Merge, input => Changes.StatusOf(input.Manifest, "other")),
        Apply("apply with defaults", "three", input => Without(input.Current, SetByServer)),
        Apply("same apply with defaults", "three", input => Without(input.Current, SetByServer)),
        Metadata("remove the label", $$"""{"labels": {"{{SelectedLabel}}": null} }"""),
        Metadata("add a finalizer", $$"""{"finalizers": ["{{Finalizer}}"]}"""),
        new("delete", "DELETE", "", Json, _ => new JsonObject()),
        new("delete again", "DELETE", "", Json, _ => new JsonObject()),
        Metadata("remove the finalizer", """{"finalizers": null}"""),
        Apply("apply with the uid", "one", input => With(input.Manifest, "uid", input.Current)),
        Apply("apply anew", "one", input => input.Manifest),
        new("delete at once", "DELETE", "", Json, _ => new JsonObject()),
    ];

    static WriteStep Apply(string name, string manager, Func<WriteInput, JsonNode?> body) =>
        new(name, "PATCH", $"?fieldManager={manager}&force=true", Yaml, body);

    static WriteStep Metadata(string name, string json) =>
        new(name, "PATCH", "", Merge, _ => new JsonObject { ["metadata"] = JsonNode.Parse(json) });

    static JsonObject With(JsonObject document, string field, JsonObject from)
    {
        var copy = document.DeepClone().AsObject();
        copy["metadata"]![field] = from["metadata"]![field]?.DeepClone();
        return copy;
    }

    static JsonObject Without(JsonObject document, string[] fields)
    {
        var copy = document.DeepClone().AsObject();
        foreach (var field in fields) copy["metadata"]!.AsObject().Remove(field);
        return copy;
    }

    static JsonNode? Reversed(JsonNode? node) => node switch
    {
        JsonObject fields => new JsonObject(fields.Reverse().Select(field => KeyValuePair.Create(field.Key, Reversed(field.Value)))),
        JsonArray items => new JsonArray([.. items.Select(Reversed)]),
        _ => node?.DeepClone(),
    };

    /// <summary>Real changes, which depend on the kind.</summary>
    static class Changes
    {
        public static JsonNode? Of(JsonObject manifest) => JsonNode.Parse($"{manifest["kind"]}" switch
        {
            "ConfigMap" or "Secret" => """{"data": {"compared": "YQ=="}}""",
            "Deployment" or "StatefulSet" or "DaemonSet" or "ReplicaSet" or "ReplicationController" =>
                """{"spec": {"minReadySeconds": 7}}""",
            "Job" => """{"spec": {"ttlSecondsAfterFinished": 7777}}""",
            "CronJob" => """{"spec": {"startingDeadlineSeconds": 7777}}""",
            "Service" => """{"spec": {"publishNotReadyAddresses": true}}""",
            "ServiceAccount" => """{"imagePullSecrets": [{"name": "compared"}]}""",
            "Role" => """{"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["watch"]}]}""",
            "Ingress" => """{"spec": {"ingressClassName": "compared"}}""",
            "NetworkPolicy" => """{"spec": {"podSelector": {"matchLabels": {"compared": "yes"}}}}""",
            "HorizontalPodAutoscaler" => """{"spec": {"maxReplicas": 77}}""",
            "PodDisruptionBudget" => """{"spec": {"unhealthyPodEvictionPolicy": "IfHealthyBudget"}}""",
            "PodTemplate" => """{"template": {"spec": {"hostname": "compared"}}}""",
            "EndpointSlice" => """{"ports": [{"name": "compared", "port": 77}]}""",
            "PriorityClass" => """{"description": "compared"}""",
            "Lease" => """{"spec": {"holderIdentity": "compared"}}""",
            "CSIDriver" => """{"spec": {"requiresRepublish": true}}""",
            "CustomResourceDefinition" => """{"spec": {"names": {"categories": ["compared"]}}}""",
            "MutatingWebhookConfiguration" or "ValidatingWebhookConfiguration" => """{"webhooks": null}""",
            "Widget" or "Gadget" => """{"spec": {"size": 7}}""",
            _ => "null",
        });

        public static JsonNode? ScaleOf(JsonObject manifest) => $"{manifest["kind"]}" is "Deployment" or "StatefulSet" or "Widget"
            ? JsonNode.Parse("""{"spec": {"replicas": 7}}""")
            : null;

        public static JsonNode? StatusOf(JsonObject manifest, string value = "done") => $"{manifest["kind"]}" is "Widget" or "Gadget"
            ? JsonNode.Parse($$"""{"status": {"phase": "{{value}}", "count": 2} }""")
            : null;
    }
}
