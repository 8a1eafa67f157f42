using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.EndToEnd.Comparison;

/// <summary>The same requests to a real kube-apiserver and to a node. The conformance page must list exactly what differs.</summary>
[SystemTest]
public sealed class ApiComparisonTests
{
    [Fact]
    public async Task The_conformance_page_lists_exactly_where_the_responses_differ()
    {
        Assert.SkipWhen(RealKubernetes.Obstacle is not null, RealKubernetes.Obstacle ?? "");
        var objects = ReadObjects();
        Assert.Empty(ServedKinds.All.Except(objects.Select(ServedKinds.Of)).Select(kind => kind!.Kind));
        await using var link = await Link.CreateAsync(1, Link.Internet);
        await using var kubernetes = new RealKubernetes(link.Machines[0], registry: null);
        await using var gossip = await MachineCluster.StartAsync(link, network: "none");
        using var ours = new HttpClient(RealKubernetes.HandlerFor(link.Machines[0])) { BaseAddress = new Uri("http://127.0.0.1:8080") };
        ours.DefaultRequestHeaders.UserAgent.ParseAdd("comparison"); // Without one, it is taken for an older CLI.
        using var theirs = await kubernetes.ConnectAsync();
        var comparison = new ApiComparison(theirs, ours);
        await comparison.PrepareAsync("api/v1/namespaces", $$"""{"metadata": {"name": "{{ApiComparison.Namespace}}"} }""");
        await comparison.PrepareAsync(
            $"api/v1/namespaces/{ApiComparison.Namespace}/serviceaccounts", """{"metadata": {"name": "default"}}""");
        await comparison.PrepareAsync("apis/node.k8s.io/v1/runtimeclasses", """{"metadata": {"name": "nvidia"}, "handler": "nvidia"}""");

        foreach (var valid in objects) await comparison.CompareAsync(valid);

        var (found, listed) = (comparison.Differences, ListedDifference.Read("| Kind | Field or request |"));
        TestContext.Current.TestOutputHelper?.WriteLine($"{comparison.Requests} requests, {found.Count} differences");
        string[] wrong = [.. ListedDifference.Missing(found, listed), .. ListedDifference.Outdated(found, listed)];
        Assert.True(wrong.Length == 0, $"Responses are given as Kubernetes / Gossip.\n{string.Join('\n', wrong)}");
    }

    internal static JsonObject[] ReadObjects(string file = "objects.yaml")
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
        var text = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Comparison", file))
            .Replace("$REQUEST", Convert.ToBase64String(Encoding.ASCII.GetBytes(request)), StringComparison.Ordinal);
        var set = ManifestReader.Read(file, Encoding.UTF8.GetBytes(text));
        Assert.Empty(set.Faults);
        return [.. set.Manifests.Select(manifest => JsonNode.Parse(manifest.Root.ToJsonString())!.AsObject())];
    }
}
