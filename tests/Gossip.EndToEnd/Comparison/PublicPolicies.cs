using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.EndToEnd.Comparison;

/// <param name="Spec">Of a ValidatingAdmissionPolicy.</param>
/// <param name="Objects">Those that its authors test it with.</param>
sealed record PublicPolicy(string Name, JsonObject Spec, JsonObject[] Objects);

/// <summary>The policies of Kubescape and Kyverno, from GOSSIP_POLICIES.</summary>
/// <param name="Definition">The kind of Kubescape's parameters.</param>
sealed partial record PublicPolicies(PublicPolicy[] All, JsonObject Definition, JsonObject Parameters)
{
    public static PublicPolicies Read(string root)
    {
        var samples = ObjectsIn($"{root}/kubescape/test-resources");
        var kubescape =
            from file in Files($"{root}/kubescape/controls")
            from policy in Documents(file, "ValidatingAdmissionPolicy")
            select Of(policy, samples);
        var kyverno =
            from file in Files($"{root}/kyverno")
            let directory = Path.GetDirectoryName(file)!
            where Path.GetFileName(directory) == Path.GetFileNameWithoutExtension(file)
            from policy in Documents(file, "ValidatingPolicy")
            select Of(policy, ObjectsIn(directory));
        return new(
            [.. kubescape, .. kyverno],
            Documents($"{root}/kubescape/configuration/policy-configuration-definition.yaml").Single(),
            Documents($"{root}/kubescape/configuration/basic-control-configuration.yaml").Single());
    }

    /// <summary>Kyverno's own kind has the same fields, and more. Its exceptions are empty unless somebody makes one.</summary>
    static PublicPolicy Of(JsonObject policy, JsonObject[] objects)
    {
        var spec = new JsonObject();
        foreach (var field in (string[])["matchConstraints", "matchConditions", "paramKind", "variables", "validations"])
            if (policy.Below("spec", field) is { } value) spec[field] = JsonNode.Parse(Exceptions().Replace(value.ToJsonString(), "[]"));
        // With one message, a policy warns once. Both servers limit the warnings of a response.
        foreach (var validation in spec["validations"]?.AsArray() ?? [])
        {
            validation!.AsObject().Remove("messageExpression");
            validation["message"] = "denied";
        }
        return new(policy.Below("metadata", "name").AsText(), spec, objects);
    }

    static JsonObject[] ObjectsIn(string directory) =>
    [
        .. Files(directory).SelectMany(file => Documents(file))
            .Where(document => ServedKinds.Find(document["apiVersion"].AsText(), document["kind"].AsText()) is not null)
            .Where(document => document.Below("metadata", "name") is not null && document["status"] is null),
    ];

    static IEnumerable<string> Files(string directory) =>
        Directory.EnumerateFiles(directory, "*.yaml", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Where(file => Path.GetFileName(file) is not ("chainsaw-test.yaml" or "kyverno-test.yaml"));

    static IEnumerable<JsonObject> Documents(string file, string? kind = null) =>
        from manifest in ManifestReader.Read(file, File.ReadAllBytes(file)).Manifests
        where kind is null || manifest.Kind == kind
        select manifest.Root;

    [GeneratedRegex(@"exceptions\.allowed(Values|Images)")]
    private static partial Regex Exceptions();
}
