using Gossip.Core.Primitives;

namespace Gossip.Volumes.Moving;

/// <summary>On one node, a claim is sent, received or cleaned up by one task at a time.</summary>
sealed class ClaimLocks
{
    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    readonly Lock gate = new();
    readonly Dictionary<Uid, bool> taken = []; // true while it is being sent

    public bool IsSending(Uid claim)
    {
        lock (gate) return taken.GetValueOrDefault(claim);
    }

    /// <summary>All or none. It waits for a clean-up, and for a receiver that has not yet noticed that its sender is gone.</summary>
    /// <exception cref="VolumeException">One is being sent.</exception>
    public async Task<IDisposable> TakeAsync(Uid[] claims, bool sends, CancellationToken cancel)
    {
        while (true)
        {
            if (TryTake(claims, sends) is { } locks) return locks;
            if (claims.Any(IsSending)) throw new VolumeException("the volume is already being moved: try again when that has ended");
            await Task.Delay(Poll, cancel);
        }
    }

    public IDisposable? TryTake(Uid[] claims, bool sends)
    {
        lock (gate)
        {
            if (claims.Any(taken.ContainsKey)) return null;
            foreach (var claim in claims) taken[claim] = sends;
            return new Taken(this, claims);
        }
    }

    sealed class Taken(ClaimLocks locks, Uid[] claims) : IDisposable
    {
        public void Dispose()
        {
            lock (locks.gate)
                foreach (var claim in claims) locks.taken.Remove(claim);
        }
    }
}
