using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Units;

/// <summary>The <c>[X-Fleet]</c> section, as affinities wherever Kubernetes can express it.</summary>
/// <param name="parts">A service, and its timer if it has one. The rules of both apply.</param>
sealed partial class FleetPlacement(IReadOnlyList<Unit> parts, List<UnitLink> links, UnitPod pod)
{
    const string Required = "requiredDuringSchedulingIgnoredDuringExecution", Preferred = "preferredDuringSchedulingIgnoredDuringExecution";

    /// <summary>Fleet knew a machine by /etc/machine-id. A node has it only if it is given this label.</summary>
    const string MachineIdLabel = "machine-id";

    public void Apply(bool isGlobal)
    {
        ApplyMachines(isGlobal);
        ApplyConflicts();
        foreach (var link in links.Where(link => isGlobal && link.Kind is UnitLinks.MachineOf or UnitLinks.Replaces))
            link.Unit.Error(link.Entry, "cannot be combined with Global=true, as in Fleet");
        foreach (var name in UnitLinks.TargetsOf(links, UnitLinks.MachineOf))
        {
            UnitPod.Append(Affinity("podAffinity"), Required, Term(PodRelations.UnitLabel, name));
            pod.Annotations[PodRelations.FollowKey] = "true";
        }
        foreach (var name in UnitLinks.TargetsOf(links, UnitLinks.Replaces))
            UnitPod.Append(
                Affinity("podAffinity"), Preferred,
                new JsonObject { ["weight"] = 100, ["podAffinityTerm"] = Term(PodRelations.UnitLabel, name) });
    }

    void ApplyConflicts()
    {
        List<string> patterns = [];
        foreach (var (unit, entry, pattern) in Words("Conflicts", "X-Conflicts").DistinctBy(each => each.Word))
        {
            if (pattern.Length is 0 or > PodRelations.MaxNameLength || pattern.AsSpan().ContainsAny(", ") || !Glob.IsValid(pattern))
                unit.Invalid(entry, pattern, "a unit's name or a pattern such as web@*.service");
            else if (links.Find(link => link.Kind == UnitLinks.MachineOf && Glob.Matches(pattern, link.Target.ToString())) is { } peer)
                unit.Error(entry, $"excludes {peer.Target}, which MachineOf= requires: no machine could run the unit");
            else if (TermFor(pattern) is { } term) UnitPod.Append(Affinity("podAntiAffinity"), Required, term);
            // A timer's pods bear the name of its service.
            else patterns.Add(pattern.EndsWith(".timer", StringComparison.Ordinal) ? $"{pattern[..^"timer".Length]}service" : pattern);
            if (!pattern.AsSpan().ContainsAny("*?[") && UnitName.Parse(pattern) is null or { IsTemplate: true })
                unit.Warn(entry, $"'{pattern}' matches no unit: write a full name, or a pattern such as web@*.service");
        }
        if (patterns.Count > 0) pod.Annotations[PodRelations.ConflictsKey] = string.Join(',', patterns);
    }

    /// <summary>Null for a pattern that no label selector can express.</summary>
    static JsonObject? TermFor(string pattern) => UnitName.Parse(pattern) is { Type: UnitName.Service or UnitName.Timer } exact
        ? Term(PodRelations.UnitLabel, exact.ObjectName)
        : AllInstances().Match(pattern) is { Success: true } found
            ? Term(UnitPod.TemplateLabel, new UnitName(found.Groups[1].Value, "", UnitName.Service).ObjectName)
            : null;

    void ApplyMachines(bool isGlobal)
    {
        var metadata = Metadata();
        var ids = Words("MachineID", "X-ConditionMachineID", "X-ConditionMachineBootID");
        JsonObject term = metadata.Count == 0 ? [] : new JsonObject { ["matchExpressions"] = metadata };
        foreach (var (unit, entry, id) in ids)
        {
            if (isGlobal) unit.Error(entry, "cannot be combined with Global=true, as in Fleet");
            else if (id != ids[0].Word) unit.Error(entry, "names a second machine: use MachineMetadata= to allow several");
            else if (!NameGrammar.IsDnsName(id)) unit.Invalid(entry, id, "a node's name, as 'gossip members' shows it");
            else if (!SystemdMachineId().IsMatch(id)) term["matchFields"] = new JsonArray(Expression("metadata.name", "In", [id]));
            else
            {
                unit.Warn(entry, $"is not a node's name, so it selects the node that has the label {MachineIdLabel}={id}");
                UnitPod.Append(term, "matchExpressions", Expression(MachineIdLabel, "In", [id]));
            }
        }
        if (term.Count > 0) UnitPod.Append(UnitPod.At(Affinity("nodeAffinity"), Required), "nodeSelectorTerms", term);
    }

    /// <summary>Values of one key are alternatives, and all keys must match, however they are spread over lines.</summary>
    JsonArray Metadata()
    {
        var (expressions, allowed) = (new JsonArray(), new SortedDictionary<string, SortedSet<string>>(StringComparer.Ordinal));
        foreach (var (unit, entry, word) in Words("MachineMetadata", "X-ConditionMachineMetadata"))
        {
            var found = Comparison().Match(word).Groups;
            var (key, sign, value) = (found[1].Value, found[2].Value, found[3].Value);
            if (key.Length == 0) unit.Invalid(entry, word, "key=value");
            else if ((Names.Key(key) ?? Names.Value(value)) is { } problem) unit.Error(entry, $"must name a node label, and {problem}");
            else if (sign is "=" or "==") (allowed[key] = allowed.GetValueOrDefault(key) ?? new(StringComparer.Ordinal)).Add(value);
            else if (sign == "!=")
            {
                expressions.Add((JsonNode)new JsonObject { ["key"] = key, ["operator"] = "Exists" });
                expressions.Add((JsonNode)Expression(key, "NotIn", [value]));
            }
            else if (UnitValues.Integer(value, 1, int.MaxValue - 1) is not { } bound) unit.Invalid(entry, value, "a positive whole number");
            else
            {
                bound += sign switch { "<=" => 1, ">=" => -1, _ => 0 };
                expressions.Add((JsonNode)Expression(key, sign[0] == '<' ? "Lt" : "Gt", [$"{bound}"]));
            }
        }
        foreach (var (key, values) in allowed) expressions.Add((JsonNode)Expression(key, "In", values));
        return expressions;
    }

    List<(Unit Unit, UnitEntry Entry, string Word)> Words(params string[] keys) =>
        [.. parts.SelectMany(unit => unit.Words(unit.All(keys), hasEscapes: false), (unit, each) => (unit, each.Entry, each.Word))];

    JsonObject Affinity(string kind) => UnitPod.At(pod.Spec, "affinity", kind);

    static JsonObject Expression(string key, string comparison, IEnumerable<string> values) =>
        new() { ["key"] = key, ["operator"] = comparison, ["values"] = UnitPod.Texts(values) };

    static JsonObject Term(string label, string value) => new()
    {
        ["labelSelector"] = new JsonObject { ["matchLabels"] = new JsonObject { [label] = value } },
        ["topologyKey"] = PodRelations.NodeLabel,
    };

    [GeneratedRegex(@"\A([A-Za-z0-9:_.-]+)@\*(\.service|\.timer)?\z")]
    private static partial Regex AllInstances();

    [GeneratedRegex(@"\A([^=!<>]+)([=!<>]=|[=<>])(.+)\z")]
    private static partial Regex Comparison();

    [GeneratedRegex(@"\A[0-9a-f]{32}\z")]
    private static partial Regex SystemdMachineId();
}
