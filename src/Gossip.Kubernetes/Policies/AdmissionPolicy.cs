using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Policies;

/// <summary>The spec of a ValidatingAdmissionPolicy, compiled. Immutable.</summary>
sealed class AdmissionPolicy
{
    static readonly ConditionalWeakTable<ObjectView, AdmissionPolicy> Parsed = [];

    public sealed record Validation(CelProgram Program, CelProgram? MessageExpression, string Message, string Reason);

    public AdmissionPolicy(JsonNode? spec)
    {
        IgnoresFailure = spec.Below("failurePolicy").AsText() == "Ignore";
        Match = new RequestMatch(spec.Below("matchConstraints"));
        if (spec.Below("paramKind") is { } kind) ParamKind = (kind.Below("apiVersion").AsText(), kind.Below("kind").AsText());
        var types = ParamKind is null ? AdmissionVariables.Types : AdmissionVariables.Types.Add("params", CelType.Dyn);
        ConditionTypes = types;
        Conditions = MatchConditions.Compile(spec, types);

        // A variable sees only those before it, so none can depend on itself.
        var declared = new Dictionary<string, CelType>();
        types = types.Add("variables", new CelType("object") { Fields = declared });
        foreach (var variable in Items("variables"))
        {
            var program = new CelProgram(Text(variable, "expression"), types);
            if (Variables.TryAdd(Text(variable, "name"), program)) declared[Text(variable, "name")] = program.Type;
        }
        var messageTypes = types.RemoveRange([AdmissionVariables.Authorizer, AdmissionVariables.RequestResource]);
        Validations = [.. Items("validations").Select(one => new Validation(
            new(Text(one, "expression"), types, CelType.Bool),
            Text(one, "messageExpression") is { Length: > 0 } source ? new(source, messageTypes, CelType.String) : null,
            Text(one, "message"), Text(one, "reason")))];
        Annotations = [.. Items("auditAnnotations").Select(one =>
            (Text(one, "key"), new CelProgram(Text(one, "valueExpression"), types, CelType.String, CelType.Null)))];

        JsonArray Items(string field) => spec.Below(field) as JsonArray ?? [];
        static string Text(JsonNode? item, string field) => item.Below(field).AsText().Trim();
    }

    public bool IgnoresFailure { get; }

    public RequestMatch Match { get; }

    public (string ApiVersion, string Kind)? ParamKind { get; }

    /// <summary>The variables that its match conditions can read.</summary>
    public IReadOnlyDictionary<string, CelType> ConditionTypes { get; }

    public CelProgram[] Conditions { get; }

    public OrderedDictionary<string, CelProgram> Variables { get; } = [];

    public Validation[] Validations { get; }

    public (string Key, CelProgram Value)[] Annotations { get; }

    /// <summary>The expressions that do not compile. Only a restored policy, or one that an earlier release stored, has any.</summary>
    public CelProgram[] Broken => field ??=
        [.. Conditions.Concat(Variables.Values).Concat(Validations.Select(one => one.Program)).Where(program => program.Error is not null)];

    public static AdmissionPolicy? Find(string name, ClusterIndex cluster) =>
        cluster.Find(AdmissionPolicyKind.Policy.Name("", name)) is { } held
            ? Parsed.GetValue(held, _ => new(ManifestMapper.ToJson(held)["spec"]))
            : null;
}
