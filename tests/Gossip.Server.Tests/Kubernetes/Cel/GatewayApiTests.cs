using System.Net;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Cel;

/// <summary>Gateway API's definitions and examples, from GOSSIP_CEL.</summary>
[SystemTest]
public sealed class GatewayApiTests : ServedTest
{
    readonly List<ServedKind> kinds = [];

    [Fact]
    public async Task No_invalid_example_is_accepted_and_no_valid_one_is_rejected()
    {
        var root = Path.Combine(ThirdPartyData.Cel.FindOrSkip(), "gateway-api");
        foreach (var definition in Files("config/crd/standard").SelectMany(Read).Where(one => one.Kind == "CustomResourceDefinition"))
        {
            using var body = new StringContent(definition.Root.ToJsonString(), null, "application/json");
            using var response = await Served.Http.PostAsync(CustomResourceDefinitionKind.Instance.CollectionPath(""), body);
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
            Assert.Empty(response.Headers.Warning);
            kinds.AddRange(CustomResourceDefinitionKind.KindsOf(definition.Root));
        }

        Assert.Equal(32, Files("hack/invalid-examples").Length);
        foreach (var file in Files("hack/invalid-examples")) Assert.True(await ErrorsAsync(file) is not [], $"{file} was accepted");
        Assert.NotEmpty(Files("examples/standard"));
        foreach (var file in Files("examples/standard")) Assert.Empty(await ErrorsAsync(file));

        string[] Files(string directory) => Directory.GetFiles(Path.Combine(root, directory), "*.yaml", SearchOption.AllDirectories);
    }

    static IEnumerable<Manifest> Read(string file) => ManifestReader.Read(file, File.ReadAllBytes(file)).Manifests;

    async Task<List<string>> ErrorsAsync(string file)
    {
        var errors = new List<string>();
        foreach (var manifest in Read(file).Where(one => one.ApiVersion.StartsWith("gateway.", StringComparison.Ordinal)))
        {
            manifest.Metadata!.Remove("namespace");
            var kind = kinds.Single(one => one.Kind == manifest.Kind && one.ApiVersion == manifest.ApiVersion);
            var (code, body) = await PostAsync($"/{kind.CollectionPath("default")}?dryRun=All", manifest.Root.ToJsonString());
            Assert.True(code is HttpStatusCode.Created or HttpStatusCode.UnprocessableEntity, $"{file}: {body}");
            if (code != HttpStatusCode.Created) errors.Add($"{file}: {body["message"]}");
        }
        return errors;
    }
}
