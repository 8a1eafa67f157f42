using System.IO.Pipelines;
using System.Text.Json.Nodes;
using Gossip.Node.Streams;

namespace Gossip.Volumes.Peers;

/// <summary>Calls the volume service of any node, this one included, over the cluster's encrypted streams.</summary>
/// <param name="serve">This node's own service.</param>
sealed class VolumePeers(ClusterLink cluster, Func<Stream, Stream, CancellationToken, Task> serve)
{
    public const string Operation = "operation";

    /// <summary>A request with one response.</summary>
    /// <inheritdoc cref="OpenAsync" path="/exception"/>
    public async Task<JsonObject> CallAsync(string node, string operation, JsonObject request, CancellationToken cancel)
    {
        await using var channel = await OpenAsync(node, operation, request, cancel);
        return await channel.ReadAsync(cancel);
    }

    /// <summary>Sends the request. Disposing the channel cancels the work at the other end.</summary>
    /// <exception cref="IOException">The node cannot be reached.</exception>
    public async Task<VolumeChannel> OpenAsync(string node, string operation, JsonObject request, CancellationToken cancel)
    {
        var channel = node == cluster.Node ? OpenOwn() : await ConnectAsync(node, cancel);
        try
        {
            request[Operation] = operation;
            await channel.WriteAsync(request, cancel);
            return channel;
        }
        catch
        {
            await channel.DisposeAsync();
            throw;
        }
    }

    async Task<VolumeChannel> ConnectAsync(string node, CancellationToken cancel)
    {
        var member = (await cluster.LookAsync(cancel)).Nodes.FirstOrDefault(one => one.Member.Card.Name == node)?.Member;
        if (member is not { IsLive: true }) throw new VolumeException($"node {node} is not running: start it, and try again");
        if (member.IsWitness) throw new VolumeException($"node {node} is a witness, which has no volumes: choose another");
        var session = await cluster.Connect(member.Address, cancel);
        return new VolumeChannel(session.Output, session.Input, session.DisposeAsync);
    }

    VolumeChannel OpenOwn()
    {
        var (requests, responses, stop) = (new Pipe(), new Pipe(), new CancellationTokenSource());
        var serving = Task.Run(async () =>
        {
            await using var input = requests.Reader.AsStream();
            await using var output = responses.Writer.AsStream();
            await serve(input, output, stop.Token);
        });
        return new VolumeChannel(responses.Reader.AsStream(), requests.Writer.AsStream(), async () =>
        {
            await stop.CancelAsync();
            await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.Dispose();
        });
    }
}
