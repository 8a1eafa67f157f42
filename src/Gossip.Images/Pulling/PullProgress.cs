using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Images.Formats;

namespace Gossip.Images.Pulling;

/// <summary>The events of one container's pull. Each is replicated to every node, so they are few. Thread-safe.</summary>
/// <param name="request">Null if no container waits for the image.</param>
sealed class PullProgress(ImageRequest? request, TimeProvider time)
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    readonly long startedAt = time.GetTimestamp();
    readonly Dictionary<Digest, long> received = [];
    long? reportedAt;
    long total, fromRegistry;

    string Image => request?.Container.Image ?? "";

    /// <summary>Something is asked of a registry or another node.</summary>
    public void Begin()
    {
        lock (received)
        {
            if (reportedAt is not null) return;
            reportedAt = time.GetTimestamp();
            request?.Progress("Pulling", $"Pulling image \"{Image}\"");
        }
    }

    /// <param name="bytes">Of the layers that this node does not have.</param>
    public void Expect(long bytes) => total = bytes;

    public void Report(Digest layer, long bytes)
    {
        lock (received)
        {
            received[layer] = bytes;
            if (time.GetElapsedTime(reportedAt ?? startedAt) < Interval) return;
            reportedAt = time.GetTimestamp();
            request?.Progress("Pulling", $"Pulling image \"{Image}\": {Megabytes(received.Values.Sum())} of {Megabytes(total)} MB");
        }
    }

    public void CountFromRegistry(long bytes) => Interlocked.Add(ref fromRegistry, bytes);

    public void End()
    {
        var (seconds, fromPeers) = (time.GetElapsedTime(startedAt).TotalSeconds, received.Values.Sum() - fromRegistry);
        request?.Progress("Pulled", reportedAt is null ? $"Container image \"{Image}\" already present on machine" : string.Create(
            CultureInfo.InvariantCulture, $"Successfully pulled image \"{Image}\" in {seconds:0.0} s "
            + $"({Megabytes(fromRegistry)} MB from the registry, {Megabytes(Math.Max(0, fromPeers))} MB from other nodes)"));
    }

    static string Megabytes(long bytes) => (bytes / 1e6).ToString("0.#", CultureInfo.InvariantCulture);
}
