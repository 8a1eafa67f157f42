using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.OpenApi;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>Writes that get a warning where Kubernetes rejects them or acts on them, and what is shown as Kubernetes shows it.</summary>
[Collection(nameof(TwoNodes))]
public class ToleratedWriteTests(TwoNodes nodes)
{
    const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", Rejects = "Kubernetes rejects this";

    [Fact]
    public async Task A_custom_resource_gets_warnings_and_shows_only_the_fields_of_its_present_definition()
    {
        const string Timers = "/apis/tolerated.example.com/v1/timers", Old = """ "old": {"type": "string"}, """;
        const string Timer = """{"metadata": {"name": "a"}, "spec": {"old": "x", "every": "soon"}}""";
        const string Definition = $$"""
            {"metadata": {"name": "timers.tolerated.example.com"}, "spec": {"group": "tolerated.example.com", "scope": "Cluster",
             "names": {"kind": "Timer", "plural": "timers"}, "versions": [{"name": "v1", "served": true, "storage": true,
             "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": {"type": "object",
              "properties": { {{Old}} "every": {"type": "string", "format": "duration"} } } } } } }]} }
            """;
        await nodes.OkAsync("POST", Definitions, Definition);

        var created = await nodes.OkAsync("POST", Timers, Timer);
        Assert.Contains($"spec.every is accepted, but {Rejects}", created.Warnings, StringComparison.Ordinal);
        Assert.DoesNotContain("resourceVersion", (await nodes.OkAsync("PUT", $"{Timers}/a", $"{created.Body}")).Warnings);
        Assert.Contains("resourceVersion is missing", (await nodes.OkAsync("PUT", $"{Timers}/a", Timer)).Warnings);

        await nodes.OkAsync("PUT", $"{Definitions}/timers.tolerated.example.com", Definition.Replace(Old, "", StringComparison.Ordinal));
        Assert.Equal("""{"every":"soon"}""", (await nodes.OkAsync("GET", $"{Timers}/a")).Body["spec"]!.ToJsonString());
        await nodes.OkAsync("DELETE", $"{Definitions}/timers.tolerated.example.com");
    }

    [Fact]
    public async Task Creating_the_default_account_gets_a_warning()
    {
        var accounts = $"{(await nodes.NamespaceAsync()).Core}/serviceaccounts";

        Assert.Contains(Rejects, (await nodes.OkAsync("POST", accounts, """{"metadata": {"name": "default"}}""")).Warnings);
        Assert.Equal(HttpStatusCode.Conflict, (await nodes.SendAsync("POST", accounts, """{"metadata": {"name": "default"}}""")).Code);
        Assert.Equal("", (await nodes.OkAsync("POST", accounts, """{"metadata": {"name": "other"}}""")).Warnings);
    }

    [Fact]
    public async Task An_apply_warns_of_a_null_text_and_of_replicas_that_it_takes_from_their_owner()
    {
        var path = $"{(await nodes.NamespaceAsync()).Core}/replicationcontrollers/a";
        const string Controller = """
            {"metadata": {"name": "a", "labels": {"tier": null}}, "spec": {"replicas": 0,
             "template": {"spec": {"containers": [{"name": "c", "image": "i"}]}, "metadata": {"labels": {"app": "a"}}}}}
            """;
        await nodes.ApplyAsync($"{path}?fieldManager=a", Controller);

        var updated = await nodes.ApplyAsync($"{path}?fieldManager=a", Controller);
        var scaled = await nodes.ApplyAsync($"{path}/scale?fieldManager=b", """{"spec": {"replicas": 1}}""");

        Assert.Contains("labels.tier is null", updated.Warnings, StringComparison.Ordinal);
        Assert.Contains("taken from manager", scaled.Warnings, StringComparison.Ordinal);
    }

    /// <summary>As kube-apiserver 1.32 judges them.</summary>
    [Theory]
    [InlineData("uri", "https://a.b/c|/path|mailto:a@b|*|a:|/a b", "a b|example.com||http://a b/|/%zz")]
    [InlineData("email", "a@b|A <a@b.c>", "ab|a@||a b@c")]
    [InlineData("hostname", "a|a.example.com|a-b.io|münchen.de", "a_b.io|-a.io|a.b|1.2.3.4||a b|a..b|example.com.|my-host|a.b1")]
    [InlineData("mac", "00:11:22:33:44:55|00-11-22-33-44-55|0011.2233.4455|00:11:22:33:44:55:66:77", "00:11:22:33:44|001122334455|")]
    [InlineData("duration", "1h30m|0|3 days|1.5s|-1s|1w|1d|1µs|.5s|P1D", "5|soon||5 parsecs|1y")]
    public void Formats_are_checked(string format, string valid, string invalid)
    {
        Assert.DoesNotContain(valid.Split('|'), text => StringFormats.IsTolerated(format, text));
        Assert.DoesNotContain(invalid.Split('|'), text => !StringFormats.IsTolerated(format, text));
    }

    [Fact]
    public void A_claim_template_with_an_empty_status_is_pending()
    {
        var set = JsonNode.Parse("""{"spec": {"volumeClaimTemplates": [{"metadata": {"name": "data"}, "status": {}}]}}""")!.AsObject();

        var template = StatefulSetKind.Instance.AsShown(set).Below("spec", "volumeClaimTemplates")![0];

        Assert.Equal("Pending", template.Below("status", "phase").AsText());
    }

    [Fact]
    public void A_description_of_several_lines_is_whole() =>
        Assert.EndsWith("#restart-policy", Descriptions.Of("V1PodSpec.RestartPolicy"), StringComparison.Ordinal);
}
