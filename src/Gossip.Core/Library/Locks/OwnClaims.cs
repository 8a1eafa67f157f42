using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Locks;

/// <summary>Numbers this process's claims, and knows which claims of this node have ended.</summary>
/// <remarks>Inputs: <see cref="ClaimQuery"/>. Outputs: <see cref="ClaimReport"/>.</remarks>
sealed class OwnClaims(NodeConfig config, ProcessHistory? history, Outbox outbox) : INodePart
{
    readonly uint process = history?.Current ?? (uint)StableHash.Mix(config.Seed, outbox.Boot);
    readonly ImmutableArray<uint> crashed = history?.Crashed ?? [];
    ulong count;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.ClaimQuery];

    /// <summary>Those that must not be released yet. A lost one stays until its holder's code has ended.</summary>
    public Dictionary<ulong, LockAttempt> Attempts { get; } = []; // looked up, or sorted

    /// <summary>From 0 to 1, and different after each claim.</summary>
    public double Jitter => StableHash.Mix(First, count) % 1024 / 1024.0;

    ulong First => (ulong)process << 32;

    public LockClaim Next(ulong hash) => new(hash, First + count++);

    /// <summary>If not, the process that made it may still run, on a copy of this node's disk.</summary>
    public bool Knows(LockClaim claim) => claim.Attempt - First < count || crashed.Contains(claim.Process);

    /// <summary>Null if this process has made no claim.</summary>
    public ClaimsEnded? Ended()
    {
        if (count == 0) return null;
        ulong[] open = [.. Attempts.Keys.OrderBy(attempt => attempt).Append(First + count).Take(ClaimsEnded.MaxOpen + 1)];
        return new ClaimsEnded(open[^1], [.. open[..^1]]);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var query = Codec.Read<ClaimQuery>(message.Body);
        if (Attempts.Count > ClaimReport.MaxClaims) return; // The voter waits for a lease term instead.

        // Attempts without a majority count too: the voter's grant may still be on its way.
        var claims = Attempts.Values.Select(attempt => attempt.Claim).OrderBy(claim => claim.Attempt);
        outbox.Send(message.From, new ClaimReport(query.Start, crashed.Add(process), [.. claims]), turn);
    }
}
