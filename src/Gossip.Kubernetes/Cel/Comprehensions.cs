using Gossip.Kubernetes.Cel.Syntax;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel;

/// <summary>Evaluates the macros that bind variables: <c>all</c>, <c>map</c>, <c>optMap</c> and the like.</summary>
static class Comprehensions
{
    public static object Run(Expr.Comprehension loop, Evaluator evaluator)
    {
        var range = evaluator.Evaluate(loop.Range);
        if (loop.Macro is Macro.OptionalMap or Macro.OptionalFlatMap) return MapOptional(loop, range, evaluator);
        if (range is not (CelList or CelMap)) return Evaluator.ErrorOf(range);
        var steps = Steps(loop, range, evaluator);
        return loop.Macro switch
        {
            Macro.All or Macro.Exists => Evaluator.Logical(steps.Select(step => step.Result), loop.Macro == Macro.All),
            Macro.ExistsOne => ExistsOne(steps),
            Macro.ToList => ListOf(steps),
            _ => MapOf(steps, hasEntries: loop.Macro == Macro.ToEntries, evaluator.Budget.Meter),
        };
    }

    static object MapOptional(Expr.Comprehension loop, object range, Evaluator evaluator)
    {
        if (range is not CelOptional optional) return Evaluator.ErrorOf(range);
        if (optional.Value is not { } value) return optional;
        var result = evaluator.Evaluate(loop.Body, loop.Variables, value, value);
        return loop.Macro == Macro.OptionalFlatMap || result is CelError ? result : new CelOptional(result);
    }

    /// <summary>The body's result for each element that passes the filter.</summary>
    static IEnumerable<(object Key, object Result)> Steps(Expr.Comprehension loop, object range, Evaluator evaluator)
    {
        foreach (var (first, second) in Elements(range, isPair: loop.Variables.Length == 2))
        {
            evaluator.Budget.Meter.Check();
            var passes = loop.Filter is null ? true : evaluator.Evaluate(loop.Filter, loop.Variables, first, second);
            if (passes is false) continue;
            // As in Kubernetes, a step is free if it changes nothing.
            if (loop.Macro != Macro.ExistsOne) evaluator.Budget.Spend(1);
            yield return (first, passes is true ? evaluator.Evaluate(loop.Body, loop.Variables, first, second) : Evaluator.ErrorOf(passes));
        }
    }

    static IEnumerable<(object, object)> Elements(object range, bool isPair)
    {
        if (range is CelMap map)
            foreach (var key in map.Keys) yield return (key, isPair ? map.Find(key)! : key);
        if (range is not CelList list) yield break;
        for (var at = 0; at < list.Count; at++)
        {
            var item = list[at];
            yield return (isPair ? (long)at : item, item);
        }
    }

    static object ExistsOne(IEnumerable<(object Key, object Result)> steps)
    {
        var count = 0;
        foreach (var (_, result) in steps)
        {
            if (result is not bool holds) return Evaluator.ErrorOf(result);
            if (holds) count++;
        }
        return count == 1;
    }

    static object ListOf(IEnumerable<(object Key, object Result)> steps)
    {
        var items = new List<object>();
        foreach (var (_, result) in steps)
        {
            if (result is CelError) return result;
            items.Add(result);
        }
        return new CelList(items);
    }

    /// <param name="hasEntries">Each result is a map of entries, and not the value of its step's key.</param>
    static object MapOf(IEnumerable<(object Key, object Result)> steps, bool hasEntries, Meter meter)
    {
        var map = new BuiltMap();
        foreach (var (key, result) in steps)
        {
            var error = result as CelError ?? (hasEntries ? AddEntries(map, result, meter) : map.Add(key, result));
            if (error is not null) return error;
        }
        return map;
    }

    static CelError? AddEntries(BuiltMap map, object result, Meter meter)
    {
        if (result is not CelMap entries) return CelError.NoOverload;
        foreach (var key in entries.Keys)
        {
            meter.Check();
            if (map.Add(key, entries.Find(key)!) is { } error) return error;
        }
        return null;
    }
}
