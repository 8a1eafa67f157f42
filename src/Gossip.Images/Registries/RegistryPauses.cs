using System.Collections.Concurrent;

namespace Gossip.Images.Registries;

/// <summary>
/// Honours a <c>Retry-After</c> that is too long to wait for within a pull. The pull fails, so that the pod's events show the reason,
/// and later ones fail without a request until the time is over. Thread-safe.
/// </summary>
sealed class RegistryPauses(TimeProvider time)
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1), MaxPause = TimeSpan.FromHours(1);

    readonly ConcurrentDictionary<string, (DateTimeOffset Until, RegistryException Error)> pauses = [];

    public void Note(string source, RegistryException error)
    {
        if (error is not { IsTransient: true, RetryAfter: { } wait } || wait <= MaxWait) return;
        var now = time.GetUtcNow();
        foreach (var over in pauses.Where(pause => pause.Value.Until <= now)) pauses.TryRemove(over);
        pauses[source] = (now + (wait < MaxPause ? wait : MaxPause), error);
    }

    public void ThrowIfPaused(string source)
    {
        if (pauses.TryGetValue(source, out var pause) && time.GetUtcNow() < pause.Until)
            throw new RegistryException(pause.Error.Message) { Status = pause.Error.Status };
    }
}
