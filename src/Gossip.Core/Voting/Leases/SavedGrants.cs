using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Leases;

/// <summary>The node's last request. The response comes at once, and the record is on the disk when the store is closed.</summary>
sealed record SaveGrants : Request;

sealed record GrantsSaved : Reply;

/// <summary>
/// Carries a voter's grants over a graceful restart, so it need not be silent for a lease term afterwards. Otherwise a rolling restart
/// would leave no majority that grants.
/// </summary>
/// <param name="lastBoot">The last start that the data directory records; 0 if it is damaged.</param>
sealed class SavedGrants(Voter voter, RegisterBook registers, OwnRecords own, Outbox outbox, ulong lastBoot) : INodePart
{
    const string Key = "grants";

    Instant? silentUntil;

    public ReadOnlySpan<Type> Questions => new[] { typeof(SaveGrants) };

    /// <summary>A node that leaves, or is alone, does not go away, and may still start on this directory again.</summary>
    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        if (!voter.IsRetired) Save(turn);
        turn.Reply(id, new GrantsSaved());
    }

    public void Start(Turn turn)
    {
        if (!own.Held.TryGetValue(Key, out var saved)) return;
        var page = Read(saved);

        // The record is gone from the disk before anything is granted that it does not list.
        own.Keep(Key, default, turn, later =>
        {
            if (page is not { } known) return;
            var now = later.Monotonic;
            foreach (var sent in known.Grants)
                voter.Inherit(new Grant(sent.Holder, sent.Run, sent.Place, sent.Number, now + sent.Remaining));
            silentUntil = now + known.Silence;
        });
    }

    /// <summary>A restored disk has the record again, without what was granted since.</summary>
    public void OnSettled(Turn turn)
    {
        if (silentUntil is not { } until || registers.IsUnchecked) return;
        silentUntil = null;
        if (registers.RolledBackAt is null) voter.ShortenSilence(until);
    }

    /// <summary>The process is about to end. The voter grants nothing more, so that the record stays complete.</summary>
    public void Save(Turn turn)
    {
        var page = voter.Describe(default, turn.Monotonic);
        voter.Retire();
        if (page is null) return;
        var buffer = new WireBuffer(256);
        var writer = new MessagePackWriter(buffer);
        writer.Write(outbox.Boot);
        GrantPage.Write(ref writer, page.Value);
        writer.Flush();
        own.Keep(Key, buffer.Written.ToArray(), turn);
    }

    /// <summary>Null if another start came between, such as one of release 0.1.0.</summary>
    GrantPage? Read(ReadOnlyMemory<byte> saved)
    {
        try
        {
            var reader = new MessagePackReader(saved);
            return reader.ReadUInt64() == lastBoot ? GrantPage.Read(ref reader) : null;
        }
        catch (Exception unreadable) when (Codec.IsMalformed(unreadable))
        {
            return null;
        }
    }
}
