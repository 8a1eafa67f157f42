using System.Net;
using System.Text.Json.Nodes;
using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Machines;

/// <summary>examples/score as it is, with the built-in components, on a machine with Docker.</summary>
[SystemTest]
public sealed class ScoreExampleTests
{
    static readonly string Example = Examples.Path("../score/score.yaml");

    [Fact]
    public async Task A_note_is_written_and_read_through_the_route_and_outlives_the_application()
    {
        var obstacle = Link.Obstacle ?? DockerEngine.Obstacle ?? DatabaseImages.Obstacle;
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        var machine = link.Machines[0];
        await using var engine = new DockerEngine(machine.Enter);
        await engine.StartAsync();
        await using var cluster =
            await MachineCluster.StartAsync(link, _ => ["--docker", engine.Endpoint.ToString(), "--ingress", "0.0.0.0:80"]);
        await DatabaseImages.ImportAsync(engine, cluster.Folder);

        await ApplyAsync(machine);
        await WriteAsync(machine, "today", "Buy 'milk'");
        await WriteAsync(machine, "later", "Sell cheese");
        Assert.Equal("Buy 'milk'", await ReadAsync(machine, "today"));
        Assert.Equal("Buy 'milk'", await ReadAsync(machine, "today", source: "redis"));
        // The app exits if its database is not there when it starts.
        var pod = Assert.Single(await PodsAsync(cluster, "app.kubernetes.io/name%3Dnotes"))!;
        Assert.Equal(0, (int)pod["status"]!["containerStatuses"]![0]!["restartCount"]!);

        Assert.All(JsonNode.Parse(await GossipAsync(machine, "apply", "-f", Example, "--json"))!.AsArray(),
            line => Assert.EndsWith("unchanged", (string?)line));
        var postgres = JsonNode.Parse(await GossipAsync(machine, "components", "postgres", "--json"))![0]!;
        Assert.Equal("notes", (string?)Assert.Single(postgres["users"]!.AsArray())!["workload"]);
        await AssertOnlySecretsHavePasswordsAsync(cluster);

        await GossipAsync(machine, "delete", "-f", Example);
        await LocalCluster.UntilAsync("the pods are gone", async () => (await PodsAsync(cluster)).Count == 0);
        await ApplyAsync(machine);
        // It was never read, so only PostgreSQL can have it.
        Assert.Equal("Sell cheese", await ReadAsync(machine, "later"));

        await GossipAsync(machine, "delete", "-f", Example, "--volumes");
        await LocalCluster.UntilAsync("the data is gone", async () =>
            (await ListAsync(cluster, "persistentvolumeclaims")).Count + (await ListAsync(cluster, "secrets")).Count == 0);
    }

    static async Task AssertOnlySecretsHavePasswordsAsync(MachineCluster cluster)
    {
        var visible = (await ListAsync(cluster, "configmaps")).ToJsonString() + (await PodsAsync(cluster)).ToJsonString();
        var secrets = await ListAsync(cluster, "secrets");
        Assert.Equal(2, secrets.Count);
        Assert.All(secrets, secret => Assert.DoesNotContain(
            System.Text.Encoding.ASCII.GetString(Convert.FromBase64String((string)secret!["data"]!["password"]!)), visible));
    }

    static async Task ApplyAsync(NetworkNamespace machine)
    {
        await GossipAsync(machine, "apply", "-f", Example, "--wait", "--timeout", "110s");
        await LocalCluster.UntilAsync("the route answers", async () =>
        {
            using var response = await SendAsync(machine, HttpMethod.Get, "");
            return response.IsSuccessStatusCode;
        });
    }

    static Task WriteAsync(NetworkNamespace machine, string name, string text) => LocalCluster.UntilAsync($"{name} is written", async () =>
    {
        using var response = await SendAsync(machine, HttpMethod.Put, name, new StringContent(text));
        return response.StatusCode == HttpStatusCode.OK;
    });

    static async Task<string> ReadAsync(NetworkNamespace machine, string name, string? source = null)
    {
        var text = "";
        await LocalCluster.UntilAsync($"{name} is read", async () =>
        {
            using var response = await SendAsync(machine, HttpMethod.Get, name);
            text = await response.Content.ReadAsStringAsync();
            return response.IsSuccessStatusCode && (source is null || response.Headers.GetValues("X-Source").Contains(source));
        });
        return text;
    }

    static async Task<HttpResponseMessage> SendAsync(NetworkNamespace machine, HttpMethod method, string name, HttpContent? body = null)
    {
        using var request =
            new HttpRequestMessage(method, $"http://127.0.0.1/{name}") { Content = body, Headers = { Host = "notes.localhost" } };
        return await machine.Browser.SendAsync(request);
    }

    static Task<JsonArray> PodsAsync(MachineCluster cluster, string selector = "") => ListAsync(cluster, $"pods?labelSelector={selector}");

    static async Task<JsonArray> ListAsync(MachineCluster cluster, string resource) =>
        (await cluster.GetAsync(0, $"api/v1/namespaces/default/{resource}"))["items"]!.AsArray();

    static async Task<string> GossipAsync(NetworkNamespace machine, params string[] words)
    {
        var outcome = await GossipProgram.RunAsync(machine.Around(GossipProgram.With([.. words, "--server", "http://127.0.0.1:8080"])));
        Assert.True(outcome.ExitCode == 0, outcome.Output + outcome.Error);
        return outcome.Output;
    }
}
