using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Cli.Demo;
using static Gossip.Bench.Size.UsualCluster;

namespace Gossip.Bench.Size;

/// <summary>One measurement, or why it could not be taken.</summary>
sealed record SizeResult(string Row, string Text, bool HasFailed = false);

/// <summary>The measurements of one executable at one size. Each starts its own nodes.</summary>
/// <param name="size">In usual clusters.</param>
sealed class SizeRows(string executable, int size)
{
    const string Table = "application/json;as=Table;v=v1;g=meta.k8s.io";
    const int Added = 100, WarmUp = 300;
    const long HeapLimit = 512 << 20;

    static readonly TimeSpan Rest = TimeSpan.FromMinutes(2), Window = TimeSpan.FromMinutes(1), Timeout = TimeSpan.FromMinutes(5);

    /// <summary>Three nodes, of which the busiest counts.</summary>
    public async IAsyncEnumerable<SizeResult> PendingAsync()
    {
        await using var first = await SizeNode.StartAsync(executable);
        await using var second = await SizeNode.StartAsync(executable, first);
        await using var third = await SizeNode.StartAsync(executable, first);
        SizeNode[] nodes = [first, second, third];
        await UntilAsync(async () => await first.CountAsync("/api/v1/nodes") == nodes.Length);
        await first.SendAsync(HttpMethod.Post, Deployments, Deployment("waiting", Pods * size));
        await Task.Delay(Rest);
        var before = Array.ConvertAll(nodes, node => (node.Cpu, node.DataBytes));
        await Task.Delay(Window);
        var cpu = 100 * nodes.Select((node, i) => (node.Cpu - before[i].Cpu) / Window).Max();
        var written = nodes.Select((node, i) => Math.Abs(node.DataBytes - before[i].DataBytes)).Sum();
        yield return new("pending", $"{Pods * size} Pending: {cpu:0.0} % of a core, {written} B written");
    }

    /// <summary>Compared with a node that has a tenth as many. The two take turns, so that other load affects both.</summary>
    public async IAsyncEnumerable<SizeResult> DeploymentAsync()
    {
        await using var small = await SizeNode.StartAsync(executable);
        await using var large = await SizeNode.StartAsync(executable);
        var (few, many) = (size, 10 * size);
        foreach (var (node, count) in ((SizeNode, int)[])[(small, few), (large, many)])
        {
            // The JIT compiler optimizes hot code in the background, which would count against the node that has done less.
            await ForEachAsync(Pairs(0, Math.Max(count, WarmUp)), number => CreateAsync(node, number));
            await ForEachAsync(Pairs(count, Math.Max(0, WarmUp - count)), number => DeleteAsync(node, number));
        }
        foreach (var isWatched in (bool[])[false, true])
        {
            using var stop = new CancellationTokenSource();
            string[] watched = isWatched ? [Deployments, Services, PodList] : [];
            var watches = watched.SelectMany(path => (Task[])[small.WatchAsync(path, stop.Token), large.WatchAsync(path, stop.Token)])
                .ToArray();
            await AddAsync(small, large, many + WarmUp + (isWatched ? 3 : 1) * Added, Added / 2);
            await Task.Delay(TimeSpan.FromSeconds(20));
            var (cheap, dear) = await AddAsync(small, large, many + WarmUp + (isWatched ? 2 : 0) * Added, Added);
            await stop.CancelAsync();
            await Task.WhenAll(watches);
            yield return new(
                "deployment",
                $"{dear:0.0} ms beside {many}, {cheap:0.0} ms beside {few}: {dear / cheap:0.00} times{(isWatched ? ", watched" : "")}");
        }
    }

    public async IAsyncEnumerable<SizeResult> PageAsync()
    {
        await using var node = await SizeNode.StartAsync(executable, heapLimit: HeapLimit);
        var replicas = 1000 * size;
        await node.SendAsync(HttpMethod.Post, Deployments, Deployment("waiting", replicas));
        await Task.Delay(Window);
        foreach (var (what, query, accept) in ((string, string, string?)[])
            [("a page", "", null), ("as a Table", "", Table), ("with a selector", "&labelSelector=app%3Dother", null)])
        {
            SizeResult result;
            try
            {
                var (cpu, resident) = (node.Cpu, node.Resident);
                var page = await node.SendAsync(HttpMethod.Get, $"{PodList}?limit=500{query}", accept: accept);
                result = new("page", $"{replicas} Pending, {what}: {page.Length / 1000} kB for {(node.Cpu - cpu).TotalMilliseconds:0} ms, "
                    + $"resident {Mb(resident)} before and {Mb(node.Resident)} after");
            }
            catch (Exception failure) when (failure is HttpRequestException or IOException or InvalidOperationException
                or TaskCanceledException)
            {
                var reason = node.HasExited ? "the node died" : failure.Message;
                result = new("page", $"{replicas} Pending, {what}: {reason}", HasFailed: true);
            }
            yield return result;
            if (result.HasFailed) yield break;
        }
    }

    /// <summary>One node is filled, joined by another, and emptied.</summary>
    public async IAsyncEnumerable<SizeResult> FilledAsync(bool memory, bool join, bool deleted)
    {
        await using var node = await SizeNode.StartAsync(executable);
        await using var empty = await SizeNode.StartAsync(executable);
        var numbers = Enumerable.Range(0, Objects * size);
        await ForEachAsync(numbers, number => CreateAsync(node, number));
        foreach (var collection in Collections.Append(PodList))
        {
            await node.SendAsync(HttpMethod.Get, collection);
            await empty.SendAsync(HttpMethod.Get, collection);
        }
        await Task.Delay(memory ? Rest : Window / 2);
        if (memory)
            yield return new(
                "memory", $"{Objects * size} objects, {Pods * size} pods: {Mb(node.Resident)} resident, peak {Mb(node.PeakResident)}");
        if (join) yield return await JoinAsync(node);
        if (!deleted) yield break;
        await ForEachAsync(numbers, number => DeleteAsync(node, number));
        await Task.Delay(Rest);
        var ratio = (double)node.Resident / empty.Resident;
        yield return new("deleted", $"{Mb(node.Resident)} resident, an empty node {Mb(empty.Resident)}: {ratio:0.00} times");
    }

    /// <summary>
    /// Counts the packets that reach the joiner, with their headers, until it has stored about as much as its peer and its log has stopped
    /// growing.
    /// </summary>
    async Task<SizeResult> JoinAsync(SizeNode node)
    {
        var (stored, port) = (node.DataBytes, FreePorts.Take(1)[0]);
        await NftAsync($$"""
            add table ip bench
            delete table ip bench
            table ip bench {
                counter joiner { }
                chain input {
                    type filter hook input priority 0
                    th sport {{node.Port}} counter name joiner accept
                    th dport {{port}} counter name joiner
                }
            }
            """);
        await using var joiner = await SizeNode.StartAsync(executable, node, port: port);
        var last = 0L;
        await UntilAsync(() =>
        {
            var previous = last;
            last = joiner.DataBytes;
            return Task.FromResult(last > stored / 2 && last == previous);
        });
        var counter = JsonNode.Parse(await NftAsync("list counter ip bench joiner"))!["nftables"]![1]!["counter"]!;
        var received = (long)counter["bytes"]!;
        foreach (var collection in Collections)
            if (await joiner.CountAsync(collection) != await node.CountAsync(collection))
                return new("join", $"the joiner stopped before it had all of {collection}", HasFailed: true);
        var ratio = (double)received / stored;
        return new("join", $"{received / 1000} kB received for {stored / 1000} kB of data: {ratio:0.00} times");
    }

    /// <summary>Milliseconds of CPU that each node takes for a Deployment with its Service, which are deleted afterwards.</summary>
    static async Task<(double Small, double Large)> AddAsync(SizeNode small, SizeNode large, int first, int count)
    {
        var before = (Small: small.Cpu, Large: large.Cpu);
        foreach (var number in Pairs(first, count))
        {
            await CreateAsync(small, number);
            await CreateAsync(large, number);
        }
        await Task.Delay(TimeSpan.FromSeconds(1));
        var cost = ((small.Cpu - before.Small).TotalMilliseconds / count, (large.Cpu - before.Large).TotalMilliseconds / count);
        await ForEachAsync(Pairs(first, count), number => Task.WhenAll(DeleteAsync(small, number), DeleteAsync(large, number)));
        return cost;
    }

    /// <summary>The numbers of Deployments and their Services.</summary>
    static IEnumerable<int> Pairs(int first, int count) =>
        Enumerable.Range(first, count).SelectMany(pair => (int[])[Period * pair, Period * pair + 1]);

    static async Task UntilAsync(Func<Task<bool>> condition)
    {
        var began = Stopwatch.GetTimestamp();
        do
        {
            if (Stopwatch.GetElapsedTime(began) > Timeout) throw new TimeoutException("the nodes did not converge");
            await Task.Delay(TimeSpan.FromSeconds(4));
        }
        while (!await condition());
    }

    /// <summary>Runs in the benchmark's own network namespace, so the machine's rules are not touched.</summary>
    static async Task<string> NftAsync(string script)
    {
        using var nft = Process.Start(new ProcessStartInfo("nft", ["--json", script]) { RedirectStandardOutput = true })!;
        var output = await nft.StandardOutput.ReadToEndAsync();
        await nft.WaitForExitAsync();
        return nft.ExitCode == 0 ? output : throw new InvalidOperationException($"nft exited with {nft.ExitCode}");
    }

    static string Mb(long bytes) => $"{bytes / 1e6:0} MB";
}
