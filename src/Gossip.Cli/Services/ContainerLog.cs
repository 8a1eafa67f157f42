using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Cli.Client;

namespace Gossip.Cli.Services;

/// <summary>Which lines of a log to print.</summary>
sealed record LogRequest(string? Container, bool Follow, string? Tail, string? SinceSeconds, bool Previous);

/// <param name="Bytes">The timestamp, a space and the text, without the line feed.</param>
/// <param name="TextStart">The index after that space.</param>
sealed record TimedLine(ContainerLog Source, DateTimeOffset Time, byte[] Bytes, int TextStart);

/// <summary>The log of one container. Reading it again continues after the last line that was read.</summary>
sealed class ContainerLog(NodeClient node, string @namespace, string pod, string container, string label)
{
    /// <summary>A longer line is split, so that output without line feeds needs no more memory.</summary>
    const int MaxLine = 1 << 20;

    DateTimeOffset? last;
    int linesAtLast;

    public string Label => label;

    /// <exception cref="CliFailure">The node rejected the request.</exception>
    /// <exception cref="IOException">The response was cut.</exception>
    public async IAsyncEnumerable<TimedLine> ReadAsync(LogRequest request, [EnumeratorCancellation] CancellationToken cancel)
    {
        var (resumeAt, repeated) = (last, linesAtLast);
        await using var stream = await node.StreamAsync(PathOf(request), cancel);
        var reader = PipeReader.Create(stream);
        for (var isComplete = false; !isComplete;)
        {
            var read = await reader.ReadAsync(cancel);
            var rest = read.Buffer;
            isComplete = read.IsCompleted;
            while (TakeLine(ref rest, isComplete) is { } bytes)
            {
                var line = Parse(bytes);
                if (line.Time < resumeAt || line.Time == resumeAt && repeated-- > 0) continue;
                linesAtLast = line.Time == last ? linesAtLast + 1 : 1;
                last = line.Time;
                yield return line;
            }
            reader.AdvanceTo(rest.Start, rest.End);
        }
    }

    string PathOf(LogRequest request)
    {
        var range = last is { } time
            // Some runtimes keep whole seconds only.
            ? $"&sinceTime={time.UtcDateTime.ToString("s", CultureInfo.InvariantCulture)}Z"
            : (request.Tail is null ? "" : $"&tailLines={request.Tail}")
                + (request.SinceSeconds is null ? "" : $"&sinceSeconds={request.SinceSeconds}");
        return $"api/v1/namespaces/{@namespace}/pods/{pod}/log?container={Uri.EscapeDataString(container)}&timestamps=true{range}"
            + (request.Follow ? "&follow=true" : "") + (request.Previous ? "&previous=true" : "");
    }

    static byte[]? TakeLine(ref ReadOnlySequence<byte> rest, bool isComplete)
    {
        var end = rest.PositionOf((byte)'\n');
        if (end is null && (rest.IsEmpty || !isComplete && rest.Length < MaxLine)) return null;
        var line = rest.Slice(0, end ?? rest.End).ToArray();
        rest = rest.Slice(line.Length + (end is null ? 0 : 1));
        return line;
    }

    TimedLine Parse(byte[] bytes) =>
        Array.IndexOf(bytes, (byte)' ') is >= 20 and <= 35 and var space
        && DateTimeOffset.TryParse(Encoding.ASCII.GetString(bytes, 0, space), CultureInfo.InvariantCulture, out var time)
            ? new TimedLine(this, time, bytes, space + 1)
            : new TimedLine(this, last ?? default, bytes, 0);
}
