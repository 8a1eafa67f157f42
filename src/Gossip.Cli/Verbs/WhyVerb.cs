using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Services;

namespace Gossip.Cli.Verbs;

/// <summary>Why a pod, singleton, shard set or queue is where it is, or why it is nowhere.</summary>
static class WhyVerb
{
    /// <summary>That of a workload, or of a host app's pods.</summary>
    const string OtherKind = "other";

    static readonly string[] Resources = ["singletons", "shards", "queues", "instances"];

    /// <summary>Measuring takes a second. A node that is slow to respond must not hold up the explanation.</summary>
    static readonly TimeSpan MeasureTimeout = TimeSpan.FromSeconds(3);

    public static Command Create()
    {
        var subject = new Argument<string>("NAME")
        {
            Description = "A pod, a service or a host app's KIND/ID, or singleton/NAME, shards/NAME, queue/NAME, instances/NAME or "
                + "instance/NAME/KEY",
        };
        var ns = PodOptions.Namespace();
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        var command = new Command("why", """
            Explain where a pod, singleton, shard set or queue is, and why.

            Shows each node's bid, or its reason for rejecting it. A name that matches no
            pod is looked up among the singletons, shard sets and queues of host apps, and
            then among the services, of which it shows a replica that is not ready.
            For a pod it also shows what it requests and uses, and why it moved.

            Examples:
              gossip why hello-1234abcd-0
              gossip why redis -n shop --json
              gossip why queue/mail
            """) { subject, ns, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            var (resource, name) = Read(parsed.GetValue(subject)!);
            if (resource is OtherKind)
            {
                var found = await PodOptions.FindAsync(node, parsed, name, ns, cancel);
                return Print(await ExplainAsync(node, found, cancel), parsed.GetValue(json));
            }
            if (resource is not (null or "pods"))
                return Print(await node.GetAsync(PathOf(resource, name), cancel), parsed.GetValue(json));
            try
            {
                return Print(await ExplainPodAsync(node, parsed.GetValue(ns)!, name, cancel), parsed.GetValue(json));
            }
            catch (CliFailure noPod) when (resource is null && noPod.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
            {
                if (await FindAsync(node, name, cancel) is { } group) return Print(group, parsed.GetValue(json));
                var target = await PodOptions.FindAsync(node, parsed, name, ns, cancel);
                return Print(await ExplainAsync(node, target, cancel), parsed.GetValue(json));
            }
        });
        return command;
    }

    static async Task<WhyInfo> ExplainAsync(NodeClient node, PodTarget target, CancellationToken cancel)
    {
        string[] sleep = target.Service?.Sleep is { } status ? [$"{target.Service}: {status.Message}"] : [];
        if (target.Service is { IsAsleep: true } service)
            return new WhyInfo(Pod: "", $"{service}", "Asleep", Placed: false, Node: "", sleep[0], Answers: [], Remarks: [], sleep);
        var why = await ExplainPodAsync(node, target.Namespace, await target.WorstPodAsync(node, cancel), cancel);
        if (target.Service is { Sleep: not null } awake)
        {
            var callers = await new SleeperClient(node, awake.Namespace, awake.Kind, awake.Name).CallersAsync(cancel);
            sleep = [.. sleep, .. callers.Select(caller => $"  kept awake by {caller}")];
        }
        return why with { Remarks = [.. why.Remarks, .. sleep], Lines = [.. why.Lines, .. sleep] };
    }

    static async Task<WhyInfo> ExplainPodAsync(NodeClient node, string ns, string pod, CancellationToken cancel)
    {
        var why = await node.WhyAsync(ns, pod, cancel);
        if (why.Requested is null) return why;
        var used = why.Phase == "Running" ? await MeasureAsync(node, ns, pod, cancel) : null;
        var line = $"  requested: {why.Requested}";
        if (used is not null) line += $"; used now: {used}";
        if (why.Forecast is not null) line += $"; forecast: {why.Forecast}";
        return why with { Used = used, Lines = [.. why.Lines, line] };
    }

    static async Task<LoadInfo?> MeasureAsync(NodeClient node, string ns, string pod, CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(MeasureTimeout);
        try
        {
            var path = $"apis/metrics.k8s.io/v1beta1/namespaces/{Uri.EscapeDataString(ns)}/pods/{Uri.EscapeDataString(pod)}";
            var use = TopVerb.Read(await node.GetAsync(path, deadline.Token));
            return new LoadInfo(use.MilliCpu, use.Memory);
        }
        catch (Exception error) when (error is CliFailure or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            return null;
        }
    }

    static int Print(WhyInfo why, bool asJson)
    {
        if (asJson) Output.Json(why, ResponseJson.Default.WhyInfo);
        else foreach (var line in why.Lines) Output.Line(line);
        return 0;
    }

    static (string? Resource, string Name) Read(string subject) => subject.Split('/') switch
    {
        [var name] => (null, name),
        [var kind, [not '.', ..], _, ..] when IsKind("instances", kind) => ("instances", subject[(kind.Length + 1)..]),
        [var kind, [not '.', ..] name] when Resources.Append("pods").FirstOrDefault(resource => IsKind(resource, kind)) is { } resource =>
            (resource, name),
        [[not '.', ..], [_, ..], ..] => (OtherKind, subject),
        _ => throw new CliFailure($"'{subject}' is not a pod's name, singleton/NAME, shards/NAME, queue/NAME or instance/NAME/KEY", 2),
    };

    static bool IsKind(string resource, string kind) =>
        resource.Equals(kind, StringComparison.OrdinalIgnoreCase) || resource.Equals($"{kind}s", StringComparison.OrdinalIgnoreCase);

    /// <summary>An instance's key is any text, which a path cannot carry.</summary>
    static string PathOf(string resource, string name) => name.Split('/', 2) is [var set, var key]
        ? $"{PathOf(resource, set)}?key={Uri.EscapeDataString(key)}"
        : $"gossip/v1/dashboard/groups/{resource}/{Uri.EscapeDataString(name)}";

    static async Task<JsonNode?> FindAsync(NodeClient node, string name, CancellationToken cancel)
    {
        var responses = await Task.WhenAll(Resources.Select(resource =>
            node.TryAsync(HttpMethod.Get, PathOf(resource, name), null, [HttpStatusCode.NotFound, HttpStatusCode.Forbidden], cancel)));
        JsonNode[] found = [.. responses.Select(response => response.Body).OfType<JsonNode>()];
        return found.Length <= 1 ? found.FirstOrDefault() : throw new CliFailure(
            $"'{name}' is ambiguous: ask for {string.Join(" or ", found.Select(group => $"{group.Text("kind")}/{name}"))}", 2);
    }

    static int Print(JsonNode group, bool json)
    {
        if (json)
        {
            Output.Json(group.ToJsonString(ResponseJson.Default.Options));
            return 0;
        }
        Output.Line(group.Text("headline"));
        var hosts = group.Items("hosts").Select(host => (
            Name: host.Text("zone") is { Length: > 0 } zone ? $"{host.Text("node")} ({zone})" : host.Text("node"),
            Text: host.Text("has") is { Length: > 0 } has ? $"{has}; {host.Text("why")}" : host.Text("why"))).ToArray();
        var width = hosts.Select(host => host.Name.Length).DefaultIfEmpty().Max();
        foreach (var (name, text) in hosts) Output.Line($"  {name.PadRight(width)}  {text}");
        foreach (var remark in group.Texts("remarks")) Output.Line(remark);
        return 0;
    }
}
