using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using MinDataRate = Microsoft.AspNetCore.Server.Kestrel.Core.MinDataRate;

namespace Gossip.AspNetCore;

/// <summary>Enforces a minimum data rate in Kestrel's place. See <see cref="OriginalBody.IsUntimed"/>.</summary>
sealed class RateTimer(MinDataRate rate, TimeProvider time)
{
    /// <summary>A timer takes at most 49 days.</summary>
    const double MaxSeconds = 45 * 24 * 3600;

    TimeSpan waited;

    /// <param name="received">The number of bytes so far.</param>
    public async ValueTask<ReadResult> ReadAsync(PipeReader reader, long received)
    {
        var allowed = Math.Max(rate.GracePeriod.TotalSeconds, received / rate.BytesPerSecond);
        var left = TimeSpan.FromSeconds(Math.Clamp(allowed - waited.TotalSeconds, 0, MaxSeconds));
        using var timeout = new CancellationTokenSource(left, time);
        using var onTimeout = timeout.Token.Register(reader.CancelPendingRead);
        var started = time.GetTimestamp();
        var read = await reader.ReadAsync();
        waited += time.GetElapsedTime(started);
        var hasTimedOut = read is { IsCanceled: true, IsCompleted: false } && timeout.IsCancellationRequested;
        if (!hasTimedOut) return read;

        reader.AdvanceTo(read.Buffer.Start);
        throw new BadHttpRequestException(
            "Reading the request body timed out due to data arriving too slowly. See MinRequestBodyDataRate.",
            StatusCodes.Status408RequestTimeout);
    }
}
