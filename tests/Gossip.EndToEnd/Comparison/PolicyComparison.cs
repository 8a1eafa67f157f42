using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.EndToEnd.Comparison;

/// <summary>
/// Binds policies on Kubernetes and on Gossip, and compares which of them deny each object. They only warn, so one dry run gives the
/// verdicts of several. Each batch of policies has a namespace.
/// </summary>
sealed partial class PolicyComparison(ApiTwins twins)
{
    const string Api = "apis/admissionregistration.k8s.io/v1";

    /// <summary>A response has at most 16 warnings.</summary>
    const int BatchSize = 7;

    int rejected, uncompiled;

    public List<string> Differences { get; } = [];

    public int Policies { get; private set; }

    public int Objects { get; private set; }

    public int Denials { get; private set; }

    public string Summary => $"{Policies} policies, {Objects} objects, {Denials} denials. "
        + $"Left out: {uncompiled} policies that Kubernetes rejects, and {rejected} objects that a server's own validation rejects";

    public async Task RunAsync(PublicPolicies policies)
    {
        await twins.CreateAsync("apis/apiextensions.k8s.io/v1/customresourcedefinitions", policies.Definition.ToJsonString());
        await twins.CreateAsync("apis/kubescape.io/v1/controlconfigurations", policies.Parameters.ToJsonString());
        var batches = policies.All.Chunk(BatchSize).ToArray();
        foreach (var (number, batch) in batches.Index())
        {
            await twins.CreateNamespaceAsync($"batch-{number}");
            foreach (var policy in batch) await BindAsync(policy, $"batch-{number}", policies.Parameters["metadata"]!["name"].AsText());
        }
        await UntilEnforcedAsync(policies);
        foreach (var (number, batch) in batches.Index())
            foreach (var document in batch.SelectMany(policy => policy.Objects).DistinctBy(document => document.ToJsonString()))
                await CompareAsync(document, $"batch-{number}");
    }

    async Task BindAsync(PublicPolicy policy, string @namespace, string parameters)
    {
        var metadata = new JsonObject { ["name"] = policy.Name };
        var document = new JsonObject { ["metadata"] = metadata, ["spec"] = policy.Spec.DeepClone() };
        var theirs = await ApiTwins.SendAsync(twins.Kubernetes, "POST", $"{Api}/validatingadmissionpolicies", document);
        if (theirs.Code != 201)
        {
            uncompiled++; // It needs Kyverno's own functions.
            return;
        }
        var ours = await ApiTwins.SendAsync(twins.Gossip, "POST", $"{Api}/validatingadmissionpolicies", document);
        if (ours.Code != 201) Differences.Add($"Gossip rejects the policy {policy.Name}: {ours.Body["message"]}");
        Policies++;
        await twins.CreateAsync($"{Api}/validatingadmissionpolicybindings", $$"""
            {"metadata": {"name": "b{{Policies}}"}, "spec": {"policyName": "{{policy.Name}}", "validationActions": ["Warn"],
             "paramRef": {"name": "{{parameters}}", "parameterNotFoundAction": "Deny"},
             "matchResources": {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "{{@namespace}}"} } } } }
            """);
    }

    /// <summary>Kubernetes takes a moment to act on a policy, and on a new kind of parameters. It does so in order.</summary>
    async Task UntilEnforcedAsync(PublicPolicies policies)
    {
        var spec = JsonNode.Parse("""
            {"paramKind": {"apiVersion": "kubescape.io/v1", "kind": "ControlConfiguration"}, "validations": [{"expression": "false"}],
             "matchConstraints": {"resourceRules": [
               {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"]}]}}
            """)!.AsObject();
        await twins.CreateNamespaceAsync("probe");
        await BindAsync(new("probe", spec, []), "probe", policies.Parameters["metadata"]!["name"].AsText());
        Policies--;
        var map = JsonNode.Parse("""{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "probe"}}""")!.AsObject();
        await LocalCluster.UntilAsync("the policies are enforced", async () => await DeniersAsync(twins.Kubernetes, map, "probe") is [_]);
    }

    async Task CompareAsync(JsonObject sample, string @namespace)
    {
        var document = sample.DeepClone().AsObject();
        document["metadata"]!.AsObject().Remove("namespace");
        var sent = DeniersAsync(twins.Gossip, document, @namespace);
        var theirs = await DeniersAsync(twins.Kubernetes, document, @namespace);
        // Gossip also judges the pod that Kubernetes' controller would create.
        if (theirs is not null && PodOf(document) is { } pod)
            theirs = await DeniersAsync(twins.Kubernetes, pod, @namespace) is { } ofPod ? [.. theirs.Union(ofPod)] : null;
        if (await sent is not { } ours || theirs is null)
        {
            rejected++;
            return;
        }
        Objects++;
        Denials += theirs.Length;
        var called = $"{document["kind"]} {document["metadata"]!["name"]} in {@namespace}";
        Differences.AddRange(theirs.Except(ours).Select(verdict => $"{called}: only Kubernetes: {verdict}"));
        Differences.AddRange(ours.Except(theirs).Select(verdict => $"{called}: only Gossip: {verdict}"));
    }

    static JsonObject? PodOf(JsonObject workload)
    {
        if (ServedKinds.Of(workload)!.PodOf(workload) is not { Prefix.Length: > 0 } part) return null;
        var pod = part.Template.DeepClone().AsObject();
        pod["apiVersion"] = "v1";
        pod["kind"] = "Pod";
        var metadata = pod["metadata"] ??= new JsonObject();
        metadata["name"] = $"{workload["metadata"]!["name"]}-xxxxx";
        metadata["ownerReferences"] = JsonNode.Parse("""[{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "a", "uid": "a"}]""");
        foreach (var claim in workload.Below("spec", "volumeClaimTemplates") as JsonArray ?? [])
            (pod["spec"]!["volumes"] ??= new JsonArray()).AsArray().Add(JsonNode.Parse($$"""
                {"name": "{{claim!["metadata"]!["name"]}}", "persistentVolumeClaim": {"claimName": "a"} }
                """));
        return pod;
    }

    /// <summary>Each policy that denies the object, and whether by an error. Null if the server itself rejects the object.</summary>
    static async Task<string[]?> DeniersAsync(HttpClient server, JsonObject document, string @namespace)
    {
        var path = $"{ServedKinds.Of(document)!.CollectionPath(@namespace)}?dryRun=All";
        var (code, body, warnings) = await ApiTwins.SendAsync(server, "POST", path, document);
        Assert.True(code < 500, $"{server.BaseAddress}{path}: {body["message"]}");
        if (code != 201) return null;
        var denials = warnings.Select(warning => Denial().Match(warning)).Where(match => match.Success);
        return [.. denials.Select(match => $"{match.Groups["policy"]} {(match.Groups["error"].Success ? "fails" : "denies")}").Distinct()];
    }

    [GeneratedRegex("ValidatingAdmissionPolicy '(?<policy>[^']+)' with binding '[^']+': (?<error>.?expression )?")]
    private static partial Regex Denial();
}
