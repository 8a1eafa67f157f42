using System.Runtime.CompilerServices;
using Gossip.Kubernetes.Cel.Syntax;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel;

/// <summary>One evaluation of an expression. A result is a value or a <see cref="CelError"/>.</summary>
/// <param name="variables">Gives null for an unknown name.</param>
sealed class Evaluator(Func<string, object?> variables, CostBudget budget)
{
    /// <summary>A function that fails throws, which takes about as long as this many steps.</summary>
    const int FailureCost = 100;

    readonly List<(string Name, object Value)> locals = [];

    public CostBudget Budget => budget;

    /// <exception cref="CostExceededException"/>
    public object Evaluate(Expr expr)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        budget.Scan(5); // so that nothing is free
        return expr switch
        {
            Expr.Identifier name => Variable(name.Name),
            Expr.Select select => Member(Evaluate(select.Operand), select.Field, select.IsOptional),
            Expr.Call call => Call(call),
            Expr.Literal literal => literal.Value,
            Expr.Has has => Has(Evaluate(has.Of.Operand), has.Of.Field),
            Expr.Logical logical => Logical(logical.Terms.Select(Evaluate), logical.IsAnd),
            Expr.Index index => Member(Evaluate(index.Operand), Evaluate(index.Key), index.IsOptional),
            Expr.Conditional choice => Evaluate(choice.Condition) switch
            {
                bool holds => Evaluate(holds ? choice.Then : choice.Else),
                var other => ErrorOf(other),
            },
            Expr.ListOf list => List(list),
            Expr.MapOf map => Map(map),
            _ => Comprehensions.Run((Expr.Comprehension)expr, this),
        };
    }

    /// <summary>Evaluates with the variables of a macro.</summary>
    public object Evaluate(Expr expr, string[] names, object first, object second)
    {
        locals.Add((names[0], first));
        if (names.Length > 1) locals.Add((names[1], second));
        var result = Evaluate(expr);
        locals.RemoveRange(locals.Count - names.Length, names.Length);
        return result;
    }

    /// <summary>A term that decides the result outweighs the errors of the others.</summary>
    public static object Logical(IEnumerable<object> terms, bool isAnd)
    {
        object? error = null;
        foreach (var term in terms)
        {
            if (term is not bool holds) error ??= ErrorOf(term);
            else if (holds != isAnd) return term;
        }
        return error ?? isAnd;
    }

    /// <summary>For a result that has not the type that is needed.</summary>
    public static CelError ErrorOf(object result) => result as CelError ?? CelError.NoOverload;

    object Variable(string name)
    {
        budget.Spend(1);
        for (var i = locals.Count - 1; i >= 0; i--)
            if (locals[i].Name == name) return locals[i].Value;
        return variables(name) ?? (object?)CelType.Named(name) ?? new CelError($"no such attribute(s): {name}");
    }

    static object Has(object owner, string field) => owner switch
    {
        CelMap map => map.Find(field) is not null,
        CelOptional optional => optional.Value is null ? false : Has(optional.Value, field),
        _ => (object?)(owner as CelError) ?? false,
    };

    object Member(object owner, object key, bool isOptional)
    {
        budget.Spend(1);
        budget.Scan((key as string)?.Length ?? 0);
        if (owner is CelError) return owner;
        if (key is CelError) return key;
        if (owner is CelOptional { Value: var inner })
        {
            if (inner is null) return owner;
            return isOptional || inner is CelMap or CelList or CelOptional ? Member(inner, key, isOptional: true) : NoSuchKey(key);
        }
        object? found = null;
        if (owner is CelMap map) found = map.Find(key);
        else if (owner is CelList list)
        {
            if (Equality.Normalize(key) is not long at) return new CelError($"unsupported index type '{CelType.Of(key)}' in list");
            if (at >= 0 && at < list.Count) found = list[(int)at];
            else if (!isOptional) return new CelError($"index out of bounds: {at}");
        }
        return isOptional && found is not CelError ? new CelOptional(found) : found ?? NoSuchKey(key);
    }

    static CelError NoSuchKey(object key) => new($"no such key: {key}");

    object Call(Expr.Call call)
    {
        budget.Spend(1);
        var values = new object[call.Arguments.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = Evaluate(call.Arguments[i]);
            if (values[i] is CelError) return values[i];
            // The alternative to an optional that has a value is not evaluated.
            if (i == 0 && values[0] is CelOptional { Value: { } present } && call.Name is "or" or "orValue")
                return call.Name == "or" ? values[0] : present;
            budget.Scan(LengthOf(values[i]));
        }
        if (call.Chosen is { } chosen && Fits(chosen.Parameters, values)) return Invoke(chosen, values);
        foreach (var overload in call.Overloads)
            if (overload.HasReceiver == call.HasReceiver && Fits(overload.Parameters, values)) return Invoke(overload, values);
        return CelError.NoOverload;
    }

    static bool Fits(CelType[] parameters, object[] values)
    {
        if (parameters.Length != values.Length) return false;
        for (var i = 0; i < values.Length; i++)
        {
            var takesAny = parameters[i].IsVariable || parameters[i] == CelType.Dyn;
            if (!takesAny && !parameters[i].Is(CelType.Of(values[i]))) return false;
        }
        return true;
    }

    object Invoke(Overload overload, object[] values)
    {
        try
        {
            var result = overload.Invoke(new(values, budget));
            budget.Visit(result is CelList list && !values.Contains(list) ? list.Count : LengthOf(result));
            return result;
        }
        catch (Exception failed) when (failed is CelException or OverflowException)
        {
            budget.Spend(FailureCost);
            return new CelError(failed is CelException ? failed.Message : "integer overflow");
        }
    }

    static int LengthOf(object value) => value switch { string text => text.Length, byte[] bytes => bytes.Length, _ => 0 };

    object List(Expr.ListOf list)
    {
        budget.Spend(1);
        var items = new List<object>(list.Items.Length);
        foreach (var entry in list.Items)
        {
            var item = ValueOf(entry);
            if (item is CelError) return item;
            if (item is not null) items.Add(item);
        }
        return new CelList(items);
    }

    object Map(Expr.MapOf map)
    {
        budget.Spend(1 + map.Entries.Length);
        var built = new BuiltMap();
        foreach (var entry in map.Entries)
        {
            var key = Evaluate(entry.Key!);
            budget.Scan(LengthOf(key));
            var value = key as CelError ?? ValueOf(entry);
            if (value is CelError) return value;
            if (value is not null && built.Add(key, value) is { } error) return error;
        }
        return built;
    }

    /// <summary>Null for an optional entry without a value.</summary>
    object? ValueOf(Expr.Entry entry)
    {
        var value = Evaluate(entry.Value);
        return !entry.IsOptional ? value : value is CelOptional optional ? optional.Value : ErrorOf(value);
    }
}
