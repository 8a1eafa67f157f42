namespace Gossip.Core.Queues;

/// <summary>Sizes a link's pushes to take under a second. Otherwise a slow link fills with repeats of a push still on its way.</summary>
sealed class PushPace
{
    const int MinBytes = 16 << 10, FirstBytes = 64 << 10;

    static readonly TimeSpan Target = TimeSpan.FromSeconds(1), MaxTransfer = TimeSpan.FromSeconds(10);

    double bytesPerSecond = FirstBytes;

    public int BatchBytes { get; private set; } = FirstBytes;

    /// <summary>One item can be larger than a batch should be.</summary>
    public TimeSpan TransferTime(int bytes) => TimeSpan.FromSeconds(Math.Min(bytes / bytesPerSecond, MaxTransfer.TotalSeconds));

    public void OnConfirmed(int bytes, TimeSpan took)
    {
        if (bytes < BatchBytes / 2) return; // A small push measures the round trip and the disk, not the bandwidth.
        bytesPerSecond = bytes / Math.Max(took.TotalSeconds, 0.001);
        if (took < Target / 2) BatchBytes = Math.Min(2 * BatchBytes, QueueLimits.BatchBytes);
        else if (took > Target) BatchBytes = Math.Max(BatchBytes / 2, MinBytes);
    }
}
