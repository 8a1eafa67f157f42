using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Bench.Idle;
using Gossip.Cli.Demo;
using Gossip.Runtimes.Processes;

namespace Gossip.Bench.Rollouts;

/// <summary>
/// How long a hundred process pods on three real nodes take to their next template, a quarter at a time. Beside it, in turns, a Deployment
/// of a quarter's size starts from nothing: the rollout cannot be faster than as many such starts as it has waves.
/// </summary>
static class RolloutBench
{
    const int Pods = 100, Wave = 25, Nodes = 3;
    const string Deployments = "/apis/apps/v1/namespaces/default/deployments";

    static readonly TimeSpan Look = TimeSpan.FromMilliseconds(20), Patience = TimeSpan.FromMinutes(10);

    public static Command Create()
    {
        var turns = new Option<int>("--turns") { Description = "Rollouts that are measured", DefaultValueFactory = _ => 5 };
        var command = new Command("rollout", "How long a rollout of 100 process pods takes, beside the least that it could") { turns };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(turns)));
        return command;
    }

    static async Task<int> RunAsync(int turns)
    {
        var folder = Directory.CreateTempSubdirectory("gossip-rollout-");
        var ports = FreePorts.Take(Nodes);
        var nodes = ports.Select((port, i) => IdleNode.Start(
            $"node-{i}", folder.FullName, port, ports[0], "--process-isolation", "none", "--docker", "none")).ToArray();
        try
        {
            using var patience = new CancellationTokenSource(Patience);
            foreach (var node in nodes) await node.AgreesAsync(Nodes, patience.Token);
            using var http = new HttpClient { BaseAddress = new Uri(await nodes[0].Api) };
            await StartAsync(http, "many", Pods, patience.Token);
            List<double> starts = [], rollouts = [], ratios = [];
            for (var turn = -1; turn < turns; turn++) // the first one pays for compilation
            {
                var start = await StartAsync(http, $"wave{turn + 1}", Wave, patience.Token);
                await DeleteAsync(http, $"wave{turn + 1}", patience.Token);
                var rollout = await RollOutAsync(http, turn, patience.Token);
                if (turn < 0) continue;
                starts.Add(start);
                rollouts.Add(rollout);
                ratios.Add(rollout / (Pods / Wave * start));
            }
            Print(Median(starts), Median(rollouts), Median(ratios));
            return 0;
        }
        finally
        {
            foreach (var node in nodes) await node.DisposeAsync();
            await ProcessRuntime.EndAllAsync(folder.FullName);
            folder.Delete(recursive: true);
        }
    }

    /// <returns>Seconds until all pods of a new Deployment are available.</returns>
    static async Task<double> StartAsync(HttpClient http, string name, int replicas, CancellationToken cancel)
    {
        var clock = Stopwatch.GetTimestamp();
        await SendAsync(http, HttpMethod.Post, Deployments, "application/json", $$$"""
            {"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"{{{name}}}"},"spec":{"replicas":{{{replicas}}},
             "strategy":{"rollingUpdate":{"maxSurge":"25%","maxUnavailable":0}},"selector":{"matchLabels":{"app":"{{{name}}}"}},
             "template":{"metadata":{"labels":{"app":"{{{name}}}"}},"spec":{"runtimeClassName":"process","terminationGracePeriodSeconds":1,
              "containers":[{"name":"main","command":["sleep","100000"]}]}} }}
            """, cancel);
        await UntilWholeAsync(http, name, replicas, cancel);
        return Stopwatch.GetElapsedTime(clock).TotalSeconds;
    }

    /// <returns>Seconds until <c>kubectl rollout status</c> would say that it is done.</returns>
    static async Task<double> RollOutAsync(HttpClient http, int turn, CancellationToken cancel)
    {
        var clock = Stopwatch.GetTimestamp();
        await SendAsync(http, HttpMethod.Patch, $"{Deployments}/many", "application/merge-patch+json", $$$"""
            {"spec":{"template":{"metadata":{"annotations":{"turn":"{{{turn}}}"}} }} }
            """, cancel);
        await UntilWholeAsync(http, "many", Pods, cancel);
        return Stopwatch.GetElapsedTime(clock).TotalSeconds;
    }

    static async Task UntilWholeAsync(HttpClient http, string name, int replicas, CancellationToken cancel)
    {
        while (true)
        {
            var held = await http.GetFromJsonAsync<JsonNode>($"{Deployments}/{name}", cancel);
            if (held!["status"] is { } status && (long?)status["observedGeneration"] >= (long?)held["metadata"]!["generation"]
                && Array.TrueForAll(["replicas", "updatedReplicas", "availableReplicas"], of => (int?)status[of] == replicas))
                return;
            await Task.Delay(Look, cancel);
        }
    }

    /// <summary>Until nothing of it is left, so that its end is no part of what is measured next.</summary>
    static async Task DeleteAsync(HttpClient http, string name, CancellationToken cancel)
    {
        using (var answer = await http.DeleteAsync($"{Deployments}/{name}", cancel)) answer.EnsureSuccessStatusCode();
        while ((await http.GetFromJsonAsync<JsonNode>($"/api/v1/pods?labelSelector=app%3D{name}", cancel))!["items"]!.AsArray().Count > 0)
            await Task.Delay(Look, cancel);
    }

    static async Task SendAsync(HttpClient http, HttpMethod method, string path, string type, string body, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(method, path) { Content = new StringContent(body, Encoding.UTF8, type) };
        using var answer = await http.SendAsync(request, cancel);
        if (!answer.IsSuccessStatusCode) throw new InvalidOperationException(await answer.Content.ReadAsStringAsync(cancel));
    }

    static double Median(List<double> values) => values.Order().ElementAt(values.Count / 2);

    static void Print(double start, double rollout, double ratio) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"""
            a wave of {Wave} pods, from nothing   {start:F2} s
            a rollout of {Pods} pods            {rollout:F2} s
            beside {Pods / Wave} such waves             {ratio:F2} x
            """));
}
