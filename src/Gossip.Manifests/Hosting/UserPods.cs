using System.Text.Json.Nodes;
using Gossip.Formats.Score;

namespace Gossip.Formats.Hosting;

/// <summary>
/// Enforces Pod Security on pods from a user's component, because a host app writes past the API server. It cannot know the nodes'
/// <c>--pod-security</c>, so a namespace without a level counts as baseline.
/// </summary>
static class UserPods
{
    const string Enforce = "pod-security.kubernetes.io/enforce";

    /// <summary>Why the object is rejected; null if it is not.</summary>
    /// <param name="namespace">Null if it does not exist yet.</param>
    public static string? Check(JsonObject root, JsonObject? @namespace)
    {
        var level = @namespace?.Label(Enforce) is { Length: > 0 } label
            ? SecurityStandards.Read(label) ?? SecurityLevel.Restricted
            : SecurityLevel.Baseline;
        var violations = string.Join(", ", PodTemplates.In(root).Select(template => template["spec"]).OfType<JsonObject>()
            .SelectMany(spec => SecurityStandards.Violations(spec, level, legacy: default)));
        return violations.Length == 0 ? null
            : $"uses a component that the namespace's users can change, and violates Pod Security: {violations}. "
                + "Use 'gossip apply', or add the component to the files";
    }
}
