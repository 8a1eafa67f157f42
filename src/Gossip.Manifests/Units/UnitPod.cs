using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Core.Templates;

namespace Gossip.Formats.Units;

/// <summary>The pod template of a unit, while its settings are added.</summary>
sealed partial class UnitPod
{
    public const string TemplateLabel = "gossip.dev/unit-template";

    readonly List<string> arguments = [];
    readonly SortedDictionary<string, string> environment = new(StringComparer.Ordinal);
    bool hasLimits;

    public UnitPod(UnitName name)
    {
        Labels[PodRelations.UnitLabel] = name.ObjectName;
        if (name.Instance is not null) Labels[TemplateLabel] = name.Template.ObjectName;
        Annotations[PodRelations.UnitNameKey] = name.ToString();
        Container["command"] = Texts(["/bin/sh", "-c", $"eval \"${UnitRunner.ScriptVariable}\"", name.ToString()]);
    }

    public JsonObject Labels { get; } = [];

    public JsonObject Annotations { get; } = [];

    public JsonObject Container { get; } = new() { ["name"] = "unit", ["terminationMessagePolicy"] = "FallbackToLogsOnError" };

    public JsonObject Spec { get; } = new()
    {
        ["runtimeClassName"] = RuntimeNames.Process,
        ["hostNetwork"] = true,
        ["automountServiceAccountToken"] = false,
        ["enableServiceLinks"] = false,
    };

    /// <summary>Only then does the pod carry the code for conditions.</summary>
    public bool HasChecks { get; set; }

    /// <summary>Only then does the pod carry <see cref="UnitConditions.DetectVm"/>.</summary>
    public bool ChecksVirtualization { get; set; }

    /// <summary>Only then does the pod carry <see cref="UnitHelpers.Reaper"/>.</summary>
    public bool Forks { get; set; }

    /// <summary>Only then does the pod carry <see cref="RequiredMounts.Script"/>.</summary>
    public bool NeedsMounts { get; set; }

    /// <summary>The object at a path, made if it is absent.</summary>
    public static JsonObject At(JsonObject root, params string[] path) =>
        path.Aggregate(root, (parent, key) => (JsonObject)(parent[key] ??= new JsonObject()));

    public static void Append(JsonObject parent, string key, JsonNode item) => ((JsonArray)(parent[key] ??= new JsonArray())).Add(item);

    public static JsonArray Texts(IEnumerable<string> texts) => [.. texts.Select(text => (JsonNode)text)];

    /// <summary>A setting of <see cref="UnitRunner"/>, with a percent sign as <c>%%</c>. Nothing happens for null.</summary>
    public void Set(string key, string? value)
    {
        if (value is null) return;
        arguments.Add($"{key}={value}");
        hasLimits |= UnitRunner.LimitSettings.Contains(key);
    }

    public void Add(ExecCommand command) =>
        arguments.AddRange([$"{command.Phase}={command.Prefixes}", .. command.Words.Select(word => word == ";" ? "%;" : word), ";"]);

    public void SetVariable(string name, string value) => environment[name] = value;

    public void AddCapability(string name)
    {
        if (!HasCapability(name)) Append(At(Container, "securityContext", "capabilities"), "add", name);
    }

    public bool HasCapability(string name) =>
        Container["securityContext"]?["capabilities"]?["add"] is JsonArray added && added.Any(each => $"{each}" == name);

    public void RequireIsolation() => At(Spec, "nodeSelector")["gossip.dev/process-isolation"] = "namespaces";

    public JsonObject ToTemplate()
    {
        Container["args"] = Texts(arguments.Select(Literal));
        var checks = HasChecks ? UnitConditions.Script(ChecksVirtualization) : "";
        if (NeedsMounts) checks = RequiredMounts.Script + checks;
        List<KeyValuePair<string, string>> own =
        [
            new(UnitRunner.ScriptVariable, UnitRunner.Script(checks, hasLimits).ReplaceLineEndings("\n")),
            new(UnitRunner.PlannerVariable, CommandPlanner.Program.ReplaceLineEndings("\n")),
            new(UnitHelpers.ListenerVariable, UnitHelpers.Listener.ReplaceLineEndings("\n")),
        ];
        if (Forks) own.Add(new(UnitHelpers.ReaperVariable, UnitHelpers.Reaper.ReplaceLineEndings("\n")));
        foreach (var (name, value) in environment.Concat(own))
            Append(Container, "env", new JsonObject { ["name"] = name, ["value"] = Literal(value) });
        Append(Spec, "containers", Container);
        return new JsonObject { ["metadata"] = new JsonObject { ["labels"] = Labels, ["annotations"] = Annotations }, ["spec"] = Spec };
    }

    /// <summary>Keeps the node from expanding <c>$(NAME)</c> and <c>$$</c>.</summary>
    static string Literal(string text) => Reference().Replace(text, "$$$$");

    [GeneratedRegex(@"\$(?=[$(])")]
    private static partial Regex Reference();
}
