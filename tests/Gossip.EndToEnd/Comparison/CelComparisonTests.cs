using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.EndToEnd.Machines;
using Gossip.Kubernetes.Manifests;

namespace Gossip.EndToEnd.Comparison;

/// <summary>The same definitions, policies and objects go to a real kube-apiserver and to a node. The responses must be the same.</summary>
[SystemTest]
[Costly("CelSpecTests")]
public sealed partial class CelComparisonTests
{
    readonly List<string> differences = [];
    HttpClient theirs = null!, ours = null!;

    [Fact]
    public async Task Rules_policies_and_match_conditions_give_the_same_codes_messages_and_warnings()
    {
        Assert.SkipWhen(RealKubernetes.Obstacle is not null, RealKubernetes.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1, Link.Internet);
        await using var kubernetes = new RealKubernetes(link.Machines[0], registry: null);
        await using var gossip = await MachineCluster.StartAsync(link, network: "none");
        using var node = new HttpClient(RealKubernetes.HandlerFor(link.Machines[0])) { BaseAddress = new Uri("http://127.0.0.1:8080") };
        node.DefaultRequestHeaders.UserAgent.ParseAdd("comparison");
        using var server = await kubernetes.ConnectAsync();
        (theirs, ours) = (server, node);

        foreach (var step in Read("cel-requests.yaml")["steps"]!.AsArray()) await RunAsync(step!);
        await CompareExpressionsAsync(Read("cel-expressions.yaml"));

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    async Task RunAsync(JsonNode step)
    {
        if (step["send"].AsText().Split(' ') is not [var method, var path]) throw new InvalidDataException($"{step}");
        var code = $"{step["code"]}";
        // Kubernetes takes a moment to act on a definition or a policy.
        if (step["until"].AsText() is { Length: > 0 } awaited)
            await LocalCluster.UntilAsync($"Kubernetes responds as in {step.ToJsonString()}", async () =>
                await SendAsync(theirs, method, $"{path}?dryRun=All", step["body"]) is var lines
                && lines[0] == code && lines.Any(line => line.Contains(awaited, StringComparison.Ordinal)));
        var response = await CompareAsync(method, path, step["body"]);
        Assert.True(response[0] == code, $"{step.ToJsonString()} is wrong about Kubernetes: {string.Join(" | ", response)}");
    }

    /// <summary>Each must compile on both or on neither. Those that do are then the rules of one definition.</summary>
    async Task CompareExpressionsAsync(JsonObject file)
    {
        const string Definitions = "apis/apiextensions.k8s.io/v1/customresourcedefinitions", Samples = "apis/example.com/v1/samples";
        var definition = file["definition"]!;
        var schema = definition.Below("spec", "versions")![0].Below("schema", "openAPIV3Schema", "properties", "spec")!;
        var valid = new JsonArray();
        foreach (var expression in file["expressions"].AsText().Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            schema["x-kubernetes-validations"] = new JsonArray(new JsonObject { ["rule"] = expression });
            if (await CompareAsync("POST", $"{Definitions}?dryRun=All", definition, expression) is ["201", ..])
                valid.Add(new JsonObject { ["rule"] = expression });
        }
        schema["x-kubernetes-validations"] = valid;
        Assert.Equal("201", (await CompareAsync("POST", Definitions, definition))[0]);
        await LocalCluster.UntilAsync("the kind is served", async () => await SendAsync(theirs, "GET", Samples, null) is ["200"]);
        Assert.Equal("422", (await CompareAsync("POST", Samples, file["object"], "the sample"))[0]);
    }

    /// <returns>The response of Kubernetes.</returns>
    async Task<string[]> CompareAsync(string method, string path, JsonNode? body, string? title = null)
    {
        var (expected, actual) = (await SendAsync(theirs, method, path, body), await SendAsync(ours, method, path, body));
        string[] lines =
        [
            .. expected.Except(actual).Select(line => $"  only Kubernetes: {line}"),
            .. actual.Except(expected).Select(line => $"  only Gossip:     {line}"),
        ];
        if (lines.Length > 0) differences.AddRange([title ?? $"{method} {path} {body?.ToJsonString()}", .. lines]);
        return expected;
    }

    /// <summary>The code, then a line for the message, each cause and each warning.</summary>
    static async Task<string[]> SendAsync(HttpClient client, string method, string path, JsonNode? body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        var type = method == "PATCH" ? "application/merge-patch+json" : "application/json";
        if (body is not null) request.Content = new StringContent(body.ToJsonString(), null, type);
        using var response = await client.SendAsync(request);
        // Until it serves a new kind, Kubernetes responds with a 404 in plain text.
        var hasStatus = !response.IsSuccessStatusCode && response.Content.Headers.ContentType?.MediaType == "application/json";
        var status = hasStatus ? JsonNode.Parse(await response.Content.ReadAsStringAsync()) : null;
        if (response.StatusCode == HttpStatusCode.InternalServerError) return ["500"]; // a failed connection, in Go's words
        var causes = status.Below("details", "causes") as JsonArray ?? [];
        var hasFixedMessage = status is not null && causes.Count < 2; // several causes come in no fixed order
        string[] lines =
        [
            $"{(int)response.StatusCode}",
            .. hasFixedMessage ? [$"{status!["reason"]}: {status["message"]}"] : Array.Empty<string>(),
            .. causes.Select(cause => $"cause: {cause!["reason"]} {cause["field"]} {cause["message"]}"),
            .. response.Headers.Warning.Select(warning => $"warning: {warning.Text}"),
        ];
        return Array.ConvertAll(lines, line => GoDetails().Replace(line, ""));
    }

    static JsonObject Read(string file)
    {
        var set = ManifestReader.Read(file, File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Comparison", file)));
        Assert.Empty(set.Faults);
        return JsonNode.Parse(set.Manifests.Single().Root.ToJsonString())!.AsObject();
    }

    /// <summary>Of a compile error: the rule as a Go value, the wording of a syntax error, and all after the first line.</summary>
    [GeneratedRegex(
        @"(?<=Invalid value: ).*?(?=compilation failed|cel expression must|messageExpression must)|(?<=Syntax error|Deny and Warn).*|\n.*"
        + @"|\[\]admissionregistration.*?}: ",
        RegexOptions.Singleline)]
    private static partial Regex GoDetails();
}
