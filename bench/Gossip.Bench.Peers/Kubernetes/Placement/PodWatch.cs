using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Gossip.Bench.Peers.Kubernetes.Placement;

/// <summary>Follows a watch. It shares the cores with the cluster, so it parses only the events that add a pod.</summary>
static class PodWatch
{
    sealed record Event(Pod Object);

    /// <summary>The pods of a namespace as they get a node. Either API shows that only once it is on disk.</summary>
    public static IAsyncEnumerable<Pod> PlacedAsync(Cluster cluster, string pods, CancellationToken cancel) =>
        AddedAsync(cluster, $"{pods}?fieldSelector=spec.nodeName!=", cancel);

    /// <summary>Each name once. A server may end a watch that falls behind, which then starts again.</summary>
    public static async IAsyncEnumerable<Pod> AddedAsync(Cluster cluster, string query, [EnumeratorCancellation] CancellationToken cancel)
    {
        HashSet<(string Namespace, string Name)> seen = [];
        for (var version = "0"; ;)
        {
            await using var body = await cluster.OpenAsync($"{query}&watch=true&resourceVersion={version}", cancel);
            var pipe = PipeReader.Create(body, new StreamPipeReaderOptions(bufferSize: 64 * 1024));
            for (var isOpen = true; isOpen;)
            {
                var read = await pipe.ReadAsync(cancel);
                var rest = read.Buffer;
                while (rest.PositionOf((byte)'\n') is { } end)
                {
                    var line = rest.Slice(0, end);
                    rest = rest.Slice(line.Length + 1);
                    if (StartsWith(line, "{\"type\":\"ERROR\""u8)) version = "0";
                    if (!StartsWith(line, "{\"type\":\"ADDED\""u8)) continue;
                    var pod = Parse(line);
                    version = pod.Metadata.ResourceVersion;
                    if (seen.Add((pod.Metadata.Namespace, pod.Metadata.Name))) yield return pod;
                }
                pipe.AdvanceTo(rest.Start, rest.End);
                isOpen = !read.IsCompleted;
            }
        }
    }

    static bool StartsWith(ReadOnlySequence<byte> line, ReadOnlySpan<byte> start) => new SequenceReader<byte>(line).IsNext(start);

    static Pod Parse(ReadOnlySequence<byte> line) =>
        JsonSerializer.Deserialize<Event>(line.IsSingleSegment ? line.FirstSpan : line.ToArray(), Pod.Json)!.Object;
}
