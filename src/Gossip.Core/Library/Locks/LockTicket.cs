using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Locks;

enum LockStatus : byte
{
    Waiting,
    Held,

    /// <summary>It could not be renewed in time. No voter grants it to another holder for a third of the lease term.</summary>
    Lost,

    /// <summary>Of a ticket that does not wait: another has the lock.</summary>
    Busy,

    /// <summary>Of a ticket that does not wait: no majority of the voters has decided.</summary>
    Unavailable,
    Released,
}

/// <summary>One caller's wish for a lock. The caller must pass it to <see cref="LockClient.Release"/> in the end.</summary>
/// <param name="changed">Called when the client changes <see cref="Status"/>, except for a release.</param>
sealed class LockTicket(string name, bool waits, Action<LockTicket, Turn> changed)
{
    public string Name => name;
    public bool Waits => waits;
    /// <inheritdoc cref="AcquireLock.FastFailover"/>
    public bool FastFailover { get; init; }

    public LockStatus Status { get; set; }
    public long Token { get; set; }

    /// <summary>When the client last changed <see cref="Status"/>, in Unix milliseconds.</summary>
    public long ChangedAt { get; private set; }

    /// <summary>For people: why it was not acquired.</summary>
    public string Why { get; set; } = "";

    /// <summary>Its place among this node's waiters.</summary>
    public LinkedListNode<LockTicket>? Place { get; set; }

    /// <summary>The attempt that won it.</summary>
    public ulong? Attempt { get; set; }

    public void Become(LockStatus status, Turn turn)
    {
        // A lost lock never comes back with its old token.
        Check.That(Status != LockStatus.Lost && (status != LockStatus.Held || Attempt is not null));
        (Status, ChangedAt) = (status, turn.Wall.UnixMilliseconds);
        changed(this, turn);
    }
}
