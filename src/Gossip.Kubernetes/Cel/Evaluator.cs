using System.Runtime.CompilerServices;
using Gossip.Kubernetes.Cel.Syntax;
using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Cel;

/// <summary>One evaluation of an expression. A result is a value or a <see cref="CelError"/>.</summary>
/// <param name="variables">Gives null for an unknown name.</param>
sealed class Evaluator(Func<string, object?> variables, CostBudget budget)
{
    /// <summary>No function needs more memory than this for each character of its arguments, unless it checks the meter itself.</summary>
    const int BytesPerCharacter = 16;

    /// <summary>The size of a number, or of a text without its characters.</summary>
    const int ScalarBytes = 48;

    readonly List<(string Name, object Value)> locals = [];
    readonly Meter meter = budget.Meter;

    public CostBudget Budget => budget;

    /// <exception cref="LimitExceededException"/>
    /// <exception cref="OperationCanceledException"/>
    public object Evaluate(Expr expr)
    {
        if (expr is Expr.Literal literal) return literal.Value;
        if (expr is Expr.Identifier name) return Variable(name.Name);
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var held = meter.Held;
        var result = Compute(expr);
        // A result that refers to no other value leaves the rest of its work as garbage.
        if (BytesOf(result) is { } bytes) meter.ReleaseTo(held + bytes);
        meter.Check();
        return result;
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

    object Compute(Expr expr) => expr switch
    {
        Expr.Select select => Select(select),
        Expr.Call call => Call(call),
        Expr.Has has => Has(has),
        Expr.Logical logical => Logical(logical.Terms.Select(Evaluate), logical.IsAnd),
        Expr.Index index => Index(index),
        Expr.Conditional choice => Conditional(choice),
        Expr.ListOf list => list.Constant ?? List(list),
        Expr.MapOf map => Map(map),
        _ => Comprehensions.Run((Expr.Comprehension)expr, this),
    };

    /// <summary>Null for a value that may refer to others.</summary>
    static long? BytesOf(object value) => value switch
    {
        bool or CelError => 0, // No list or map holds an error.
        long or ulong or double or CelDuration or CelTimestamp => ScalarBytes,
        string or byte[] => ScalarBytes + sizeof(char) * Costs.LengthOf(value),
        _ => null,
    };

    object Conditional(Expr.Conditional choice)
    {
        var condition = Evaluate(choice.Condition);
        if (condition is not bool holds) return ErrorOf(condition);
        var branch = holds ? choice.Then : choice.Else;
        // Kubernetes does not charge for the variable that a branch starts with.
        if (branch is Expr.Identifier or Expr.Select or Expr.Index) budget.Spend(-1);
        return Evaluate(branch);
    }

    object Select(Expr.Select select)
    {
        var result = Member(Evaluate(select.Operand), select.Field, select.IsOptional);
        Charge(result);
        return result;
    }

    object Index(Expr.Index index)
    {
        var result = Member(Evaluate(index.Operand), Evaluate(index.Key), index.IsOptional);
        // A key that is computed has paid for the step.
        if (index.Key is Expr.Literal) Charge(result);
        return result;
    }

    /// <summary>As in Kubernetes, an optional field that is absent is free.</summary>
    void Charge(object member)
    {
        if (member is not (CelOptional { Value: null } or CelError)) budget.Spend(1);
    }

    object Variable(string name)
    {
        if ((Local(name) ?? variables(name)) is not { } value)
            return (object?)CelType.Named(name) ?? new CelError($"no such attribute(s): {name}");
        budget.Spend(1);
        return value;
    }

    object? Local(string name)
    {
        for (var i = locals.Count - 1; i >= 0; i--)
            if (locals[i].Name == name) return locals[i].Value;
        return null;
    }

    object Has(Expr.Has has)
    {
        var owner = Evaluate(has.Of.Operand);
        // Kubernetes takes back the step of the tested field, also where it never got that far.
        if (owner is CelOptional { Value: null }) budget.Spend(-1);
        return Has(owner, has.Of.Field);
    }

    static object Has(object owner, string field) => owner switch
    {
        CelMap map => map.Find(field) is not null,
        CelOptional optional => optional.Value is null ? false : Has(optional.Value, field),
        _ => (object?)(owner as CelError) ?? false,
    };

    static object Member(object owner, object key, bool isOptional)
    {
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

    static CelError NoSuchKey(object key) => new($"no such key: {Names.Shorten(key.ToString()!)}");

    object Call(Expr.Call call)
    {
        var values = new object[call.Arguments.Length];
        long length = 0;
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = Evaluate(call.Arguments[i]);
            if (values[i] is CelError) return values[i];
            if (i == 0 && call.IsAlternative && WithoutAlternative(call, values[0]) is { } present) return present;
            length += Costs.LengthOf(values[i]);
        }
        if (length > 0) meter.Check(length * BytesPerCharacter);
        if (call.Chosen is { } chosen && Fits(chosen.Parameters, values)) return Invoke(call, chosen, values);
        foreach (var overload in call.Overloads)
            if (overload.HasReceiver == call.HasReceiver && Fits(overload.Parameters, values)) return Invoke(call, overload, values);
        return CelError.NoOverload;
    }

    /// <summary>Null if the alternative is needed. As in Kubernetes, a receiver that is no optional is the result itself.</summary>
    static object? WithoutAlternative(Expr.Call call, object receiver) => receiver switch
    {
        CelOptional { Value: null } => null,
        CelOptional optional when call.Name == "orValue" => optional.Value,
        _ => receiver,
    };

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

    object Invoke(Expr.Call call, Overload overload, object[] values)
    {
        // As in Kubernetes, a call on an empty text is free, and one whose types were unknown costs only its step.
        if (values is not ["", ..]) budget.Spend(call.Steps);
        if (call.Chosen is not null && call.Cost is { } cost) budget.Spend(cost(values));
        try
        {
            return overload.Invoke(new(values, meter));
        }
        catch (Exception failed) when (failed is CelException or OverflowException)
        {
            return new CelError(failed is CelException ? failed.Message : "integer overflow");
        }
    }

    object List(Expr.ListOf list)
    {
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
        var built = new BuiltMap();
        foreach (var entry in map.Entries)
        {
            var key = Evaluate(entry.Key!);
            meter.Check();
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
