using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>Fills in a component for one instance. Values go into the parsed tree, so no input can add a key or an object.</summary>
sealed class ComponentRenderer(Component component, string instance, Scope scope)
{
    public const string ComponentLabel = "gossip.dev/component", InstanceLabel = "gossip.dev/instance";

    /// <summary>Where in an object a value is, as far as that decides its form.</summary>
    enum Place : byte
    {
        Any,

        /// <summary>Kubernetes takes only strings here.</summary>
        Text,
        Container,
        Variable,

        /// <summary>A string in which the node expands <c>$(NAME)</c>. Only here can a secret be used.</summary>
        Argument,
    }

    /// <param name="waitsFor">The Services of what the component needs.</param>
    public JsonObject[] Objects(string[] waitsFor)
    {
        List<JsonObject> objects =
            [.. component.Spec["objects"].Children.Select(each => (JsonObject)Render(each, Place.Any, isValue: false)!)];
        if (component.Secrets is [_, ..] keys)
            objects.Insert(0, ObjectMeta.New("v1", "Secret", instance).WithAnnotation(ObjectMeta.Generate, string.Join(',', keys)));
        foreach (var root in objects)
        {
            // Any workload may name any instance by its id, so all of them can be shared.
            root.WithLabel(ComponentLabel, component.Name).WithLabel(InstanceLabel, instance).WithAnnotation(ObjectMeta.Shared, "true");
            if (root.Annotation(ObjectMeta.Generate).Length > 0)
                root.WithAnnotation(ObjectMeta.Keep, "true").WithAnnotation("gossip.dev/consistency", "strong");
        }
        foreach (var template in objects.Select(PodTemplates.Of).OfType<JsonObject>())
            PodTemplates.Annotate(template, waitsFor, objects.Where(PodTemplates.HasContent));
        return [.. objects];
    }

    public JsonObject Outputs() => new(component.Spec["outputs"].Sorted.Select(output =>
        KeyValuePair.Create(output.Name, output["secretKeyRef"].Exists ? SecretOutput(output) : scope.Expand(output))));

    /// <summary>The Services that a consumer waits for.</summary>
    public IEnumerable<string> Services(JsonObject[] objects) => component.Spec["waitFor"] is { Exists: true } listed
        ? listed.Children.Select(Awaited).OfType<string>()
        : objects.Where(root => root["kind"].AsText() == "Service" && root.Below("spec", "selector") is JsonObject { Count: > 0 })
            .Select(root => root.Below("metadata", "name").AsText());

    string? Awaited(Field entry)
    {
        var when = entry["when"].Exists ? scope.Expand(entry["when"])?.GetValueKind() : JsonValueKind.True;
        if (when is not (JsonValueKind.True or JsonValueKind.False or null)) entry["when"].Error("must be true or false");
        if (when != JsonValueKind.True) return null;
        var service = scope.ExpandText(entry["service"], entry["service"].Text);
        if (Names.ServiceName(service) is { } problem) entry["service"].Error(problem);
        return service;
    }

    JsonNode SecretOutput(Field output)
    {
        var source = output["secretKeyRef"];
        var (name, key) = (scope.ExpandText(source, source["name"].Text), scope.ExpandText(source, source["key"].Text));
        if (output.Children.Count() != 1 || source.Children.Count() != 2)
            source.Error("must be alone in its output, with a name and a key");
        else if ((Names.Subdomain(name) ?? Names.ConfigKey(key)) is { } problem) source.Error(problem);
        return SecretText.Of(name, key);
    }

    /// <param name="isValue">Whether a placeholder has inserted the field, so that its strings are literal.</param>
    /// <returns>Null for an input without a value, whose key or item is left out.</returns>
    JsonNode? Render(Field field, Place place, bool isValue)
    {
        if (field.Value is JsonArray)
            return new JsonArray([.. field.Children.Select(item => Render(item, place, isValue)).OfType<JsonNode>()]);
        if (field.Value is JsonObject)
        {
            var result = new JsonObject();
            foreach (var entry in field.Children)
                if (Render(entry, PlaceOf(entry.Name, place, field), isValue) is { } value) result[entry.Name] = value;
            if (place == Place.Container) SecretText.Bind(result);
            return result;
        }
        if (!field.IsText)
            return field.Exists && place is Place.Text or Place.Argument ? Scope.TextOf(field.Value) : field.Value?.DeepClone();
        if (!isValue && Placeholders.Parse(field.Text) is [{ IsPlaceholder: true } whole])
            return Render(field with { Value = scope.Find(field, whole) }, place, isValue: true);
        Func<string, string> escape = place == Place.Argument ? SecretText.Escape : text => text;
        var expanded = isValue ? escape(field.Text) : scope.ExpandText(field, field.Text, escape);
        if (place != Place.Argument && SecretText.IsIn(expanded))
            field.Error("would hold a secret: use it in a container's env, command or args, or mount its Secret");
        return expanded;
    }

    static Place PlaceOf(string key, Place outer, Field owner) => (outer, key) switch
    {
        (Place.Any, "containers" or "initContainers") => Place.Container,
        (Place.Container, "env") => Place.Variable,
        (Place.Container, "command" or "args") or (Place.Variable, "value") => Place.Argument,
        (Place.Text or Place.Argument, _) or (_, "labels" or "annotations" or "matchLabels" or "nodeSelector" or "command") => Place.Text,
        (Place.Any, "data" or "stringData") when owner["kind"].Text is "ConfigMap" or "Secret" => Place.Text,
        _ => Place.Any,
    };
}
