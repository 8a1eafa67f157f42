using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Locks;

/// <summary>One attempt to acquire a lock, and the hold that follows if it succeeds.</summary>
/// <param name="Lock">The hash of the lock's name. Two names with one hash only exclude each other.</param>
/// <param name="Attempt">Unique over all starts of the node that makes it.</param>
readonly record struct LockClaim(ulong Lock, ulong Attempt)
{
    /// <summary>Voters keep a lock's grant among those of singleton pods, so it survives a change of the voter list as they do.</summary>
    public PodRun Run => new(new PodId(new Uid(Lock, Attempt), default, 0), Epoch.First);

    /// <summary>The id of the process that made it. The lower half counts that process's attempts.</summary>
    public uint Process => (uint)(Attempt >> 32);

    public static LockClaim Of(PodRun run) => new(run.Pod.Workload.Birth.Writer.Value, run.Pod.Workload.Birth.Seq);

    public void Write(ref MessagePackWriter writer, int fields)
    {
        writer.WriteArrayHeader(fields);
        writer.Write(Lock);
        writer.Write(Attempt);
    }

    public static LockClaim Read(ref MessagePackReader reader, int fields, out int unknown)
    {
        unknown = Codec.ReadArray(ref reader, fields, "lock") - fields;
        return new LockClaim(reader.ReadUInt64(), reader.ReadUInt64());
    }
}

enum LockStep : byte { Acquire = 0, Renew = 1, Query = 2 }

/// <summary>To a voter: grant this claim for one lease term, or say who holds the lock.</summary>
/// <param name="Number">Counts the requests of a claim, because a grant is valid from when its request was sent.</param>
/// <param name="List">The version of the voter list that the sender counts by.</param>
readonly record struct LockRequest(LockClaim Claim, LockStep Step, uint Number, uint List, long Token) : IWireMessage<LockRequest>
{
    /// <summary>See <see cref="HolderWatch"/>.</summary>
    public bool FastFailover { get; init; }

    public static MessageKind Kind => MessageKind.LockRequest;

    public static void Write(ref MessagePackWriter writer, in LockRequest message)
    {
        message.Claim.Write(ref writer, message.FastFailover ? 7 : 6);
        writer.Write((byte)message.Step);
        writer.Write(message.Number);
        writer.Write(message.List);
        writer.Write(message.Token);
        if (message.FastFailover) writer.Write(true);
    }

    public static LockRequest Read(ref MessagePackReader reader)
    {
        var request = new LockRequest(
            LockClaim.Read(ref reader, 6, out var unknown), (LockStep)Codec.ReadUpTo(ref reader, (byte)LockStep.Query, "lock.step"),
            reader.ReadUInt32(), reader.ReadUInt32(), FencingEpochs.ReadToken(ref reader));
        if (unknown > 0) request = request with { FastFailover = reader.ReadBoolean() };
        Codec.SkipRest(ref reader, Math.Max(0, unknown - 1));
        return request;
    }
}

enum LockVerdict : byte
{
    /// <summary>To a query: nobody holds it.</summary>
    Granted = 0,
    Held = 1,
    TokenTooLow = 2,

    /// <summary>The voter has restarted, and waits until the grants that it may have forgotten have expired.</summary>
    Silent = 3,
    NotReady = 4,
}

/// <param name="HighestToken">The highest that the voter knows, of any lock.</param>
readonly record struct LockResponse(LockClaim Claim, uint Number, LockVerdict Verdict, long HighestToken) : IWireMessage<LockResponse>
{
    public NodeId Holder { get; init; }
    public ulong HolderAttempt { get; init; }

    /// <summary>Until the holder's grant or the voter's silence ends.</summary>
    public TimeSpan Remaining { get; init; }

    public static MessageKind Kind => MessageKind.LockResponse;

    public static void Write(ref MessagePackWriter writer, in LockResponse message)
    {
        message.Claim.Write(ref writer, 8);
        writer.Write(message.Number);
        writer.Write((byte)message.Verdict);
        writer.Write(message.HighestToken);
        writer.Write(message.Holder.Value);
        writer.Write(message.HolderAttempt);
        writer.Write((uint)Math.Ceiling(message.Remaining.TotalMilliseconds));
    }

    public static LockResponse Read(ref MessagePackReader reader)
    {
        var response = new LockResponse(
            LockClaim.Read(ref reader, 8, out var unknown), reader.ReadUInt32(),
            (LockVerdict)Codec.ReadUpTo(ref reader, (byte)LockVerdict.NotReady, "lock.verdict"), FencingEpochs.ReadToken(ref reader))
        {
            Holder = new NodeId(reader.ReadUInt64()),
            HolderAttempt = reader.ReadUInt64(),
            Remaining = TimeSpan.FromMilliseconds(reader.ReadUInt32()),
        };
        Codec.SkipRest(ref reader, unknown);
        return response;
    }
}

/// <summary>To a voter: this claim is over.</summary>
readonly record struct LockRelease(LockClaim Claim) : IWireMessage<LockRelease>
{
    public static MessageKind Kind => MessageKind.LockRelease;

    public static void Write(ref MessagePackWriter writer, in LockRelease message) => message.Claim.Write(ref writer, 2);

    public static LockRelease Read(ref MessagePackReader reader)
    {
        var release = new LockRelease(LockClaim.Read(ref reader, 2, out var unknown));
        Codec.SkipRest(ref reader, unknown);
        return release;
    }
}

/// <summary>To the node that a voter named as holder: tell me when this claim is over. It also repairs a release that was lost.</summary>
readonly record struct LockWait(LockClaim Claim) : IWireMessage<LockWait>
{
    public static MessageKind Kind => MessageKind.LockWait;

    public static void Write(ref MessagePackWriter writer, in LockWait message) => message.Claim.Write(ref writer, 2);

    public static LockWait Read(ref MessagePackReader reader)
    {
        var wait = new LockWait(LockClaim.Read(ref reader, 2, out var unknown));
        Codec.SkipRest(ref reader, unknown);
        return wait;
    }
}

/// <summary>To a node that waits: try again.</summary>
/// <param name="Token">Of the hold that has ended, if it is the receiver's turn; 0 if others may try as well.</param>
/// <param name="Waiters">The nodes whose turn comes after the receiver's.</param>
readonly record struct LockFreed(ulong Lock, long Token, ImmutableArray<NodeId> Waiters) : IWireMessage<LockFreed>
{
    /// <summary>100 x 9 B fit a datagram. Further nodes poll.</summary>
    public const int MaxWaiters = 100;

    public static MessageKind Kind => MessageKind.LockFreed;

    public static void Write(ref MessagePackWriter writer, in LockFreed message)
    {
        writer.WriteArrayHeader(3);
        writer.Write(message.Lock);
        writer.Write(message.Token);
        writer.WriteArrayHeader(message.Waiters.Length);
        foreach (var waiter in message.Waiters) writer.Write(waiter.Value);
    }

    public static LockFreed Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 3, "lock");
        var (hash, token) = (reader.ReadUInt64(), FencingEpochs.ReadToken(ref reader));
        var waiters = new NodeId[Codec.ReadCount(ref reader, MaxWaiters, "lock.waiters")];
        for (var i = 0; i < waiters.Length; i++) waiters[i] = new NodeId(reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 3);
        return new LockFreed(hash, token, [.. waiters]);
    }
}
