using System.Text.Json.Nodes;
using Gossip.Formats.Score;

namespace Gossip.Formats.Hosting;

/// <summary>
/// Enforces Pod Security where a host app writes past the API server. It cannot know the nodes' <c>--pod-security</c>, so for pods from
/// a user's component a namespace without a level counts as baseline.
/// </summary>
static class UserPods
{
    const string Enforce = "pod-security.kubernetes.io/enforce";

    /// <summary>Why an object from a user's component is rejected; null if it is not.</summary>
    /// <param name="namespace">Null if it does not exist yet.</param>
    public static string? Check(JsonObject root, JsonObject? @namespace) =>
        Violations(root, @namespace, SecurityLevel.Baseline) is { Length: > 0 } violations
            ? $"uses a component that the namespace's users can change, and violates Pod Security: {violations}. "
                + "Use 'gossip apply', or add the component to the files"
            : null;

    /// <summary>Empty if there are none.</summary>
    /// <param name="otherwise">The level of a namespace that has none.</param>
    public static string Violations(JsonObject root, JsonObject? @namespace, SecurityLevel otherwise)
    {
        var level = @namespace?.Label(Enforce) is { Length: > 0 } label
            ? SecurityStandards.Read(label) ?? SecurityLevel.Restricted
            : otherwise;
        return string.Join(", ", PodTemplates.In(root).Select(template => template["spec"]).OfType<JsonObject>()
            .SelectMany(spec => SecurityStandards.Violations(spec, level)));
    }
}
