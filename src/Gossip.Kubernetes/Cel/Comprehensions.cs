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
        if (loop.Macro is Macro.All or Macro.Exists) return Evaluator.Logical(steps.Select(step => step.Result), loop.Macro == Macro.All);
        var done = steps.ToList();
        var results = done.ConvertAll(step => step.Result);
        if (results.Find(result => result is CelError) is { } error) return error;
        return loop.Macro switch
        {
            Macro.ExistsOne => results.TrueForAll(result => result is bool)
                ? results.Count(result => result is true) == 1
                : CelError.NoOverload,
            Macro.ToList => new CelList(results),
            Macro.ToMap => MapOf(done, evaluator.Budget),
            _ => results.TrueForAll(result => result is CelMap)
                ? MapOf(results.Cast<CelMap>().SelectMany(map => map.Keys.Select(key => (key, map.Find(key)!))), evaluator.Budget)
                : CelError.NoOverload,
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
            evaluator.Budget.Spend(1);
            var passes = loop.Filter is null ? true : evaluator.Evaluate(loop.Filter, loop.Variables, first, second);
            if (passes is false) continue;
            yield return (first, passes is true ? evaluator.Evaluate(loop.Body, loop.Variables, first, second) : Evaluator.ErrorOf(passes));
        }
    }

    static IEnumerable<(object, object)> Elements(object range, bool isPair) => range is CelList list
        ? Enumerable.Range(0, list.Count).Select(at => (isPair ? (long)at : list[at], list[at]))
        : ((CelMap)range).Keys.Select(key => (key, isPair ? ((CelMap)range).Find(key)! : key));

    static object MapOf(IEnumerable<(object Key, object Value)> entries, CostBudget budget)
    {
        var map = new BuiltMap();
        foreach (var (key, value) in entries)
        {
            budget.Spend(1);
            budget.Scan((key as string)?.Length ?? 0);
            if (map.Add(key, value) is { } error) return error;
        }
        return map;
    }
}
