using System.Text.Json.Nodes;

namespace Gossip.Formats.Score;

/// <summary>Finds the mistakes in a component that do not depend on its inputs, so that its author sees them and not its users.</summary>
static class ComponentCheck
{
    /// <returns>False after an error.</returns>
    public static bool Run(Field spec)
    {
        var readable = new Dictionary<string, string[]>(StringComparer.Ordinal)
        {
            ["instance"] = ["name", "namespace", "id", "resource"],
            ["workload"] = ["name"],
        };
        List<(Field At, string Message)> errors = [.. spec["inputs"].Children.SelectMany(input => InputErrors(input, readable))];
        readable["inputs"] = [.. spec["inputs"].Children.Select(input => input.Name)];
        readable["secrets"] = [.. spec["secrets"].Children.Select(key => key.Text)];
        readable["resources"] = [.. spec["resources"].Children.Select(resource => resource.Name)];
        Field[] templates =
            [.. spec["resources"].Children.Select(need => need["params"]), spec["outputs"], spec["objects"], spec["waitFor"]];
        errors.AddRange(templates.SelectMany(template => PlaceholderErrors(template, readable)));
        errors.AddRange(spec["objects"].Children.SelectMany(ObjectErrors));
        errors.AddRange(spec["resources"].Children.Where(need => new Resource(need, "").Type == Resource.Environment)
            .Select(need => (need["type"], "is only for workloads: declare an input, and let the workload pass the variable")));
        foreach (var (at, message) in errors) at.Error(message);
        return errors.Count == 0;
    }

    static IEnumerable<(Field, string)> InputErrors(Field input, Dictionary<string, string[]> readable)
    {
        var (fallback, type) = (input["default"], InputTypes.Of(input));
        if (!fallback.Exists) return [];
        if (input["required"].IsTrue) return [(fallback, "is never used, because the input is required: remove one of the two")];
        if (Placeholders.In(fallback).Any()) return PlaceholderErrors(fallback, readable);
        return InputTypes.Convert(fallback.Value!, type) is null ? [(fallback, $"must be {InputTypes.Describe(type)}")] : [];
    }

    static IEnumerable<(Field, string)> PlaceholderErrors(Field template, Dictionary<string, string[]> readable)
    {
        foreach (var field in template.Descendants.Where(field => field.Name.Contains("${", StringComparison.Ordinal)))
            yield return (field, "has a placeholder in its key, and only values are expanded");
        foreach (var (at, placeholder) in Placeholders.In(template))
        {
            var steps = placeholder.Steps;
            if (!readable.TryGetValue(steps[0], out var names))
                yield return (at, $"{placeholder} must start with one of {Field.List(readable.Keys)}: write $$ for a dollar sign");
            else if (steps.Length < 2 || !names.Contains(steps[1]))
                yield return (at, $"{placeholder} is not declared: {steps[0]} has {Field.List(names)}");
        }
    }

    static IEnumerable<(Field, string)> ObjectErrors(Field template)
    {
        foreach (var type in new[] { template["apiVersion"], template["kind"] }.Where(type => !type.IsText))
            yield return (type, "is missing: add it");
        var (name, own) = (template["metadata"]["name"], template["metadata"]["namespace"]);
        if (!Placeholders.Parse(name.Text).Contains(new TextPart("instance.name", IsPlaceholder: true)))
            yield return (name, "must contain ${instance.name}, or two instances would overwrite each other");
        if (own.Exists) yield return (own, "cannot be set, because an instance is in the namespace of its workload: remove it");
        if (template["kind"].Text != "Secret") yield break;
        foreach (var entry in template["data"].Children.Concat(template["stringData"].Children))
            if (entry.Value is JsonValue && !Placeholders.In(entry).Any())
                entry.Warn("is published with the component, in a ConfigMap: make it an input, or generate it with spec.secrets");
    }
}
