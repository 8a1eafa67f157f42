using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using k8s.Models;

namespace Gossip.Kubernetes.Applying;

/// <summary>Which fields documents have, in which they differ, and documents with fields laid over or taken out.</summary>
static class OwnedFields
{
    public static FieldSet Of(JsonNode? value, Shape shape)
    {
        var set = new FieldSet();
        Add(set, value, shape);
        return set;
    }

    /// <summary>What is new or other in the second document, and what only the first has.</summary>
    public static (FieldSet Changed, FieldSet Gone) Compare(JsonNode? before, JsonNode? after, Shape shape)
    {
        var (changed, gone) = (new FieldSet(), new FieldSet());
        Compare(before, after, shape, changed, gone);
        var nothing = new FieldSet();
        return (changed.Or(nothing), gone.Or(nothing)); // without the steps that led to no difference
    }

    /// <summary>Lays a configuration over a document: what the two have in common is merged, or replaced where it is one value.</summary>
    public static JsonNode Merge(JsonNode? live, JsonNode config, Shape shape)
    {
        if (live is JsonObject && config is JsonObject fields && !shape.IsWhole)
        {
            var merged = (JsonObject)live.DeepClone();
            foreach (var (name, value) in fields)
                if (value is not null) merged[name] = Merge(merged[name], value, shape.Of(name));
                else if (shape.Of(name).IsNullable) merged[name] = null;
            return merged;
        }
        return live is JsonArray held && config is JsonArray items && shape.Keys is not null ? MergeItems(held, items, shape)
            : config.DeepClone();
    }

    /// <summary>Who owned a part of a map or list before it became atomic owns all of it.</summary>
    public static FieldSet Reshape(FieldSet fields, Shape shape)
    {
        var made = new FieldSet { IsIn = fields.IsIn };
        foreach (var (step, below) in fields.Steps)
        {
            var name = FieldSet.FieldOf(step);
            if (shape.Keys is null && (shape.IsWhole || name is null)) return new FieldSet { IsIn = true };
            made.At(step).Add(Reshape(below, name is null ? shape.Item : shape.Of(name)));
        }
        return made;
    }

    /// <summary>Takes fields out, with what is left empty by that; but nothing in which others own anything.</summary>
    public static void Remove(JsonNode? from, FieldSet fields, FieldSet others, Shape shape)
    {
        var gone = new HashSet<string>(StringComparer.Ordinal);
        var listed = (from as JsonArray ?? []).ToLookup(shape.StepTo, StringComparer.Ordinal);
        var goneItems = new HashSet<JsonNode?>();
        foreach (var (step, below) in fields.Steps)
        {
            var owned = others.Find(step);
            var isGone = below.IsIn && owned is null;
            if (from is JsonObject document && FieldSet.FieldOf(step) is { } name)
            {
                // As in Kubernetes, a structure goes with its last owned field. Otherwise its defaults would keep half of a probe.
                isGone |= owned is null && document[name] is JsonObject && shape.HasStructureAt(name);
                // Who owned a list before it had keys owns its items. The cluster adds items of its own to the lists of metadata.
                var wasAtomic = !below.Steps.Any() && shape.Of(name).Keys is not null && shape.Model != typeof(V1ObjectMeta);
                var inner = wasAtomic ? Of(document[name], shape.Of(name)).Without(owned ?? new FieldSet()) : below;
                if (!isGone) Remove(document[name], inner, owned ?? new FieldSet(), shape.Of(name));
                var isLeftEmpty = owned is not { IsIn: true } && document[name] is JsonObject { Count: 0 } or JsonArray { Count: 0 };
                if (isGone || isLeftEmpty) gone.Add(name);
            }
            else if (listed[step].FirstOrDefault() is { } found)
            {
                if (isGone) goneItems.Add(found);
                else Remove(found, below, owned ?? new FieldSet(), shape.Item);
            }
        }
        (from as JsonObject)?.RemoveWhere((name, _) => gone.Contains(name));
        (from as JsonArray)?.RemoveAll(goneItems.Contains);
    }

    static void Add(FieldSet set, JsonNode? value, Shape shape)
    {
        switch (value)
        {
            case JsonObject { Count: > 0 } fields when !shape.IsWhole:
                foreach (var (name, inner) in fields)
                    if (inner is not null || shape.Of(name).IsNullable) Add(set.At(FieldSet.StepTo(name)), inner, shape.Of(name));
                break;
            case JsonArray { Count: > 0 } items when shape.Keys is not null:
                foreach (var item in items)
                {
                    var found = set.At(shape.StepTo(item));
                    if (item is JsonObject) Add(found, item, shape.Item);
                    found.IsIn = true;
                }
                break;
            default:
                set.IsIn = true;
                break;
        }
    }

    static void Compare(JsonNode? before, JsonNode? after, Shape shape, FieldSet changed, FieldSet gone)
    {
        if (after is null && before is null) return;
        if (after is null) Add(gone, before, shape);
        else if (before is null) Add(changed, after, shape);
        else if (before is JsonObject old && after is JsonObject fields && !shape.IsWhole)
            foreach (var name in old.Select(field => field.Key).Union(fields.Select(field => field.Key)))
            {
                var step = FieldSet.StepTo(name);
                Compare(old[name], fields[name], shape.Of(name), changed.At(step), gone.At(step));
            }
        else if (before is JsonArray were && after is JsonArray items && shape.Keys is not null)
        {
            var (first, second) = (ByStep(were, shape), ByStep(items, shape));
            foreach (var step in first.Keys.Union(second.Keys))
            {
                var (was, now) = (first.GetValueOrDefault(step), second.GetValueOrDefault(step));
                Compare(was, now, shape.Item, changed.At(step), gone.At(step));
                if (was is null) changed.At(step).IsIn = true;
                if (now is null) gone.At(step).IsIn = true;
            }
        }
        else if (!JsonNode.DeepEquals(before, after)) changed.IsIn = true;
    }

    /// <summary>In the configuration's order; items that only the document has stay before those that they stood before.</summary>
    static JsonArray MergeItems(JsonArray held, JsonArray items, Shape shape)
    {
        var merged = new JsonArray();
        var wanted = ByStep(items, shape);
        var (steps, next) = (held.Select(shape.StepTo).ToArray(), 0);
        var places = steps.Index().DistinctBy(each => each.Item).ToDictionary(each => each.Item, each => each.Index);
        var shared = new Queue<int>(wanted.Keys.Where(places.ContainsKey).Select(step => places[step]));
        foreach (var (step, item) in wanted)
        {
            // A new item comes after the document's own, as far as the next item that both have, or to the end if that was passed.
            for (var until = shared.TryPeek(out var place) && place >= next ? place : held.Count; next < until; next++)
                if (!wanted.ContainsKey(steps[next])) merged.Add(held[next]?.DeepClone());
            var at = places.GetValueOrDefault(step, -1);
            if (at >= 0) shared.Dequeue();
            merged.Add(Merge(at < 0 ? null : held[at], item!, shape.Item));
        }
        for (; next < held.Count; next++)
            if (!wanted.ContainsKey(steps[next])) merged.Add(held[next]?.DeepClone());
        return merged;
    }

    /// <summary>Of two items with the same keys the last counts.</summary>
    static Dictionary<string, JsonNode?> ByStep(JsonArray items, Shape shape)
    {
        var found = new Dictionary<string, JsonNode?>(StringComparer.Ordinal);
        foreach (var item in items) found[shape.StepTo(item)] = item;
        return found;
    }
}
