using System.Collections.Immutable;
using Gossip.Kubernetes.Cel.Patterns;
using Gossip.Kubernetes.Cel.Syntax;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel;

/// <summary>Finds type errors. Where it is not sure of a type it takes <c>dyn</c>, so it never rejects what Kubernetes accepts.</summary>
sealed class Checker(IReadOnlyDictionary<string, CelType> variables)
{
    ImmutableDictionary<string, CelType> locals = ImmutableDictionary<string, CelType>.Empty;
    int depth;

    /// <summary>The variables that the expression reads.</summary>
    public List<string> Used { get; } = [];

    /// <summary>For each of those reads that selects a field, its name.</summary>
    public List<string> Selected { get; } = [];

    /// <summary>The function whose absence ended the check.</summary>
    public string? MissingFunction { get; private set; }

    /// <exception cref="CompileException"/>
    public CelType TypeOf(Expr expr)
    {
        if (++depth > Parser.MaxDepth) throw Parser.TooDeep(expr.At);
        var type = expr switch
        {
            Expr.Literal literal => CelType.Of(literal.Value),
            Expr.Identifier name => Identifier(name),
            Expr.Select select => Select(select),
            Expr.Has has => Has(has),
            Expr.Index index => Index(index),
            Expr.Call call => Call(call),
            Expr.Logical logical => logical.Terms.Aggregate(CelType.Bool, (_, term) => Condition(term)),
            Expr.Conditional conditional => Conditional(conditional),
            Expr.ListOf list => CelType.List.With(Common(list.Items.Select(Entry))),
            Expr.MapOf map => CelType.Map.With(Common(map.Entries.Select(one => TypeOf(one.Key!))), Common(map.Entries.Select(Entry))),
            _ => Comprehension((Expr.Comprehension)expr),
        };
        depth--;
        return Bounded(type);
    }

    /// <summary>Each macro in a chain can double the size of a type.</summary>
    static CelType Bounded(CelType type, int levels = 6) =>
        type.Parameters.Length == 0 ? type
        : levels == 0 ? CelType.Dyn
        : type.With([.. type.Parameters.Select(one => Bounded(one, levels - 1))]);

    CelType Identifier(Expr.Identifier name)
    {
        if (locals.TryGetValue(name.Name, out var local)) return local;
        if (variables.ContainsKey(name.Name)) Used.Add(name.Name);
        return variables.GetValueOrDefault(name.Name) ?? CelType.Named(name.Name)?.Type ?? throw Undeclared(name, name.Name);
    }

    CelType Has(Expr.Has has)
    {
        Select(has.Of with { At = has.At });
        return CelType.Bool;
    }

    CelType Select(Expr.Select select)
    {
        if (select.Operand is Expr.Identifier { Name: var name } && !locals.ContainsKey(name)) Selected.Add(select.Field);
        var operand = TypeOf(select.Operand);
        var owner = Unwrap(operand);
        var field = owner.Fields is { } fields
            ? fields.GetValueOrDefault(select.Field) ?? throw new CompileException(select.At, $"undefined field '{select.Field}'")
            : owner.Is(CelType.Map) ? owner.Parameters[1]
            : owner.Is(CelType.Dyn) ? owner
            : throw new CompileException(select.At, $"type '{owner}' does not support field selection");
        return select.IsOptional || operand.Is(CelType.Optional) ? CelType.Optional.With(field) : field;
    }

    CelType Index(Expr.Index index)
    {
        var operand = TypeOf(index.Operand);
        var key = TypeOf(index.Key);
        var owner = Unwrap(operand);
        var item = owner.Is(CelType.Dyn) ? owner
            : owner.Is(CelType.List) && key.Join(CelType.Int) is not null ? owner.Parameters[0]
            : owner.Is(CelType.Map) && key.Join(owner.Parameters[0]) is not null ? owner.Parameters[1]
            : throw NoOverload(index, "_[_]", false, [operand, key]);
        return index.IsOptional || operand.Is(CelType.Optional) ? CelType.Optional.With(item) : item;
    }

    CelType Call(Expr.Call call)
    {
        if (call.Overloads.Length == 0)
        {
            MissingFunction = call.Name;
            throw Undeclared(call, call.Name);
        }
        var arguments = Array.ConvertAll(call.Arguments, TypeOf);
        CheckLiterals(call);
        var results = new List<CelType>();
        foreach (var overload in call.Overloads.Where(one => one.HasReceiver == call.HasReceiver))
        {
            var bound = new Dictionary<string, CelType>();
            if (!Binds(overload.Parameters, arguments, bound)) continue;
            call.Chosen = results.Count == 0 ? overload : null;
            results.Add(Substitute(overload.Result, bound));
        }
        return results.Count > 0 ? Common(results) : throw NoOverload(call, call.Name, call.HasReceiver, arguments);
    }

    static void CheckLiterals(Expr.Call call)
    {
        var argument = call.Arguments.ElementAtOrDefault(call.Name is "duration" or "timestamp" ? 0 : 1);
        if (argument is not Expr.Literal { Value: string text }) return;
        var isValid = call.Name switch
        {
            "duration" => CelDuration.Parse(text) is not null,
            "timestamp" => CelTimestamp.Parse(text) is not null,
            "matches" or "find" or "findAll" => Pattern.ProblemOf(text) is null,
            _ => true,
        };
        if (!isValid) throw new CompileException(argument.At, $"invalid {call.Name} argument");
    }

    static bool Binds(CelType[] parameters, CelType[] arguments, Dictionary<string, CelType> bound) =>
        parameters.Length == arguments.Length && parameters.Zip(arguments).All(pair => Binds(pair.First, pair.Second, bound));

    static bool Binds(CelType parameter, CelType argument, Dictionary<string, CelType> bound)
    {
        if (parameter.IsVariable)
        {
            if (bound.GetValueOrDefault(parameter.Name, argument).Join(argument) is not { } joined) return false;
            bound[parameter.Name] = joined;
            return true;
        }
        if (argument.Is(CelType.Dyn)) return parameter.Parameters.All(inner => Binds(inner, argument, bound));
        return parameter.Is(CelType.Dyn) || parameter.Is(argument) && Binds(parameter.Parameters, argument.Parameters, bound);
    }

    static CelType Substitute(CelType type, Dictionary<string, CelType> bound) =>
        type.IsVariable ? bound.GetValueOrDefault(type.Name, CelType.Dyn)
        : type.Parameters.Length == 0 ? type
        : type.With([.. type.Parameters.Select(inner => Substitute(inner, bound))]);

    CelType Conditional(Expr.Conditional conditional)
    {
        CelType[] types = [TypeOf(conditional.Condition), TypeOf(conditional.Then), TypeOf(conditional.Else)];
        return (types[0].Join(CelType.Bool) is null ? null : types[1].Join(types[2]))
            ?? throw NoOverload(conditional, "_?_:_", false, types);
    }

    CelType Condition(Expr expr) => TypeOf(expr) is var type && type.Join(CelType.Bool) is null
        ? throw new CompileException(expr.At, $"expected type 'bool' but found '{type}'")
        : CelType.Bool;

    CelType Entry(Expr.Entry entry) => entry.IsOptional ? Unwrap(TypeOf(entry.Value)) : TypeOf(entry.Value);

    CelType Comprehension(Expr.Comprehension loop)
    {
        var types = VariablesOf(loop, TypeOf(loop.Range));
        var outer = locals;
        locals = locals.SetItems(loop.Variables.Zip(types, KeyValuePair.Create));
        if (loop.Filter is not null) Condition(loop.Filter);
        var result = loop.Macro switch
        {
            Macro.ToList => CelType.List.With(TypeOf(loop.Body)),
            Macro.ToMap => CelType.Map.With(types[0], TypeOf(loop.Body)),
            Macro.OptionalMap => CelType.Optional.With(TypeOf(loop.Body)),
            Macro.ToEntries or Macro.OptionalFlatMap => TypeOf(loop.Body),
            _ => Condition(loop.Body),
        };
        locals = outer;
        return result;
    }

    static CelType[] VariablesOf(Expr.Comprehension loop, CelType range) =>
        loop.Macro is Macro.OptionalMap or Macro.OptionalFlatMap ? [Unwrap(range)]
        : range.Is(CelType.Dyn) ? [range, range]
        : range.Is(CelType.Map) || range.Is(CelType.List) && loop.Variables.Length == 1 ? range.Parameters
        : range.Is(CelType.List) ? [CelType.Int, range.Parameters[0]]
        : throw new CompileException(
            loop.Range.At, $"expression of type '{range}' cannot be range of a comprehension (must be list, map, or dynamic)");

    static CelType Unwrap(CelType type) => type.Is(CelType.Optional) ? type.Parameters[0] : type;

    static CelType Common(IEnumerable<CelType> types) =>
        types.DefaultIfEmpty(CelType.Dyn).Aggregate((one, other) => one.Join(other) ?? CelType.Dyn);

    static CompileException Undeclared(Expr expr, string name) => new(expr.At, $"undeclared reference to '{name}' (in container '')");

    static CompileException NoOverload(Expr expr, string name, bool hasReceiver, CelType[] types)
    {
        var arguments = $"{(hasReceiver ? $"{types[0]}." : "")}({string.Join(", ", types.Skip(hasReceiver ? 1 : 0))})";
        return new(expr.At, $"found no matching overload for '{name}' applied to '{arguments}'");
    }
}
