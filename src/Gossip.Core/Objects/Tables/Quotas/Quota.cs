using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables.Quotas;

/// <summary>All that a quota's scopes can ask about a pod.</summary>
sealed record PodScopes(bool IsTerminating, bool IsBestEffort, bool CrossesNamespaces, string PriorityClassName)
{
    /// <summary>The same as a text, to sum by.</summary>
    public string Key => $"{(IsTerminating ? 't' : '-')}{(IsBestEffort ? 'b' : '-')}{(CrossesNamespaces ? 'c' : '-')}{PriorityClassName}";

    public static PodScopes OfKey(string key) => new(key[0] == 't', key[1] == 'b', key[2] == 'c', key[3..]);

    public static PodScopes Of(PodTemplate pod) =>
        new(pod.ActiveDeadline is not null, pod.IsBestEffort, TermsOf(pod.PodAffinity).Any(NamesNamespaces), pod.PriorityClassName);

    static bool NamesNamespaces(PodTerm term) =>
        term.Pods is { AllNamespaces: true } or { Namespaces.IsEmpty: false } or { NamespaceSelector: not null };

    static IEnumerable<PodTerm> TermsOf(PodAffinity affinity) =>
        [.. affinity.Required, .. affinity.RequiredAnti, .. affinity.Preferred.Concat(affinity.PreferredAnti).Select(one => one.Term)];
}

/// <summary>One condition on the pods that a quota counts.</summary>
readonly record struct QuotaScope(string Name, string Operator, ImmutableArray<string> Values)
{
    /// <summary>A scope that this version does not know selects every pod, so that the quota still limits.</summary>
    public bool Selects(PodScopes pod) => Name switch
    {
        "Terminating" => pod.IsTerminating,
        "NotTerminating" => !pod.IsTerminating,
        "BestEffort" => pod.IsBestEffort,
        "NotBestEffort" => !pod.IsBestEffort,
        "CrossNamespacePodAffinity" => pod.CrossesNamespaces,
        PriorityClassKind.Kind => Operator switch
        {
            "In" => Values.Contains(pod.PriorityClassName),
            "NotIn" => !Values.Contains(pod.PriorityClassName),
            "DoesNotExist" => pod.PriorityClassName.Length == 0,
            _ => pod.PriorityClassName.Length > 0,
        },
        _ => true,
    };
}

/// <summary>What a ResourceQuota says. The messages are Kubernetes' own.</summary>
/// <param name="Scopes">If there are any, it counts only the pods that all of them select, and no other objects.</param>
sealed record Quota(string Name, ResourceList Hard, ImmutableArray<QuotaScope> Scopes)
{
    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    public static Quota Read(string name, Func<string, ReadOnlyMemory<byte>> json) => new(
        name, ResourceList.Read(JsonTexts.TryParse(json("spec.hard"))),
        [
            .. JsonTexts.TryParse(json("spec.scopes")) is { ValueKind: JsonValueKind.Array } scopes
                ? scopes.EnumerateArray().Select(scope => new QuotaScope(JsonTexts.Scalar(scope), "Exists", []))
                : [],
            .. JsonTexts.ItemsOf(json("spec.scopeSelector"), "matchExpressions").Select(scope => new QuotaScope(
                JsonTexts.Text(scope, "scopeName") ?? "", JsonTexts.Text(scope, "operator") ?? "", JsonTexts.Texts(scope, "values"))),
        ]);

    public bool Selects(PodTemplate pod) => Scopes.IsEmpty || Selects(PodScopes.Of(pod));

    public bool Selects(PodScopes pod) => Scopes.All(scope => scope.Selects(pod));

    /// <summary>A quota on CPU or memory needs that amount from every container. Null if the pod has them all.</summary>
    public string? WhyIncomplete(PodTemplate pod)
    {
        List<string> missing = [];
        foreach (var name in Hard.Keys)
        {
            if (Usage.Canonical(name).Split('.') is not [var part, ("cpu" or "memory") and var resource]) continue;
            var lacking = pod.InitContainers.Concat(pod.Containers).Where(one => !Usage.Of(one, part).ContainsKey(resource)).ToArray();
            if (lacking.Length > 0) missing.Add($"{name} for: {string.Join(',', lacking.Select(container => container.Name))}");
        }
        return missing.Count == 0 ? null : $"failed quota: {Name}: must specify {string.Join("; ", missing)}";
    }

    /// <summary>How many times a request fits beside what is used.</summary>
    public long Fits(ResourceList used, ResourceList request) =>
        Hard.Keys.Select(name => Fits(name, used, request)).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>Null if the request fits.</summary>
    public string? WhyExceeded(ResourceList used, ResourceList request)
    {
        string[] names = [.. Hard.Keys.Where(name => Fits(name, used, request) == 0)];
        return names.Length == 0 ? null : $"exceeded quota: {Name}, requested: {List(name => Of(request, name))}, "
            + $"used: {List(name => Of(used, name))}, limited: {List(name => Hard[name])}";

        string List(Func<string, long> amount) =>
            string.Join(',', names.Select(name => $"{name}={ResourceList.Format(name, amount(name))}"));
    }

    long Fits(string name, ResourceList used, ResourceList request) =>
        Of(request, name) is > 0 and var each ? Math.Max(0, Hard[name] - Of(used, name)) / each : long.MaxValue;

    static long Of(ResourceList list, string name) => list.GetValueOrDefault(Usage.Canonical(name));
}
