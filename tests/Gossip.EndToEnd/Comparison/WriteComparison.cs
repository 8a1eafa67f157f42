using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Comparison;

/// <summary>An object and where it is written.</summary>
sealed record ComparedObject(string Collection, JsonObject Manifest)
{
    public string Kind => $"{Manifest["kind"]}";

    public string Name => $"{Manifest["metadata"]!["name"]}";

    public bool IsCustom => Collection.Contains("example.com/", StringComparison.Ordinal);

    public string Path => $"{Collection}/{Name}";
}

/// <summary>
/// Takes objects through <see cref="WriteSteps"/> on Kubernetes and on Gossip. It compares which writes move the version and the
/// generation, how the objects read back, and what watchers see.
/// </summary>
sealed class WriteComparison(ComparedServer kubernetes, ComparedServer gossip)
{
    const string OtherEvents = "sends other events";

    /// <summary>Each server chooses these itself. Kubernetes runs no controllers here, so it has no status.</summary>
    static readonly string[] Chosen =
    [
        "metadata.uid", "metadata.resourceVersion", "metadata.creationTimestamp", "metadata.managedFields", "status", "spec.clusterIP",
        "spec.clusterIPs", "spec.ports.nodePort", "spec.healthCheckNodePort", "spec.username", "spec.uid", "spec.groups",
    ];

    sealed record Outcome(int Code, string Message, bool MovesVersion, bool MovesGeneration, bool Exists);

    readonly ConcurrentDictionary<(ComparedServer, string), (JsonObject State, bool Exists)> last = [];

    /// <summary>Kubernetes' versions of the writes that Gossip does not make.</summary>
    readonly HashSet<string> unmatched = [];

    public List<Difference> Differences { get; } = [];

    public int Writes { get; private set; }

    public async Task CompareAsync(ComparedObject[] objects)
    {
        foreach (var collection in objects.Select(one => one.Collection).Distinct())
            foreach (var server in (ComparedServer[])[kubernetes, gossip])
            {
                await server.WatchAsync($"watch {collection}", collection, "");
                await server.WatchAsync($"selected {collection}", collection, $"labelSelector={WriteSteps.SelectedLabel}");
            }
        foreach (var one in objects) await CreateAsync(one);
        foreach (var step in WriteSteps.All)
        {
            // The times of managed fields have whole seconds, so only a later second shows one that was written again.
            if (step.Name == "same apply") await Task.Delay(TimeSpan.FromSeconds(1.1));
            foreach (var one in objects) await CompareAsync(one, step);
        }
        foreach (var one in objects)
        {
            foreach (var server in (ComparedServer[])[kubernetes, gossip]) await UntilWatchedAsync(server, one);
            Note(one, "selected", OtherEvents, EventsOf(kubernetes, one, "selected"), EventsOf(gossip, one, "selected"));
            // The second part is of the object that "apply anew" creates.
            var (theirs, ours) = (EventsOf(kubernetes, one, "watch").Split(" A"), EventsOf(gossip, one, "watch").Split(" A"));
            Note(one, "watch", OtherEvents, theirs[0], ours[0]);
            Note(one, "delete at once", OtherEvents, theirs.ElementAtOrDefault(1), ours.ElementAtOrDefault(1));
        }
    }

    async Task CreateAsync(ComparedObject one)
    {
        var (code, theirs) = await kubernetes.SendAsync("POST", one.Collection, one.Manifest);
        Assert.True(code == 201, $"Kubernetes rejects {one.Path}: {theirs["message"]}");
        (code, var ours) = await gossip.SendAsync("POST", one.Collection, one.Manifest);
        Assert.True(code == 201, $"Gossip rejects {one.Path}: {ours["message"]}");
        last[(kubernetes, one.Path)] = (theirs, true);
        last[(gossip, one.Path)] = ((await gossip.SendAsync("GET", one.Path)).Body, true);
        var elsewhere = last[(gossip, one.Path)].State["metadata"]!["resourceVersion"];
        Note(one, "create", "has another version on each node", $"{ours["metadata"]!["resourceVersion"]}", $"{elsewhere}");
        theirs = theirs.DeepClone().AsObject();
        if (ours["metadata"]!["generation"] is not null) theirs["metadata"]!["generation"] ??= 1; // Gossip has one for more kinds.
        var ourText = ours.ToJsonString().Replace($"{ours["metadata"]!["uid"]}", $"{theirs["metadata"]!["uid"]}", StringComparison.Ordinal);
        foreach (var (field, detail) in Compare(theirs, JsonNode.Parse(ourText), "").DistinctBy(found => found.Field))
            Differences.Add(new(one.Kind, field, "shows another value", $"{one.Name}: {detail}"));
    }

    async Task CompareAsync(ComparedObject one, WriteStep step)
    {
        await UntilWatchedAsync(gossip, one);
        var asked = WriteAsync(kubernetes, one, step);
        var ours = await WriteAsync(gossip, one, step);
        if (await asked is not { } theirs || ours is null) return;
        Writes++;
        if (theirs.MovesVersion && !ours.MovesVersion)
            unmatched.Add($"{last[(kubernetes, one.Path)].State["metadata"]!["resourceVersion"]}");
        if (theirs.Code != ours.Code)
        {
            Note(one, step.Name, "gives another code", $"{theirs.Code} {theirs.Message}", $"{ours.Code} {ours.Message}");
            return;
        }
        Note(one, step.Name, ours.Exists ? "keeps the object" : "removes the object", theirs.Exists, ours.Exists);
        if (!theirs.Exists || !ours.Exists) return;
        Note(one, step.Name, ours.MovesVersion ? "moves the version" : "keeps the version", theirs.MovesVersion, ours.MovesVersion);
        if (last[(kubernetes, one.Path)].State["metadata"]!["generation"] is null) return;
        var outcome = ours.MovesGeneration ? "moves the generation" : "keeps the generation";
        Note(one, step.Name, outcome, theirs.MovesGeneration, ours.MovesGeneration);
    }

    /// <summary>Each write goes to another node than the one before.</summary>
    async Task<Outcome?> WriteAsync(ComparedServer server, ComparedObject one, WriteStep step)
    {
        if (step.Body(new WriteInput(one.Manifest, last[(server, one.Path)].State)) is null) return null;
        var (code, read) = await server.SendAsync("GET", one.Path);
        var before = code == 200 ? read : last[(server, one.Path)].State;
        var body = step.Body(new WriteInput(one.Manifest, before));
        var (written, response) = await server.SendAsync(step.Method, one.Path + step.Below, body, step.Type, isSameServer: true);
        (code, var after) = await server.SendAsync("GET", one.Path, isSameServer: true);
        last[(server, one.Path)] = code == 200 ? (after, true) : (before, false);
        bool Moves(string field) => !JsonNode.DeepEquals(before["metadata"]![field], after["metadata"]?[field]);

        // A controller may report progress between the two reads, which moves the version whatever the write did.
        var hasOnlyProgressed = code == 200 && step.Below != "/status" && !JsonNode.DeepEquals(before["status"], after["status"])
            && JsonNode.DeepEquals(Stored(before, one), Stored(after, one));
        var movesVersion = Moves("resourceVersion") && !hasOnlyProgressed;
        return new Outcome(written, $"{response["message"]}", movesVersion, Moves("generation"), code == 200);
    }

    /// <summary>Gossip may make one event of two quick changes, so the next write waits until the watchers have this one.</summary>
    async Task UntilWatchedAsync(ComparedServer server, ComparedObject one)
    {
        var (state, exists) = last[(server, one.Path)];
        bool IsSelected() => exists && state["metadata"]!["labels"]?[WriteSteps.SelectedLabel] is not null;
        bool HasSeen(string watch, bool isListed) => server.EventsOf($"{watch} {one.Collection}", one.Name).LastOrDefault() switch
        {
            (null or "DELETED", _) => !isListed,
            var (_, seen) => isListed && JsonNode.DeepEquals(Stored(seen, one), Stored(state, one)),
        };
        var waited = Stopwatch.StartNew();
        while (!HasSeen("watch", exists) || !HasSeen("selected", IsSelected()))
        {
            Assert.True(waited.Elapsed < TimeSpan.FromSeconds(30), $"No watch has shown {one.Path} as it is: {state.ToJsonString()}");
            await Task.Delay(10);
            // The server itself may have changed or removed it since.
            (var code, state) = await server.SendAsync("GET", one.Path);
            exists = code == 200;
        }
    }

    /// <summary>Without what a node computes.</summary>
    static JsonObject Stored(JsonObject shown, ComparedObject one)
    {
        var content = shown.DeepClone().AsObject();
        if (!one.IsCustom) content.Remove("status");
        content["metadata"]!.AsObject().Remove("resourceVersion");
        return content;
    }

    /// <summary>Without those in which only a status has changed, and those of writes that are known to differ.</summary>
    string EventsOf(ComparedServer server, ComparedObject one, string watch)
    {
        List<string> lines = [];
        JsonObject? previous = null;
        foreach (var (type, seen) in server.EventsOf($"{watch} {one.Collection}", one.Name))
        {
            var changesOnlyStatus = type == "MODIFIED" && !JsonNode.DeepEquals(seen["status"], previous!["status"])
                && JsonNode.DeepEquals(Stored(seen, one), Stored(previous, one));
            previous = seen;
            var metadata = seen["metadata"]!;
            if (changesOnlyStatus || server == kubernetes && unmatched.Contains($"{metadata["resourceVersion"]}")) continue;
            var finalizes = metadata["finalizers"]?.ToJsonString().Contains(WriteSteps.Finalizer, StringComparison.Ordinal) == true;
            lines.Add($"{type[0]}{(metadata["labels"]?[WriteSteps.SelectedLabel] is null ? "" : "+label")}{(finalizes ? "+finalizer" : "")}"
                + (metadata["deletionTimestamp"] is null ? "" : "+deleting"));
        }
        return string.Join(' ', lines);
    }

    void Note<T>(ComparedObject one, string subject, string outcome, T theirs, T ours)
    {
        if (!Equals(theirs, ours)) Differences.Add(new(one.Kind, subject, outcome, $"{one.Name}: {theirs} / {ours}"));
    }

    static IEnumerable<(string Field, string Detail)> Compare(JsonNode? theirs, JsonNode? ours, string field)
    {
        if (Chosen.Contains(field) || JsonNode.DeepEquals(theirs, ours)) return [];
        if (theirs is JsonObject mine && ours is JsonObject others)
            return mine.Concat(others).Select(pair => pair.Key).Distinct()
                .SelectMany(key => Compare(mine[key], others[key], field.Length == 0 ? key : $"{field}.{key}"));
        return theirs is JsonArray some && ours is JsonArray more && some.Count == more.Count
            ? some.Zip(more).SelectMany(pair => Compare(pair.First, pair.Second, field))
            : [(field, $"{theirs?.ToJsonString()} / {ours?.ToJsonString()}")];
    }
}
