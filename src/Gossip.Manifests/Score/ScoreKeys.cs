using System.Text.RegularExpressions;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>Every key of a Score workload.</summary>
static partial class ScoreKeys
{
    const string Container = "containers.*", Same = "As in Kubernetes";

    public static Schema Schema { get; } = new(
    [
        new("apiVersion", Shape.Text, "`score.dev/v1b1`") { Required = true, Value = Schema.OneOf("score.dev/v1b1") },
        new("metadata", Shape.Map) { Required = true },
        new("metadata.name", Shape.Text, "The name of the Deployment and the Service") { Required = true, Value = Names.Label },
        new("metadata.annotations", Shape.Map),
        new("metadata.annotations.*", Shape.Text, "The pod's annotations. One for score-compose or score-k8s causes a warning")
        {
            Name = Names.Key,
        },
        new("metadata.*", Shape.Any, "For `${metadata.KEY}`. A key that no placeholder reads causes a warning"),
        new("service", Shape.Map),
        new("service.ports", Shape.Map),
        new("service.ports.*", Shape.Map) { Name = Names.Label },
        new("service.ports.*.port", Shape.Port, Same) { Required = true },
        new("service.ports.*.targetPort", Shape.Port, Same),
        new("service.ports.*.protocol", Shape.Text, Same) { Value = Schema.OneOf("TCP", "UDP") },
        new("containers", Shape.Map) { Required = true },
        .. Containers(),
        .. Mounts(),
        .. Probe($"{Container}.livenessProbe"),
        .. Probe($"{Container}.readinessProbe"),
        .. Resources("resources"),
    ]);

    /// <summary>A component says what it needs with the same keys as a workload.</summary>
    public static KeyRule[] Resources(string key) =>
    [
        new(key, Shape.Map),
        new($"{key}.*", Shape.Map) { Name = Names.Label },
        new($"{key}.*.type", Shape.Text, "Selects the component") { Required = true, Value = TypeName },
        new($"{key}.*.class", Shape.Text, "Selects the component") { Value = TypeName },
        new($"{key}.*.id", Shape.Text, "[Shares](#sharing-a-resource) the instance") { Value = Names.Subdomain },
        new($"{key}.*.params", Shape.OpenMap, "The component's inputs. An unknown one is an error if it has `storageClass`"),
        new($"{key}.*.metadata", Shape.OpenMap, "Components read only params") { HasNoEffect = true },
    ];

    public static string? TypeName(string text) => Names.Label(text.ToLowerInvariant());

    static KeyRule[] Containers() =>
    [
        new(Container, Shape.Map) { Name = Names.Label },
        new($"{Container}.image", Shape.Text, "An image that the nodes can pull. `.` builds the Dockerfile beside the file")
        {
            Required = true,
            Value = image => image is "" ? "names no image: name one, or write . to build the Dockerfile beside this file" : null,
        },
        new($"{Container}.command", Shape.Texts, "`$$` is a dollar sign. Placeholders and `$(NAME)` are not expanded"),
        new($"{Container}.args", Shape.Texts, "`$$` is a dollar sign. Placeholders and `$(NAME)` are not expanded"),
        new($"{Container}.variables", Shape.Map),
        new($"{Container}.variables.*", Shape.Text, "Environment variables, with placeholders")
        {
            Name = name => name.Contains('=', StringComparison.Ordinal) ? "has '=' in its name: write NAME: value" : null,
        },
        new($"{Container}.before", Shape.Map),
        new($"{Container}.before.*", Shape.Map),
        new($"{Container}.before.*.ready", Shape.Text,
            "`complete` makes an init container, and `started` or `healthy` a sidecar. They start one at a time, before all others")
        {
            Required = true,
            Value = Schema.OneOf("started", "healthy", "complete"),
        },
        new($"{Container}.resources", Shape.Map),
        .. Amounts($"{Container}.resources.requests"),
        .. Amounts($"{Container}.resources.limits"),
    ];

    static KeyRule[] Amounts(string key) =>
    [
        new(key, Shape.Map),
        new($"{key}.cpu", Shape.Text, Same) { Value = text => Cpu().IsMatch(text) ? null : "must be an amount such as \"0.5\" or 500m" },
        new($"{key}.memory", Shape.Text, Same)
        {
            Value = text => Memory().IsMatch(text) ? null : "must be an amount such as 128M or 1.5Gi",
        },
    ];

    static KeyRule[] Mounts() =>
    [
        new($"{Container}.files", Shape.MapOrList),
        new($"{Container}.files.*", Shape.Map),
        new($"{Container}.files.*.target", Shape.Text, "The path, in the older list form"),
        new($"{Container}.files.*.content", Shape.Text, "A read-only file from a ConfigMap. A change replaces the pods"),
        new($"{Container}.files.*.binaryContent", Shape.Text, "A read-only file from a ConfigMap. A change replaces the pods")
        {
            Value = text => Base64.TryRead(text) is null ? "is not valid base64" : null,
        },
        new($"{Container}.files.*.source", Shape.Text, "The same, read from a path that starts at the Score file's directory"),
        new($"{Container}.files.*.mode", Shape.Text, "In octal, `\"0644\"` by default")
        {
            Value = text => Mode().IsMatch(text) ? null : "must be three octal digits, such as \"0644\"",
        },
        new($"{Container}.files.*.noExpand", Shape.Boolean, "Leaves placeholders and `$$` as they are"),
        new($"{Container}.volumes", Shape.MapOrList),
        new($"{Container}.volumes.*", Shape.Map),
        new($"{Container}.volumes.*.target", Shape.Text, "The path, in the older list form"),
        new($"{Container}.volumes.*.source", Shape.Text, "`${resources.NAME}`, or the name of an existing PersistentVolumeClaim")
        {
            Required = true,
        },
        new($"{Container}.volumes.*.path", Shape.Text, "The mount's `subPath`"),
        new($"{Container}.volumes.*.readOnly", Shape.Boolean, Same),
    ];

    static KeyRule[] Probe(string key) =>
    [
        new(key, Shape.Map),
        new($"{key}.exec", Shape.Map),
        new($"{key}.exec.command", Shape.Texts, "Is preferred if there is also an `httpGet`") { Required = true },
        new($"{key}.httpGet", Shape.Map),
        new($"{key}.httpGet.port", Shape.Port, Same) { Required = true },
        new($"{key}.httpGet.path", Shape.Text, Same) { Required = true },
        new($"{key}.httpGet.scheme", Shape.Text, Same) { Value = Schema.OneOf("HTTP", "HTTPS") },
        new($"{key}.httpGet.host", Shape.Text, "The `Host` header. The request always goes to the pod"),
        new($"{key}.httpGet.httpHeaders", Shape.List),
        new($"{key}.httpGet.httpHeaders.*", Shape.Map),
        new($"{key}.httpGet.httpHeaders.*.name", Shape.Text, Same) { Required = true },
        new($"{key}.httpGet.httpHeaders.*.value", Shape.Text, Same) { Required = true },
    ];

    [GeneratedRegex(@"\A[0-9]+(m|\.[0-9]+)?\z")]
    private static partial Regex Cpu();

    [GeneratedRegex(@"\A[0-9]+(\.[0-9]+)?([KMGTPE]i?)?\z")]
    private static partial Regex Memory();

    [GeneratedRegex(@"\A0?[0-7]{3}\z")]
    private static partial Regex Mode();
}
