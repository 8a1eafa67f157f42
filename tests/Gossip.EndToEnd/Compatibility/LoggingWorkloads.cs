using System.Globalization;
using System.Text;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>Deployments whose containers append a line to one file when they start. That shows what really ran.</summary>
sealed class LoggingWorkloads(string log)
{
    /// <param name="Pod">Its namespace and name. The name differs from version to version.</param>
    public sealed record Start(string Pod, string Workload, int Version, string Node, int ProcessId);

    /// <param name="IsOnePerNode">By hard anti-affinity. With as many replicas as nodes, it needs a bid from each.</param>
    public sealed record Workload(string Namespace, string Name, int Replicas, bool IsOnePerNode = false, bool IsGang = false)
    {
        public string Key => $"{Namespace}/{Name}";
    }

    public Start[] Starts() => !File.Exists(log) ? [] :
    [
        // The last line is empty, or is being written.
        .. File.ReadAllText(log).Split('\n').SkipLast(1).Select(line => line.Split(' '))
            .Select(words => new Start(words[0], words[1], Number(words[2]), words[3], Number(words[4]))),
    ];

    public Start[] Running() => [.. Starts().Where(IsRunning)];

    public async Task CreateAsync(NodeProcess node, IReadOnlyList<Workload> workloads)
    {
        foreach (var name in workloads.Select(workload => workload.Namespace).Distinct())
            await SendAsync(node, HttpMethod.Post, "api/v1/namespaces", $$"""{"metadata": {"name": "{{name}}"} }""");
        foreach (var workload in workloads) await SendAsync(node, HttpMethod.Post, PathOf(workload), Manifest(workload, version: 0));
    }

    public Task UpdateAsync(NodeProcess node, IEnumerable<Workload> workloads, int version) => Task.WhenAll(workloads.Select(workload =>
        SendAsync(node, HttpMethod.Patch, $"{PathOf(workload)}/{workload.Name}", Manifest(workload, version))));

    /// <summary>Until each has exactly its replicas, and all of that version.</summary>
    public async Task UntilRunningAsync(IEnumerable<Workload> workloads, int version)
    {
        foreach (var workload in workloads)
            await LocalCluster.UntilAsync($"{workload.Key} runs only version {version}", () => Task.FromResult(
                Running().Where(start => start.Workload == workload.Key).Select(start => start.Version)
                    .SequenceEqual(Enumerable.Repeat(version, workload.Replicas))));
    }

    static string PathOf(Workload workload) => $"apis/apps/v1/namespaces/{workload.Namespace}/deployments";

    static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    /// <summary>By its variables, because another process may have got its id. An ended one has none.</summary>
    static bool IsRunning(Start start)
    {
        try
        {
            return File.ReadAllText($"/proc/{start.ProcessId}/environ").Split('\0').Contains($"POD={start.Pod}");
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    static async Task SendAsync(NodeProcess node, HttpMethod method, string path, string json)
    {
        var type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        using var request = new HttpRequestMessage(method, path) { Content = new StringContent(json, Encoding.UTF8, type) };
        using var response = await node.Api.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, $"{method} {path}: {await response.Content.ReadAsStringAsync()}");
    }

    string Manifest(Workload workload, int version)
    {
        var labels = $$"""{"app": "{{workload.Name}}"}""";
        var gang = workload.IsGang ? $"\"gossip.dev/gang\": \"{workload.Name}/{workload.Replicas}\"" : "";
        var steps = workload.IsOnePerNode ? """{"maxSurge": 0, "maxUnavailable": 1}""" : """{"maxSurge": "100%", "maxUnavailable": 0}""";
        var rule = !workload.IsOnePerNode ? "" : $$"""
            "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
              {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {{labels}} } }]} },
            """;

        // In a command, $$ stands for $.
        var script = $"echo $POD {workload.Key} {version} $NODE $$$$ >>'{log}'; exec sleep 3600";
        return $$"""
            {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "{{workload.Name}}"},
             "spec": {"replicas": {{workload.Replicas}}, "selector": {"matchLabels": {{labels}} },
              "strategy": {"rollingUpdate": {{steps}} },
              "template": {"metadata": {"labels": {{labels}}, "annotations": { {{gang}} } },
               "spec": { {{rule}} "runtimeClassName": "process", "containers": [{"name": "main", "command": ["sh", "-c", "{{script}}"],
                "env": [{"name": "NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"} } },
                 {"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"} } },
                 {"name": "POD", "value": "{{workload.Namespace}}/$(NAME)"}]}]} } } }
            """;
    }
}
