using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Locks;

/// <summary>From a voter that has crashed and restarted: which locks do you hold or request?</summary>
/// <param name="Start">Identifies the voter's start, so that it takes no response from before its crash.</param>
readonly record struct ClaimQuery(ulong Start) : IWireMessage<ClaimQuery>
{
    public static MessageKind Kind => MessageKind.ClaimQuery;

    public static void Write(ref MessagePackWriter writer, in ClaimQuery message)
    {
        writer.WriteArrayHeader(1);
        writer.Write(message.Start);
    }

    public static ClaimQuery Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 1, "claimQuery");
        var query = new ClaimQuery(reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 1);
        return query;
    }
}

/// <summary>The response to a <see cref="ClaimQuery"/>: these processes of the sender's node have no other claims.</summary>
readonly record struct ClaimReport(ulong Start, ImmutableArray<uint> Processes, ImmutableArray<LockClaim> Claims)
    : IWireMessage<ClaimReport>
{
    /// <summary>8,192 x 19 B = 156 kB, which fits a frame.</summary>
    public const int MaxClaims = 8192;

    public static MessageKind Kind => MessageKind.ClaimReport;

    public static void Write(ref MessagePackWriter writer, in ClaimReport message)
    {
        writer.WriteArrayHeader(3);
        writer.Write(message.Start);
        writer.WriteArrayHeader(message.Processes.Length);
        foreach (var process in message.Processes) writer.Write(process);
        writer.WriteArrayHeader(message.Claims.Length);
        foreach (var claim in message.Claims) claim.Write(ref writer, 2);
    }

    public static ClaimReport Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 3, "claimReport");
        var start = reader.ReadUInt64();
        var processes = new uint[Codec.ReadCount(ref reader, ProcessHistory.MaxCrashed + 1, "claimReport.processes")];
        for (var i = 0; i < processes.Length; i++) processes[i] = reader.ReadUInt32();
        var claims = new LockClaim[Codec.ReadCount(ref reader, MaxClaims, "claimReport.claims")];
        for (var i = 0; i < claims.Length; i++)
        {
            claims[i] = LockClaim.Read(ref reader, 2, out var unknown);
            Codec.SkipRest(ref reader, unknown);
        }
        Codec.SkipRest(ref reader, fields - 3);
        return new ClaimReport(start, [.. processes], [.. claims]);
    }
}

/// <summary>From a process that exits: its attempts before <paramref name="Next"/> have ended, apart from the open ones.</summary>
readonly record struct ClaimsEnded(ulong Next, ImmutableArray<ulong> Open) : IWireMessage<ClaimsEnded>
{
    /// <summary>At 9 bytes each, these fit a datagram.</summary>
    public const int MaxOpen = 100;

    public static MessageKind Kind => MessageKind.ClaimsEnded;

    public bool Covers(LockClaim claim) => claim.Process == Next >> 32 && claim.Attempt < Next && !Open.Contains(claim.Attempt);

    public static void Write(ref MessagePackWriter writer, in ClaimsEnded message)
    {
        writer.WriteArrayHeader(2);
        writer.Write(message.Next);
        writer.WriteArrayHeader(message.Open.Length);
        foreach (var attempt in message.Open) writer.Write(attempt);
    }

    public static ClaimsEnded Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 2, "claimsEnded");
        var next = reader.ReadUInt64();
        var open = new ulong[Codec.ReadCount(ref reader, MaxOpen, "claimsEnded.open")];
        for (var i = 0; i < open.Length; i++) open[i] = reader.ReadUInt64();
        Codec.SkipRest(ref reader, fields - 2);
        return new ClaimsEnded(next, [.. open]);
    }
}
