using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.CustomKinds.Validations;

/// <summary>
/// Evaluates a kind's rules for one write. A rule that fails for a value which the write leaves unchanged gives only a warning
/// (ratcheting), so an object that is older than a rule can still be updated and deleted.
/// </summary>
sealed class RuleCheck
{
    /// <summary>Of all messages together. Each may quote a long rule.</summary>
    const int MaxReported = 256 * 1024;

    readonly CostBudget budget;
    readonly JsonObject root;
    readonly JsonObject? oldRoot;
    bool hasStopped, checksUnchanged;
    int reported;

    /// <param name="old">Null for a create.</param>
    public RuleCheck(SchemaRules rules, JsonObject root, JsonObject? old, Meter meter)
    {
        budget = new(CostBudget.PerObject, meter);
        this.root = root;
        oldRoot = old;
        Visit(rules, root, old, "", isUnchanged: false);
        // These come last, so that a limit which they reach leaves no change unchecked.
        checksUnchanged = true;
        if (old is not null) Visit(rules, root, old, "", isUnchanged: false);
    }

    public List<FieldError> Errors { get; } = [];

    public List<FieldError> Warnings { get; } = [];

    /// <summary>The top-level fields that differ, except for the metadata, of which rules see only the name.</summary>
    string[] ChangedFields => field ??= [.. root.Concat(oldRoot ?? []).Select(one => one.Key).Distinct()
        .Where(name => name != "metadata" && !JsonNode.DeepEquals(root[name], oldRoot?[name]))];

    bool ChangesOnlyMetadata => oldRoot is not null && ChangedFields.Length == 0;

    bool RemovesFinalizer => Finalizers(oldRoot).Except(Finalizers(root)).Any();

    /// <param name="isUnchanged">Of the nearest parent that has an old value.</param>
    void Visit(SchemaRules rules, JsonNode? value, JsonNode? old, string path, bool isUnchanged)
    {
        if (value is null || hasStopped) return;
        if (old is not null && value != root && !isUnchanged) isUnchanged = JsonNode.DeepEquals(value, old);
        if (isUnchanged && !checksUnchanged) return;
        if (rules.Rules.Length > 0) Evaluate(rules, value, old, path, isUnchanged);
        if (value is JsonObject fields)
            foreach (var (name, field) in fields)
            {
                if (rules.Properties.TryGetValue(name, out var inner))
                    Visit(inner, field, old.Below(name), path.Length == 0 ? name : $"{path}.{name}", isUnchanged);
                else if (rules.Element is { } element) Visit(element, field, old.Below(name), $"{path}[{name}]", isUnchanged);
            }
        if (value is not JsonArray items || rules.Element is null) return;
        HashSet<string> keys = old is JsonArray ? [.. rules.Schema.MapKeys ?? []] : [];
        var oldItems = keys.Count == 0 ? null : ((JsonArray)old!).ToLookup(item => StructuralSchema.KeyOf(item, keys));
        foreach (var (at, item) in items.Index())
            Visit(rules.Element, item, oldItems?[StructuralSchema.KeyOf(item, keys)].FirstOrDefault(), $"{path}[{at}]", isUnchanged);
    }

    void Evaluate(SchemaRules rules, JsonNode value, JsonNode? old, string path, bool isUnchanged)
    {
        var self = JsonValues.Of(value, rules.Schema);
        var oldSelf = old is null ? null : JsonValues.Of(old, rules.Schema);
        foreach (var rule in rules.Rules)
        {
            var needsOldSelf = rule.IsTransition && !rule.HasOptionalOldSelf;
            if (hasStopped) return;
            var readsNoChange = value == root ? ReadsNoChange(rule, rules.Schema) : isUnchanged;
            var isSkipped = readsNoChange != checksUnchanged || needsOldSelf && old is null;
            if (isSkipped && budget.WhySpent() is null) continue;
            var before = rule.HasOptionalOldSelf ? new CelOptional(oldSelf) : oldSelf;
            // A stored definition can have a rule that does not compile. It fails, so that no value passes unchecked.
            var result = rule.Program.Error is null ? rule.Program.Evaluate(Variables, budget) : false;
            if (result is true) continue;
            if (budget.WhySpent() is { } why)
            {
                (checksUnchanged || ChangesOnlyMetadata ? Warnings : Errors).Add(rule.Stopped(path, why));
                hasStopped = true;
                return;
            }
            var isRatcheted = readsNoChange
                // A transition rule may demand a change, but never of a write that releases the object.
                && (!rule.IsTransition || result is CelError || RemovesFinalizer);
            if (!isRatcheted || Warnings.Count < Findings.Max) Add(rule.Explain(result, path, Variables, budget), isRatcheted);
            if (!isRatcheted && CelProgram.TooCostly.Equals(result)) hasStopped = true;

            object? Variables(string name) => name switch { "self" => self, "oldSelf" => before, _ => null };
        }
    }

    void Add(FieldError failure, bool isRatcheted)
    {
        (isRatcheted ? Warnings : Errors).Add(failure);
        if (!isRatcheted) reported += failure.Field.Length + failure.Message.Length;
        hasStopped = Errors.Count == StructuralSchema.MaxFindings || reported > MaxReported;
    }

    /// <summary>Every write changes the root, so a rule there is judged by the top-level fields that it reads.</summary>
    /// <remarks>What a rule that does not compile reads is unknown. Status writes pass, so that controllers keep working.</remarks>
    bool ReadsNoChange(ValidationRule rule, CelSchema schema) => ChangesOnlyMetadata
        || oldRoot is not null && rule.Program.Error is not null && ChangedFields is [ManifestMapper.Status]
        || oldRoot is not null && rule.Program.FieldsRead is { } read && !read.Select(schema.Unescape).Intersect(ChangedFields).Any();

    static IEnumerable<string> Finalizers(JsonObject? of) =>
        (of.Below("metadata", "finalizers") as JsonArray ?? []).Select(one => one.AsText());
}
