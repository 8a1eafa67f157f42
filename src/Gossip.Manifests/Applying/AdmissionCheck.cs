using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Core.Primitives;

namespace Gossip.Formats.Applying;

/// <summary>Why the cluster rejected a dry run.</summary>
/// <param name="IsInvalid">The object itself is at fault, as with a changed immutable field.</param>
sealed partial record Rejection(string Message, bool IsInvalid)
{
    /// <summary>By a policy, a webhook or Pod Security.</summary>
    public bool IsDenial => Denial().IsMatch(Message);

    public bool LacksParameters => Message.Contains("denied request: failed to configure", StringComparison.Ordinal);

    [GeneratedRegex("denied request: |denied the request|violates PodSecurity")]
    private static partial Regex Denial();
}

/// <summary>
/// Asks the cluster about each step of a plan before the first is made, so that an apply does not stop half way. Other rejections, as by
/// a quota, may be lifted by an earlier step, and are left to the write itself.
/// </summary>
static class AdmissionCheck
{
    /// <param name="Namespace">The Namespace that an earlier step writes for it; null for none.</param>
    /// <param name="MayBeAllowedByThen">An earlier step changes what admission decides.</param>
    /// <param name="MayHaveParametersByThen">An earlier step creates an object that a policy may take its parameters from.</param>
    sealed record Step(PlannedChange Change, JsonObject? Namespace, bool MayBeAllowedByThen, bool MayHaveParametersByThen);

    /// <returns>The reason for each object that would be rejected, in the order of the steps.</returns>
    public static async Task<(ObjectName Name, string Reason)[]> RunAsync(
        IObjectStore store, IReadOnlyList<PlannedChange> changes, CancellationToken cancel)
    {
        List<(ObjectName, string)> rejected = [];
        await Overlapping.RunAsync(StepsOf(changes), step => CheckAsync(store, step, cancel), (step, reason) =>
        {
            if (reason is not null) rejected.Add((step.Change.Name, reason));
        });
        return [.. rejected];
    }

    static IEnumerable<Step> StepsOf(IReadOnlyList<PlannedChange> changes)
    {
        Dictionary<string, PlannedChange> namespaces = [];
        var haveRulesChanged = false;
        var mayHaveParameters = false;
        foreach (var change in changes.Where(change => change.Action is not (ObjectAction.Unchanged or ObjectAction.Kept)))
        {
            var @namespace = namespaces.GetValueOrDefault(change.Name.Namespace);
            var mayBeAllowed = haveRulesChanged || @namespace?.Action == ObjectAction.Replaced;
            yield return new Step(change, @namespace?.Wanted, mayBeAllowed, mayHaveParameters);
            mayHaveParameters |= change is { Action: ObjectAction.Created, IsVerbatim: false } && MayHoldParameters(change.Name.Kind);
            if (change.Name.Kind == "Namespace") namespaces[change.Name.Name] = change;
            haveRulesChanged |= IsAdmissionRule(change.Name.Kind) && change.Action != ObjectAction.Created
                || change.Name.Kind == "LimitRange";
        }
    }

    static bool MayHoldParameters(string kind) => kind is "ConfigMap" or "Secret" || kind != "Namespace" && !EditRole.Writes(kind);

    static bool IsAdmissionRule(string kind) => kind is "ValidatingAdmissionPolicy" or "ValidatingAdmissionPolicyBinding"
        or "ValidatingWebhookConfiguration" or "MutatingWebhookConfiguration";

    static async Task<string?> CheckAsync(IObjectStore store, Step step, CancellationToken cancel)
    {
        var (change, name) = (step.Change, step.Change.Name);
        JsonObject Document(PlannedChange of) => ObjectUpdate.Decide(of, store.Matches).Document;
        Rejection? rejection = null;
        if (change.Action == ObjectAction.Replaced) rejection = await store.CheckReplaceAsync(name, Document(change), cancel);
        if (rejection is { IsInvalid: true, IsDenial: false }) return rejection.Message;
        if (step.MayBeAllowedByThen) return null;
        if (change.Action is ObjectAction.Deleted or ObjectAction.Recreated) rejection = await store.CheckDeleteAsync(name, cancel);
        if (change.Action is ObjectAction.Created or ObjectAction.Recreated)
            rejection ??= await store.CheckCreateAsync(name, Document(change with { Present = null }), step.Namespace, cancel);
        if (rejection is { LacksParameters: true } && step.MayHaveParametersByThen) return null;
        return rejection is { IsDenial: true } ? rejection.Message : null;
    }
}
