using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Syntax;

/// <summary>Tells macros and qualified names from the calls and fields that they look like.</summary>
static class Macros
{
    public static Expr Function(int at, string name, Expr[] arguments) => (name, arguments) switch
    {
        ("has", [Expr.Select { IsOptional: false } field]) => new Expr.Has(at, field),
        ("has", [var other]) => throw new CompileException(other.At, "invalid argument to has() macro"),
        _ => new Expr.Call(at, name, false, arguments),
    };

    public static Expr Method(int at, Expr receiver, string name, Expr[] arguments)
    {
        if (receiver is Expr.Identifier { Name: var library } && Functions.Find($"{library}.{name}").Length > 0)
            return new Expr.Call(at, $"{library}.{name}", false, arguments);
        if (Find(name, arguments.Length) is not var (macro, count)) return new Expr.Call(at, name, true, [receiver, .. arguments]);
        string[] variables = [.. arguments[..count].Select(one =>
            (one as Expr.Identifier)?.Name ?? throw new CompileException(one.At, "argument must be a simple name"))];
        if (variables is [var first, var second] && first == second)
            throw new CompileException(arguments[1].At, $"duplicate variable name: {first}");
        if (name == "filter") return new Expr.Comprehension(at, macro, receiver, variables, arguments[1], arguments[0]);
        var filter = arguments.Length == count + 2 ? arguments[count] : null;
        return new Expr.Comprehension(at, macro, receiver, variables, filter, arguments[^1]);
    }

    public static Expr Field(int at, Expr operand, string name, bool isOptional)
    {
        var prefix = operand switch
        {
            Expr.Identifier one => one.Name,
            Expr.Select { Operand: Expr.Identifier first } second => $"{first.Name}.{second.Field}",
            _ => "",
        };
        if (prefix == "authorizer" && name == "requestResource") return new Expr.Identifier(at, $"{prefix}.{name}");
        return CelType.Named($"{prefix}.{name}") is { } type ? new Expr.Literal(at, type) : new Expr.Select(at, operand, name, isOptional);
    }

    static (Macro Macro, int Variables)? Find(string name, int arguments) => (name, arguments) switch
    {
        ("all", 2 or 3) => (Macro.All, arguments - 1),
        ("exists", 2 or 3) => (Macro.Exists, arguments - 1),
        ("exists_one" or "existsOne", 2 or 3) => (Macro.ExistsOne, arguments - 1),
        ("map", 2 or 3) or ("filter", 2) => (Macro.ToList, 1),
        ("transformList", 3 or 4) => (Macro.ToList, 2),
        ("transformMap", 3 or 4) => (Macro.ToMap, 2),
        ("transformMapEntry", 3 or 4) => (Macro.ToEntries, 2),
        ("optMap", 2) => (Macro.OptionalMap, 1),
        ("optFlatMap", 2) => (Macro.OptionalFlatMap, 1),
        _ => null,
    };
}
