using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>Every key of a component.</summary>
static class ComponentKeys
{
    const string Shown = "Shown by `gossip components`", Unused = "A component is not an object of its own";

    public static Schema Schema { get; } = new(
    [
        new("apiVersion", Shape.Text, "`gossip.dev/v1`") { Required = true, Value = Schema.OneOf("gossip.dev/v1") },
        new("kind", Shape.Text, "`Component`") { Required = true },
        new("metadata", Shape.Map) { Required = true },
        new("metadata.name", Shape.Text, "Publishing it again under this name replaces it") { Required = true, Value = Names.Label },
        new("metadata.namespace", Shape.Text, "It serves only this namespace") { Value = Names.Label },
        new("metadata.labels", Shape.OpenMap, Unused) { HasNoEffect = true },
        new("metadata.annotations", Shape.OpenMap, Unused) { HasNoEffect = true },
        new("spec", Shape.Map) { Required = true },
        new("spec.description", Shape.Text, Shown),
        new("spec.type", Shape.Text, "The resource type that it provides. By default its name") { Value = ScoreKeys.TypeName },
        new("spec.class", Shape.Text, "It provides only this class. By default any") { Value = ScoreKeys.TypeName },
        new("spec.inputs", Shape.Map),
        new("spec.inputs.*", Shape.Map) { Name = Names.ConfigKey },
        new("spec.inputs.*.type", Shape.Text, "One of the [input types](#input-types), `string` by default")
        {
            Value = Schema.OneOf(InputTypes.All),
        },
        new("spec.inputs.*.required", Shape.Boolean, "A resource without this param is an error"),
        new("spec.inputs.*.default", Shape.Any, "May read `instance` and `workload`"),
        new("spec.inputs.*.description", Shape.Text, Shown),
        new("spec.secrets", Shape.Texts, "The names of [passwords](#passwords) to generate") { Value = Names.ConfigKey },
        .. ScoreKeys.Resources("spec.resources"),
        new("spec.outputs", Shape.Map),
        new("spec.outputs.*", Shape.Any, "Any value, or `secretKeyRef` with the `name` and `key` of an existing Secret")
        {
            Name = Names.ConfigKey,
        },
        new("spec.objects", Shape.List),
        new("spec.objects.*", Shape.OpenMap, "Kubernetes objects. Each name must contain `${instance.name}`"),
        new("spec.waitFor", Shape.List),
        new("spec.waitFor.*", Shape.Map),
        new("spec.waitFor.*.service", Shape.Text, "A Service that consumers wait for, in place of the component's own") { Required = true },
        new("spec.waitFor.*.when", Shape.Any, "If it is false, they do not wait for this one"),
    ]);
}
