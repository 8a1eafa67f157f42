namespace Gossip.Core.Queues;

/// <summary>
/// How much a stopping host may have on its way to one home. A busy home responds late even to a small push, so one push at a time would
/// leave the link idle. The window is what the home has lately confirmed in a few seconds.
/// </summary>
sealed class HandoverWindow
{
    const int MinBytes = 64 << 10, MaxPushes = 8, PushesPerWindow = 4, MaxGrowth = 4;

    /// <summary>The window grows while responses take less than this.</summary>
    static readonly TimeSpan Target = TimeSpan.FromSeconds(4);

    int bytes = MinBytes;

    public int BatchBytes => bytes / PushesPerWindow;

    public bool HasRoom(int pushes, int bytesInFlight) => pushes < MaxPushes && bytesInFlight + BatchBytes <= bytes;

    /// <param name="bytesInFlight">When the push was sent, with its own.</param>
    public void OnConfirmed(int bytesInFlight, TimeSpan took)
    {
        var measured = bytesInFlight * Math.Min(Target / took, MaxGrowth);
        if (measured > bytes || (took > Target && bytesInFlight >= BatchBytes))
            bytes = (int)Math.Clamp(measured, MinBytes, PushesPerWindow * QueueLimits.BatchBytes);
    }
}
