using System.Text.Json.Nodes;

namespace Gossip.Formats.Score;

/// <summary>Converts the containers of a workload.</summary>
sealed class PodContainers(Scope scope, PodMounts mounts, ConvertContext context, string workload)
{
    /// <summary>For a container that others wait for: an hour, at a probe every two seconds.</summary>
    const int StartupPeriod = 2, StartupAttempts = 1_800;

    /// <summary>A pod's <c>spec</c>.</summary>
    public JsonObject Convert(Field containers)
    {
        Field[] all = [.. containers.Sorted];
        foreach (var later in all.SelectMany(each => each["before"].Children).Where(later => !containers[later.Name].Exists))
            later.Error($"names no container: use one of {Field.List(all.Select(each => each.Name))}");
        var order = Graph.Sort(all, later => all.Where(each => each["before"][later.Name].Exists), out var cycle);
        if (cycle.Length > 0)
            cycle[0]["before"].Error($"containers wait for each other in a cycle ({string.Join(" -> ", cycle.Select(each => each.Name))})");
        var spec = new JsonObject();
        foreach (var container in order)
        {
            var list = spec[container["before"].Children.Any() ? "initContainers" : "containers"] ??= new JsonArray();
            list.AsArray().Add((JsonNode)One(container));
        }
        if (mounts.Volumes() is { Count: > 0 } volumes) spec["volumes"] = volumes;
        return spec;
    }

    JsonObject One(Field container)
    {
        var result = new JsonObject { ["name"] = container.Name, ["image"] = Image(container) };
        foreach (var words in new[] { container["command"], container["args"] }.Where(words => words.Children.Any()))
            result[words.Name] = new JsonArray([.. words.Children.Select(word => (JsonNode)SecretText.Escape(Literal(word)))]);
        if (container["variables"].Children.Any())
            result["env"] = new JsonArray([.. container["variables"].Sorted.Select(variable =>
                new JsonObject { ["name"] = variable.Name, ["value"] = SecretText.Escape(scope.ExpandText(variable, variable.Text)) })]);
        foreach (var group in container["resources"].Sorted)
            foreach (var amount in group.Sorted.Where(amount => amount.Exists))
                ((result["resources"] ??= new JsonObject())[group.Name] ??= new JsonObject())[amount.Name] =
                    amount.Text.EndsWith('K') ? $"{amount.Text[..^1]}k" : amount.Text;
        if (mounts.Add(container) is { Count: > 0 } mounted) result["volumeMounts"] = mounted;
        AddLifecycle(container, result);
        SecretText.Bind(result);
        return result;
    }

    string Image(Field container)
    {
        var image = container["image"];
        if (image.Text != ".") return image.Text;
        if (context.Builds is null) image.Error("is built only by 'gossip apply': use that, or build and push it, and name it here");
        return context.Builds?.Add(new ImageBuild(
            workload, ImageBuilds.NameFor(context.Namespace, workload, container.Name),
            context.Files.FullPath(image.Document.File.Directory), [])) ?? image.Text;
    }

    static void AddLifecycle(Field container, JsonObject result)
    {
        var awaited = container["before"].Children.Select(later => later["ready"].Text).ToHashSet();
        foreach (var probe in new[] { container["livenessProbe"], container["readinessProbe"] }.Where(probe => probe.Exists))
        {
            if (awaited.Contains("complete")) probe.Warn("has no effect on a container that runs to completion before others");
            else result[probe.Name] = Probe(probe);
        }
        if (awaited.Count == 0 || awaited.Contains("complete")) return;
        result["restartPolicy"] = "Always";
        if (!awaited.Contains("healthy")) return;
        if ((result["readinessProbe"] ?? result["livenessProbe"])?.DeepClone() is { } startup)
            (result["startupProbe"], startup["periodSeconds"], startup["failureThreshold"]) = (startup, StartupPeriod, StartupAttempts);
        else container["before"].Error("waits until this container is healthy, but it has no probe: add a readinessProbe");
    }

    static JsonObject Probe(Field probe)
    {
        var (exec, http) = (probe["exec"], probe["httpGet"]);
        if (exec.Exists)
        {
            if (http.Exists) http.Warn("has no effect, because exec is preferred: remove one of the two");
            var command = new JsonArray([.. exec["command"].Children.Select(word => (JsonNode)Literal(word))]);
            return new JsonObject { ["exec"] = new JsonObject { ["command"] = command } };
        }
        if (!http.Exists) probe.Error("must have httpGet or exec");
        var request = new JsonObject { ["path"] = http["path"].Text, ["port"] = http["port"].Value?.DeepClone() };
        if (http["scheme"].Exists) request["scheme"] = http["scheme"].Text;
        var headers = http["httpHeaders"].Children.Select(header => (Name: header["name"].Text, Value: header["value"].Text)).ToList();
        // The node makes the request, so connecting to a host such as 127.0.0.1 would probe the machine.
        if (http["host"].Exists) headers.Insert(0, ("Host", http["host"].Text));
        if (headers.Count > 0)
            request["httpHeaders"] =
                new JsonArray([.. headers.Select(header => new JsonObject { ["name"] = header.Name, ["value"] = header.Value })]);
        return new JsonObject { ["httpGet"] = request };
    }

    /// <summary>Score expands no placeholder in a command, and its reference implementations read <c>$$</c> as one dollar sign.</summary>
    static string Literal(Field word)
    {
        foreach (var (_, placeholder) in Placeholders.In(word).Where(each => each.Placeholder.Steps is ["resources" or "metadata", _, ..]))
            word.Warn($"{placeholder} is not expanded in a command: put it in a variable");
        return word.Text.Replace("$$", "$", StringComparison.Ordinal);
    }
}
