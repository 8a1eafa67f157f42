using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Models;
using k8s.Models;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>
/// Warns of values that Kubernetes rejects. Earlier releases accepted them, so they stay accepted. KubernetesLimits.txt lists the limits.
/// </summary>
sealed class KubernetesLimitsRule : ManifestRule
{
    public const string Rejects = "Kubernetes rejects this";

    const string Immutable = "immutable", ImmutableSet = "immutable-set";
    const string Amount = "[-+]?[0-9.]+([KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]+)?";

    sealed record Limit(string[] Path, string[] Checks);

    static readonly Lazy<ILookup<string, Limit>> Limits = new(Load);

    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (findings.Faults.Count > 0) return;
        if (kind.Schema is not null) Walk(manifest.Metadata, typeof(V1ObjectMeta), "metadata", findings);
        else
        {
            foreach (var limit in Limits.Value[$"/{kind.Model.Name}"]) Apply(limit, 0, manifest.Root, "", findings);
            Walk(manifest.Root, kind.Model, "", findings);
        }
    }

    /// <summary>For each field that an update changes, and that is immutable in Kubernetes.</summary>
    public static IEnumerable<string> ChangeWarnings(ServedKind kind, JsonObject present, JsonObject wanted) =>
        from limit in Limits.Value[$"/{kind.Model.Name}"]
        let before = present.Below(limit.Path)
        let after = wanted.Below(limit.Path)
        where limit.Checks.Contains(Immutable) && !JsonNode.DeepEquals(before, after)
            || limit.Checks.Contains(ImmutableSet) && !SetOf(before).SetEquals(SetOf(after))
        select $"{string.Join('.', limit.Path)} is changed. {Rejects}: the field is immutable there";

    static HashSet<string> SetOf(JsonNode? list) => [.. (list as JsonArray ?? []).Select(item => item.AsText())];

    static void Walk(JsonNode? node, Type model, string path, Findings findings)
    {
        if (node is JsonArray items)
            for (var i = 0; i < items.Count; i++) Walk(items[i], model, $"{path}[{i}]", findings);
        if (node is not JsonObject fields) return;
        foreach (var limit in Limits.Value[model.Name]) Apply(limit, 0, fields, path, findings);
        foreach (var relation in RelatedFields.ByModel[model].Where(relation => relation.Breaks(fields)))
            Warn(relation.Problem, Findings.Key(path, relation.Field), fields[relation.Field] ?? fields, findings);
        if (model == typeof(V1CustomResourceValidation)) return; // A schema may be long.
        foreach (var (name, value) in fields)
        {
            if (value is null || name == ManifestMapper.Status || !ModelFields.Of(model).TryGetValue(name, out var property)) continue;
            var (type, at) = (property.PropertyType, Findings.Key(path, name));
            if (FieldTypesRule.ModelOf(model, name) is { } inner) Walk(value, inner, at, findings);
            else if (type == typeof(DateTime?)) Warn(Problem("time", value), at, value, findings);
            else if (type == typeof(ResourceQuantity)) Warn(Problem("amount", value), at, value, findings);
            else if (type == typeof(IDictionary<string, ResourceQuantity>))
                foreach (var (key, amount) in value.AsObject()) Warn(Problem("amount", amount), $"{at}[{key}]", amount, findings);
        }
    }

    static void Apply(Limit limit, int step, JsonNode? parent, string path, Findings findings)
    {
        if (parent is JsonArray items)
            for (var i = 0; i < items.Count; i++) Apply(limit, step, items[i], $"{path}[{i}]", findings);
        if (parent is not JsonObject fields) return;
        var (value, at) = (fields[limit.Path[step]], Findings.Key(path, limit.Path[step]));
        if (step + 1 < limit.Path.Length) Apply(limit, step + 1, value, at, findings);
        else Warn(First(limit.Checks.Select(check => Problem(check, value))), at, value ?? fields, findings);
    }

    static void Warn(string? problem, string field, JsonNode? near, Findings findings)
    {
        if (problem is not null) findings.Warn(field, near, FaultReason.Invalid, $"is accepted, but {Rejects}: {problem}");
    }

    /// <summary>Null if the value passes. An absent or empty value passes every check but <c>required</c>.</summary>
    static string? Problem(string check, JsonNode? value)
    {
        if (value is null or JsonArray { Count: 0 } || value.GetValueKind() == JsonValueKind.String && value.AsText().Length == 0)
            return check == "required" ? "it is required" : null;
        if (check is "required" or Immutable or ImmutableSet) return null;
        return value switch
        {
            JsonArray items when check.StartsWith("unique", StringComparison.Ordinal) =>
                items.DistinctBy(item => KeyOf(item, check)).Count() < items.Count ? "an item appears twice" : null,
            JsonArray items => First(items.Select(item => Problem(check, item))),
            JsonObject pairs => First(pairs.Select(pair =>
                check == "keys" ? Names.Key(pair.Key.ToLowerInvariant()) : Names.Key(pair.Key) ?? Names.Value(pair.Value.AsText()))),
            _ when value.GetValueKind() == JsonValueKind.String => TextProblem(check, value.AsText()),
            _ => NumberProblem(check, value.AsInteger()),
        };
    }

    static string? First(IEnumerable<string?> problems) => problems.FirstOrDefault(problem => problem is not null);

    static string KeyOf(JsonNode? item, string check) =>
        check.Split(':') is [_, var fields] ? string.Join('\n', fields.Split(',').Select(field => item.Below(field))) : $"{item}";

    static string? TextProblem(string check, string text) => check switch
    {
        "label" => Names.Label(text),
        "subdomain" => Names.Subdomain(text),
        "service-name" => Names.ServiceName(text),
        "key" => Names.Key(text),
        "value" => Names.Value(text),
        "data-key" => Names.ConfigKey(text),
        "time" => DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out _) ? null : "it must be an RFC 3339 time",
        "amount" => Matches(text.Trim(), Amount) ? null : "it must be an amount such as 64Mi",
        ['~', .. var pattern] => Matches(text, pattern) ? null : $"it must match {pattern}",
        ['m', 'a', 'x', ':', .. var most] => text.Length <= Number(most) ? null : $"it may have at most {most} characters",
        _ when check.Contains('|') && check.Split('|', StringSplitOptions.RemoveEmptyEntries) is var allowed =>
            allowed.Contains(text) ? null : $"it must be {string.Join(" or ", allowed)}",
        _ => null, // a percentage, where a number has limits
    };

    static string? NumberProblem(string check, long? number) => check.Split("..") switch
    {
        [var least, _] when number < Number(least) => $"it must be at least {least}",
        [_, { Length: > 0 } most] when number > Number(most) => $"it must be at most {most}",
        _ => null,
    };

    static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    static bool Matches(string text, string pattern) => Regex.IsMatch(text, $@"^(?:{pattern})\z", RegexOptions.CultureInvariant);

    static ILookup<string, Limit> Load()
    {
        using var reader = new StreamReader(typeof(KubernetesLimitsRule).Assembly.GetManifestResourceStream("KubernetesLimits.txt")!);
        var limits = from line in reader.ReadToEnd().Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                     where !line.StartsWith('#')
                     let words = line.Split(' ')
                     from field in words[1].Split(',')
                     select (Model: words[0], Limit: new Limit(field.Split('.'), words[2..]));
        return limits.ToLookup(one => one.Model, one => one.Limit, StringComparer.Ordinal);
    }
}
