using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;

namespace Gossip.EndToEnd.Comparison;

/// <param name="Subject">The field that was varied, or the request.</param>
/// <param name="Outcome">What Gossip does, in the words of the conformance page.</param>
sealed record Difference(string Kind, string Subject, string Outcome, string Detail);

/// <summary>Sends the same requests to Kubernetes and to Gossip, and collects where the responses differ.</summary>
sealed class ApiComparison(HttpClient kubernetes, HttpClient gossip)
{
    public const string Namespace = "compared";
    const string Json = "application/json", Merge = "application/merge-patch+json", Dry = "?dryRun=All";

    /// <summary>Each server chooses these itself, or takes them from its own user.</summary>
    static readonly string[] Chosen =
    [
        "metadata.uid", "metadata.resourceVersion", "metadata.creationTimestamp", "metadata.generation", "metadata.managedFields", "status",
        "metadata.deletionTimestamp", "spec.clusterIP", "spec.clusterIPs", "spec.ports.nodePort",
        "spec.username", "spec.uid", "spec.groups",
    ];

    sealed record Answer(int Code, JsonObject Body, bool SaysRejected)
    {
        public bool IsOk => Code < 300;
    }

    public List<Difference> Differences { get; } = [];

    public int Requests { get; private set; }

    /// <summary>Creates what the compared objects need.</summary>
    public async Task PrepareAsync(string path, string body)
    {
        foreach (var server in (HttpClient[])[kubernetes, gossip])
            Assert.Contains((await SendAsync(server, "POST", path, body, Json)).Code, (int[])[201, 409]);
    }

    public async Task CompareAsync(JsonObject valid)
    {
        var kind = ServedKinds.Of(valid)!;
        var (collection, name) = (kind.CollectionPath(Namespace), $"{valid["metadata"]!["name"]}");
        var (path, usual) = ($"{collection}/{name}", new HashSet<string>());
        var (plain, _) = await BothAsync("create", "", "POST", collection + Dry, valid.ToJsonString());
        Assert.True(plain.IsOk, $"Kubernetes rejects {path}: {plain.Body["message"]}");

        List<Variation> accepted = [];
        foreach (var variation in Variations.Of(valid))
            if (await BothAsync(variation.Subject, variation.Label, "POST", collection + Dry, variation.ApplyTo(valid)!.ToJsonString())
                is ({ IsOk: true }, { IsOk: true })) accepted.Add(variation);

        var (theirs, ours) = await BothAsync("create", "", "POST", collection, valid.ToJsonString());
        if (!ours.IsOk) return;
        ours.Body["metadata"]!.AsObject().Remove("resourceVersion"); // Its controllers may write in between.
        await BothAsync("create again", "", "POST", collection, valid.ToJsonString());
        // What is valid in a new object shows which fields an update cannot change.
        foreach (var change in accepted.Where(one => one.Field != "metadata.name").DistinctBy(one => (one.Field, one.Value is null)))
            while ((change.ApplyTo(theirs.Body), change.ApplyTo(ours.Body)) is ({ } forTheirs, { } forOurs)
                && await BothAsync($"update {change.Field}", change.Label, "PUT", path + Dry, forTheirs.ToJsonString(),
                    ourBody: forOurs.ToJsonString()) is ({ Code: 409 }, _))
                theirs = await SendAsync(kubernetes, "GET", path, null, Json); // The API server itself has written a status.
        foreach (var (subject, method, below, body, type) in OtherRequests(kind, name))
            await BothAsync(subject, "", method, path + below, body, type);

        async Task<(Answer Theirs, Answer Ours)> BothAsync(
            string subject, string label, string method, string target, string? body, string type = Json, string? ourBody = null)
        {
            Requests++;
            var asked = SendAsync(kubernetes, method, target, body, type);
            var (second, first) = (await SendAsync(gossip, method, target, ourBody ?? body, type), await asked);
            if (ourBody is not null && first.Code == 409) return (first, second);
            if (Verdict(first, second) is { } outcome)
                Differences.Add(new(kind.Kind, subject, outcome, $"{label}: {Summary(first)} / {Summary(second)}".ReplaceLineEndings(" ")));
            else if (first.IsOk && method != "DELETE" && !subject.EndsWith("metadata.name", StringComparison.Ordinal))
                foreach (var (field, detail) in Compare(first.Body, second.Body, "").Where(one => usual.Add(one.Field)))
                    Differences.Add(new(kind.Kind, field, "shows another value", $"{subject} {label}: {detail}"));
            return (first, second);
        }
    }

    static IEnumerable<(string Subject, string Method, string Below, string? Body, string Type)> OtherRequests(ServedKind kind, string name)
    {
        const string Operations = "application/json-patch+json", Strategic = "application/strategic-merge-patch+json";
        var head = $$"""{"apiVersion": "{{kind.ApiVersion}}", "kind": "{{kind.Kind}}", "metadata": {"name": "{{name}}" """;
        return
        [
            ("merge patch", "PATCH", "", """{"metadata": {"labels": {"one": "a", "two": "b"}}}""", Merge),
            ("strategic patch", "PATCH", "", """{"metadata": {"labels": {"one": null, "three": "c"}}}""", Strategic),
            ("JSON patch", "PATCH", "", """[{"op": "move", "from": "/metadata/labels/two", "path": "/metadata/labels/2"}]""", Operations),
            ("apply", "PATCH", "?fieldManager=test", head + """, "labels": {"five": "e"}}}""", "application/apply-patch+yaml"),
            ("failing JSON patch", "PATCH", "", """[{"op": "test", "path": "/metadata/name", "value": "other"}]""", Operations),
            ("invalid patch", "PATCH", "", """{"metadata": {"labels": {"a": "Not valid!"}}}""", Merge),
            ("renaming patch", "PATCH", "", """{"metadata": {"name": "other"}}""", Merge),
            ("stale patch", "PATCH", "", """{"metadata": {"resourceVersion": "999999", "labels": {"a": "b"}}}""", Merge),
            ("get", "GET", "", null, Json),
            ("get status", "GET", "/status", null, Json),
            ("patch status", "PATCH", "/status", """{"metadata": {"annotations": {"with": "status"}}}""", Merge),
            ("get scale", "GET", "/scale", null, Json),
            ("patch scale", "PATCH", "/scale", """{"spec": {"replicas": 2}}""", Merge),
            ("invalid scale", "PATCH", "/scale", """{"spec": {"replicas": -1}}""", Merge),
            ("delete another uid", "DELETE", Dry, """{"preconditions": {"uid": "other"}, "dryRun": ["All"]}""", Json),
            ("invalid propagation", "DELETE", "", """{"propagationPolicy": "Other", "dryRun": ["All"]}""", Json),
            ("invalid dry run", "DELETE", "?dryRun=Other", null, Json),
            ("dry delete", "DELETE", Dry, null, Json),
            ("delete", "DELETE", "?gracePeriodSeconds=0", null, Json),
            ("delete a missing one", "DELETE", "-missing", null, Json),
        ];
    }

    static string? Verdict(Answer theirs, Answer ours) => (theirs.IsOk, ours.IsOk) switch
    {
        (true, false) => "rejects",
        (false, true) => ours.SaysRejected ? null : "accepts silently",
        (true, true) when ours.SaysRejected => "warns wrongly",
        // Both mean a bad request, and Kubernetes' choice depends on whether its decoder or its validation notices.
        _ => theirs.Code == ours.Code || (theirs.Code, ours.Code) is (400, 422) or (422, 400) ? null : "gives another code",
    };

    static string Summary(Answer answer) => answer.IsOk ? $"{answer.Code}" : $"{answer.Code} {answer.Body["message"]}";

    static IEnumerable<(string Field, string Detail)> Compare(JsonNode? theirs, JsonNode? ours, string field)
    {
        if (Chosen.Contains(field) || IsZero(theirs) && IsZero(ours) || JsonNode.DeepEquals(theirs, ours)) return [];
        if (field.EndsWith("labels", StringComparison.Ordinal)) return [(field, $"{theirs?.ToJsonString()} / {ours?.ToJsonString()}")];
        if (theirs is JsonObject or null && ours is JsonObject or null)
            return ((JsonNode?[])[theirs, ours]).OfType<JsonObject>().SelectMany(one => one.Select(pair => pair.Key)).Distinct()
                .SelectMany(key => Compare(theirs?[key], ours?[key], field.Length == 0 ? key : $"{field}.{key}"));
        return theirs is JsonArray some && ours is JsonArray others && some.Count == others.Count
            ? some.Zip(others).SelectMany(pair => Compare(pair.First, pair.Second, field))
            : [(field, $"{theirs?.ToJsonString()} / {ours?.ToJsonString()}")];
    }

    /// <summary>Go leaves out most zero values, so they count as absent.</summary>
    static bool IsZero(JsonNode? node) => node?.ToJsonString() is null or "\"\"" or "0" or "false" or "[]" or "{}";

    static async Task<Answer> SendAsync(HttpClient server, string method, string path, string? body, string type)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, type);
        using var response = await server.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return new Answer(
            (int)response.StatusCode, text.StartsWith('{') ? JsonNode.Parse(text)!.AsObject() : [],
            response.Headers.NonValidated.TryGetValues("Warning", out var warnings)
            && warnings.Any(warning => warning.Contains("Kubernetes rejects", StringComparison.Ordinal)));
    }
}
