using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>A binding names a role, and subjects of kinds that there are. A name that is misspelt would give nothing, in silence.</summary>
/// <param name="kinds">Of roles that it may name.</param>
sealed class RoleReferenceRule(params string[] kinds) : ManifestRule
{
    static readonly string[] Subjects = ["User", "Group", "ServiceAccount"];

    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        var root = manifest.Root;
        if (root["roleRef"] is not { } role) findings.Fault("roleRef", root, FaultReason.Missing, "is missing: name the role");
        else
        {
            if (role.Below("name").AsText().Length == 0)
                findings.Fault("roleRef.name", role, FaultReason.Missing, "is missing: name the role");
            OneOf(role, "roleRef.kind", kinds);
        }
        for (var i = 0; i < (root["subjects"] as JsonArray)?.Count; i++)
        {
            if (root["subjects"]![i] is not JsonObject subject) continue;
            if (subject["name"].AsText().Length == 0)
                findings.Fault($"subjects[{i}].name", subject, FaultReason.Missing, "is missing: name the subject");
            OneOf(subject, $"subjects[{i}].kind", Subjects);
            // In a RoleBinding it is the binding's own.
            if (!kind.Namespaced && subject["kind"].AsText() == "ServiceAccount" && subject["namespace"].AsText().Length == 0)
                findings.Fault($"subjects[{i}].namespace", subject, FaultReason.Missing, "is missing: a service account needs a namespace");
        }

        void OneOf(JsonNode of, string field, string[] known)
        {
            var named = of.Below("kind").AsText();
            if (!known.Contains(named))
                findings.Fault(
                    field, of.Below("kind") ?? of, FaultReason.Unsupported, $"'{named}' is not one of {string.Join(", ", known)}");
        }
    }
}
