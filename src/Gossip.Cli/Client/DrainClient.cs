using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Draining;
using Gossip.Node.Draining;

namespace Gossip.Cli.Client;

/// <summary>Has the cluster drain a node, and follows that.</summary>
sealed class DrainClient(NodeClient client, string node, DrainOptions options)
{
    /// <summary>A floating address that moves breaks a connection or two.</summary>
    const int MaxLostRequests = 3;

    /// <summary>A drain is kept in memory, so it begins again if its node restarts.</summary>
    const int MaxStarts = 3;

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200), StopTimeout = TimeSpan.FromSeconds(2);

    readonly string path = $"gossip/v1/dashboard/nodes/{Uri.EscapeDataString(node)}/drain";
    readonly Queue<DrainLine> unread = [];
    int logOffset, starts;

    /// <summary>A node of 0.6.0 runs no drains, so the same code then runs in this process.</summary>
    Drain? local;

    public DrainStatus Status { get; private set; } = null!;

    public bool HasUnreadLines => unread.Count > 0;

    /// <summary>A node may first wait 5 s for the drained one.</summary>
    static TimeSpan RequestTimeout => 2 * NodeClient.DefaultTimeout;

    /// <summary>Follows it to its end. A cancellation stops it.</summary>
    /// <param name="advance">Calls <see cref="PollAsync"/> once or more.</param>
    public async Task<DrainStatus> RunAsync(Action<DrainLine> show, Func<Task> advance, CancellationToken cancel)
    {
        try
        {
            await StartAsync(cancel);
            while (true)
            {
                while (unread.TryDequeue(out var line)) show(line);
                if (!Status.IsRunning) return Status;
                await advance();
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            await StopAsync();
            throw;
        }
    }

    public async Task PollAsync(CancellationToken cancel)
    {
        await Task.Delay(PollInterval, cancel);
        var status = local is null ? await FetchAsync(cancel) : LocalStatus();
        if (status?.Id == Status.Id) Accept(status);
        else if (status is null) await StartAsync(cancel);
        // The other may have other options, or do only a part, so its result says nothing about this one.
        else throw new CliFailure($"another drain of {node} has replaced this one: run this again to drain it with these options");
    }

    async Task StartAsync(CancellationToken cancel)
    {
        if (++starts > MaxStarts) throw new CliFailure($"the drain of {node} keeps losing its node: see 'gossip members', and try again");
        logOffset = 0;
        try
        {
            var body = JsonSerializer.SerializeToNode(options, DrainJson.Default.DrainOptions);
            Accept(await SendAsync(HttpMethod.Post, $"{path}?log=0", body, cancel) ?? throw new CliFailure("the node has begun no drain"));
        }
        catch (ActionFailure unknown) when (unknown.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            // Roles reject a path that a node does not know. Each step of the drain is authorized by itself.
            local = new Drain(client.Api, node, options);
            _ = local.RunAsync();
            Accept(LocalStatus());
        }
    }

    DrainStatus LocalStatus()
    {
        var status = local!.Status;
        return status with { Log = [.. status.Log.Skip(logOffset)] };
    }

    async Task<DrainStatus?> FetchAsync(CancellationToken cancel)
    {
        for (var lost = 1; ; lost++)
        {
            try
            {
                return await SendAsync(HttpMethod.Get, $"{path}?id={Status.Id}&log={logOffset}", null, cancel);
            }
            catch (ActionFailure failure) when (failure.Status is null or HttpStatusCode.ServiceUnavailable)
            {
                if (lost == MaxLostRequests)
                    throw new CliFailure(failure.Message, 1, $"The drain of {node} may go on: run this again to follow it.");
                await Task.Delay(5 * PollInterval, cancel);
            }
        }
    }

    async Task<DrainStatus?> SendAsync(HttpMethod method, string url, JsonNode? body, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(RequestTimeout);
        try
        {
            using var response = await client.Api.SendAsync(method, url, body, timeout.Token);
            return (await ApiClient.ReadAsync(response, DrainJson.Default.DrainResponse, timeout.Token)).Drain;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new CliFailure($"the node at {client.Server} did not respond in time, so {node} may not be cordoned: try again");
        }
    }

    void Accept(DrainStatus status)
    {
        Status = status;
        logOffset += status.Log.Count;
        foreach (var line in status.Log) unread.Enqueue(line);
    }

    async Task StopAsync()
    {
        local?.Stop("interrupted");
        using var timeout = new CancellationTokenSource(StopTimeout);
        try
        {
            if (local is null) await SendAsync(HttpMethod.Post, $"{path}/stop", new JsonObject(), timeout.Token);
        }
        catch (Exception failed) when (failed is ActionFailure or OperationCanceledException)
        {
            Display.Output.Note($"warning: the drain may go on. 'gossip uncordon {node}' stops it");
        }
    }
}
