using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.CustomKinds.Printing;

/// <summary>One step of a JSONPath. It turns the values found so far into the next ones.</summary>
abstract record PathStep
{
    public sealed record Field(string Name) : PathStep;

    /// <summary><c>['a.b']</c>. client-go reads it as the path <c>.a.b</c>. Where that finds nothing, it is one key, as in 0.5.0.</summary>
    public sealed record Key(string Name, PathStep[] AsPath) : PathStep;

    public sealed record Children : PathStep;

    /// <summary>A value and all below it, as far as they have children.</summary>
    public sealed record Descendants : PathStep;

    /// <summary>Negative bounds count from the end.</summary>
    public sealed record Slice(long Start, long? End, long Step) : PathStep;

    public sealed record Union(PathStep[] Choices) : PathStep;

    /// <param name="Operator">Empty to ask whether the left side exists.</param>
    public sealed record Filter(PathStep[] Left, string Operator, PathStep[] Right) : PathStep;

    public sealed record Literal(JsonNode Value) : PathStep;
}

/// <summary>
/// Evaluates a JSONPath as client-go does. A missing field is no match. An index out of range or a comparison of different types is an
/// error, which voids the other matches too. Methods return null for an error.
/// </summary>
sealed class JsonPathSearch
{
    /// <summary>Unions and descents multiply their input, so a short path could otherwise take hours.</summary>
    public const int MaxVisits = 100_000;

    int visits;

    /// <summary>Empty after an error, or after more than <see cref="MaxVisits"/> values.</summary>
    public static IReadOnlyList<JsonNode?> Find(JsonNode root, PathStep[] path) => new JsonPathSearch().Walk([root], path) ?? [];

    List<JsonNode?>? Walk(List<JsonNode?>? values, PathStep[] path)
    {
        foreach (var step in path)
            if (values is not null) values = Apply(values, step);
        return values;
    }

    List<JsonNode?>? Apply(List<JsonNode?> values, PathStep step) => ++visits > MaxVisits ? null : step switch
    {
        PathStep.Field field => Each(values, value => FieldOf(value, field.Name)),
        PathStep.Key key => Walk(values, key.AsPath) is [_, ..] found ? found : Each(values, value => FieldOf(value, key.Name)),
        PathStep.Children => Each(values, ChildrenOf),
        PathStep.Descendants => Each(values, DescendantsOf),
        PathStep.Slice slice => Each(values.TakeWhile(value => !IsEmptyRange(value, slice)), value => SliceOf(value, slice)),
        PathStep.Union union => Each(union.Choices, choice => Apply(values, choice)),
        PathStep.Filter filter => Each(values, value => value is JsonArray items ? Each(items, item => IfPassing(item, filter)) : null),
        PathStep.Literal literal => [literal.Value],
        _ => throw new ArgumentOutOfRangeException(nameof(step)),
    };

    List<JsonNode?>? Each<T>(IEnumerable<T> inputs, Func<T, IEnumerable<JsonNode?>?> find)
    {
        List<JsonNode?> all = [];
        foreach (var input in inputs)
        {
            if (++visits > MaxVisits || find(input) is not { } found) return null;
            var before = all.Count;
            all.AddRange(found);
            visits += all.Count - before;
        }
        return all;
    }

    static JsonNode?[] FieldOf(JsonNode? value, string name) =>
        value is JsonObject fields && fields.TryGetPropertyValue(name, out var found) ? [found] : [];

    static IEnumerable<JsonNode?> ChildrenOf(JsonNode? value) =>
        value is JsonObject fields ? fields.Select(field => field.Value) : value as JsonArray ?? [];

    static IEnumerable<JsonNode?> DescendantsOf(JsonNode? value) =>
        ChildrenOf(value).Any() || value.AsText().Length > 0 ? ChildrenOf(value).SelectMany(DescendantsOf).Prepend(value) : [];

    static (long Start, long End) BoundsOf(JsonArray items, PathStep.Slice slice)
    {
        return (FromStart(slice.Start), FromStart(slice.End ?? items.Count));

        long FromStart(long bound) => bound < 0 ? bound + items.Count : bound;
    }

    /// <summary>client-go looks at no list after one of which it takes nothing.</summary>
    static bool IsEmptyRange(JsonNode? value, PathStep.Slice slice) =>
        value is JsonArray items && BoundsOf(items, slice) is var (start, end) && start == end;

    static IEnumerable<JsonNode?>? SliceOf(JsonNode? value, PathStep.Slice slice)
    {
        if (value is not JsonArray items) return value is null ? [] : null;
        var (start, end) = BoundsOf(items, slice);
        var isInRange = start >= 0 && start < end && end <= items.Count;
        return isInRange && slice.Step > 0 ? items.Take((int)start..(int)end).Where((_, index) => index % slice.Step == 0) : null;
    }

    JsonNode?[]? IfPassing(JsonNode? item, PathStep.Filter filter)
    {
        var lefts = Walk([item], filter.Left);
        if (filter.Operator.Length == 0) return lefts is [] ? [] : [item]; // client-go lets an error pass
        if (lefts is not [var left]) return lefts is [] ? [] : null;
        var rights = Walk([item], filter.Right);
        if (rights is not [var right]) return rights is [] ? [] : null;
        return Holds(left, filter.Operator, right) is not { } holds ? null : holds ? [item] : [];
    }

    static bool? Holds(JsonNode? left, string comparison, JsonNode? right)
    {
        var isEquality = comparison is "==" or "!=";
        int? order = (ValueOf(left), ValueOf(right)) switch
        {
            (string one, string other) => string.CompareOrdinal(one, other),
            (long one, long other) => one.CompareTo(other),
            (double one, double other) => one.CompareTo(other),
            (bool one, bool other) when isEquality => one.CompareTo(other),
            _ => null,
        };
        return order is null ? null : comparison switch
        {
            "==" => order == 0,
            "!=" => order != 0,
            "<" => order < 0,
            "<=" => order <= 0,
            ">" => order > 0,
            ">=" => order >= 0,
            _ => null,
        };
    }

    /// <summary>A string, bool, long or double, as Kubernetes reads it from storage, where 2.0 has become 2. Null for all else.</summary>
    public static object? ValueOf(JsonNode? node) => node?.GetValueKind() switch
    {
        JsonValueKind.String => node.ToString(),
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        JsonValueKind.Number => node.AsInteger() ?? NumberOf(node),
        _ => null,
    };

    static object NumberOf(JsonNode node)
    {
        if (node.Parent is null) return node.GetValue<double>(); // a literal of the path stays a fraction
        var number = double.Parse(node.ToJsonString(), System.Globalization.CultureInfo.InvariantCulture);
        return double.IsInteger(number) && Math.Abs(number) < long.MaxValue ? (object)(long)number : number;
    }
}
