using System.Text.Json.Nodes;
using Gossip.Formats;
using Gossip.Kubernetes.Bounds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security.Access;

namespace Gossip.Cli.Client;

/// <summary>Finds what an object of a backup allows and the cluster's does not. It may have been revoked on purpose.</summary>
static class ReturningAccess
{
    const string Rbac = "rbac.authorization.k8s.io/v1";

    /// <param name="restored">The object as it would be written.</param>
    /// <param name="present">Null if the cluster lacks it.</param>
    /// <returns>Ends of sentences about the restore of the object.</returns>
    public static IEnumerable<string> Of(JsonObject restored, JsonObject? present) =>
        (restored["apiVersion"].AsText(), restored["kind"].AsText()) switch
        {
            (Rbac, "RoleBinding" or "ClusterRoleBinding") => Grants(restored).Except(Grants(present)),
            (Rbac, "Role" or "ClusterRole") => Rules(restored, PolicyRule.ReadAll(present?["rules"])),
            ("v1", "Namespace") => Levels(restored, present),
            ("v1", "ServiceAccount") when present is null && restored.Below("metadata", "name").AsText() != "default" =>
                ["gives pods the roles that are bound to that account"],
            ("networking.k8s.io/v1", "NetworkPolicy") when MayOpen(restored["spec"], present?["spec"]) =>
                ["may allow traffic that is denied now"],
            _ => [],
        };

    static IEnumerable<string> Grants(JsonObject? binding) =>
        from subject in binding?["subjects"] as JsonArray ?? []
        select $"grants {Describe(binding!["roleRef"])} to {Describe(subject)}";

    static string Describe(JsonNode? reference)
    {
        var space = reference.Below("namespace").AsText();
        return $"{reference.Below("kind").AsText()} {(space.Length > 0 ? $"{space}/" : "")}{reference.Below("name").AsText()}";
    }

    static IEnumerable<string> Rules(JsonObject role, PolicyRule[] present) =>
        from rule in PolicyRule.ReadAll(role["rules"])
        from target in rule.Resources.Concat(rule.Paths)
        let verbs = string.Join(", ", rule.Verbs.Where(verb => !IsAllowed(rule, verb, target, present)))
        where verbs.Length > 0
        group target + (rule.Names.Length > 0 ? $" ({string.Join(", ", rule.Names)})" : "") by verbs into targets
        select $"allows {targets.Key} on {string.Join(", ", targets.Distinct())}";

    static bool IsAllowed(PolicyRule rule, string verb, string target, PolicyRule[] present)
    {
        if (rule.Paths.Contains(target)) return present.Any(one => one.Allows(new AccessRequest { Verb = verb, Path = target }));
        var parts = target.Split('/', 2);
        return rule.Groups.All(group => rule.Names.DefaultIfEmpty("").All(name => present.Any(one => one.Allows(new AccessRequest
        {
            Verb = verb,
            Group = group,
            Resource = parts[0],
            Subresource = parts.ElementAtOrDefault(1),
            Name = name,
        }))));
    }

    static IEnumerable<string> Levels(JsonObject restored, JsonObject? present)
    {
        foreach (var mode in (string[])["enforce", "warn", "audit"])
        {
            var label = PodSecurity.Prefix + mode;
            var before = present.Below("metadata", "labels", label)?.AsText();
            var after = restored.Below("metadata", "labels", label)?.AsText();
            // Without the label, each node enforces its own default, which can be any level.
            var strictest = LevelOf(before, mode == "enforce" ? SecurityLevel.Restricted : SecurityLevel.Privileged);
            if (after != before && LevelOf(after, SecurityLevel.Privileged) < strictest)
                yield return $"changes {label} from {before ?? "the default"} to {after ?? "the default"}";
        }
    }

    static SecurityLevel LevelOf(string? label, SecurityLevel unset) =>
        label is null ? unset : SecurityStandards.Read(label) ?? SecurityLevel.Restricted;

    /// <summary>A new policy without rules can only deny.</summary>
    static bool MayOpen(JsonNode? restored, JsonNode? present) => present is null
        ? restored.Below("ingress") is JsonArray { Count: > 0 } || restored.Below("egress") is JsonArray { Count: > 0 }
        : !JsonNode.DeepEquals(restored, present);
}
