using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Kinds;

/// <summary>Kinds that are kept for others to act on.</summary>
public class StoredKindTests
{
    const string Ingresses = "/apis/networking.k8s.io/v1/namespaces/default/ingresses";

    [Fact]
    public async Task Each_is_created_listed_as_a_table_and_deleted()
    {
        await using var served = await ServedCluster.StartAsync();
        foreach (var kind in ServedKinds.All.OfType<StoredKind>().Where(kind => kind.Rules.Count == 0))
        {
            var collection = "/" + kind.CollectionPath("default");
            var spec = kind == AdmissionPolicyKind.Policy ? ""","spec":{"validations":[{"expression":"true"}]}""" : "";
            var (code, made) = await served.PostAsync(collection, $$"""{"metadata":{"name":"x"}{{spec}} }""");
            Assert.True(code == HttpStatusCode.Created, $"{kind.Kind}: {made}");
            var (_, table) = await served.GetAsync(collection, "application/json;as=Table;v=v1;g=meta.k8s.io");
            Assert.Equal("x", (string)table["rows"]![0]!["cells"]![kind.Columns.ToList().FindIndex(column => column.Name == "Name")]!);
            Assert.Equal(HttpStatusCode.OK, (await served.SendAsync(HttpMethod.Delete, $"{collection}/x")).Code);
        }
    }

    [Fact]
    public async Task Who_acts_on_an_object_writes_its_status_and_nobody_else_does()
    {
        await using var served = await ServedCluster.StartAsync();
        var (_, made) = await served.PostAsync(
            Ingresses, """{"metadata":{"name":"x"},"spec":{"ingressClassName":"a"},"status":{"mine":1}}""");
        const string None = """{"loadBalancer":{}}""";
        Assert.Equal(None, made["status"]?.ToJsonString());
        const string status = """{"status":{"loadBalancer":{"ingress":[{"ip":"1.2.3.4"}]}},"spec":{"ingressClassName":"b"}}""";
        await served.SendAsync(HttpMethod.Patch, $"{Ingresses}/x/status", status, "application/merge-patch+json");
        await served.SendAsync(
            HttpMethod.Patch, $"{Ingresses}/x", """{"spec":{"ingressClassName":"c"},"status":null}""", "application/merge-patch+json");
        var (_, shown) = await served.GetAsync($"{Ingresses}/x/status");
        Assert.Equal(
            ("c", "1.2.3.4"), ((string)shown["spec"]!["ingressClassName"]!,
                (string)shown["status"]!["loadBalancer"]!["ingress"]![0]!["ip"]!));
        shown["status"] = new JsonObject();
        Assert.Equal(None, (await served.SendAsync(HttpMethod.Put, $"{Ingresses}/x/status", shown.ToJsonString())).Body[
            "status"]?.ToJsonString());
    }

    [SystemTest]
    [Fact]
    public async Task What_nobody_acts_on_yet_is_said_when_it_is_made()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var served = await ServedCluster.StartAsync();
        var made = await served.Kubectl!.RunAsync("create ingress shop --rule=shop.example/*=web:80");
        Assert.True(made.Code == 0, made.Error);
        Assert.Contains("Warning: no node serves Ingresses", made.Error, StringComparison.Ordinal);
        Assert.Matches(@"shop\s+<none>\s+shop.example\s+80\s+5m", await served.Kubectl.OkAsync("get ing"));
    }
}
