using Gossip.Core.Membership;
using Gossip.Core.Replication;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Nodes;

/// <summary>Keeps the <see cref="Roster"/> on this node's disk.</summary>
sealed class RosterStore(Roster roster, OwnRecords own, Outbox outbox)
{
    const string Key = "roster";

    (int Changes, ulong Boot) written;
    int durable;

    public bool IsDurable => durable == roster.Changes;

    /// <param name="lastBoot">A start that did not write the record was of an older release, under which the roster went stale.</param>
    public void Load(ulong lastBoot)
    {
        if (!own.Held.TryGetValue(Key, out var stored)) return;
        try
        {
            var reader = new MessagePackReader(stored);
            if (reader.ReadUInt64() < lastBoot) return;
            var state = RosterSync.Read(ref reader);
            roster.Left.UnionWith(RosterSync.ReadNodes(ref reader));
            roster.Merge(state.Committed, state.Proposed);
            roster.SetNeedsVoters(state.NeedsVoters);
        }
        catch (Exception foreign) when (Codec.IsMalformed(foreign))
        {
            // A later release wrote it. The peers have the roster too.
        }
    }

    public void Save(Turn turn)
    {
        var changes = roster.Changes;
        if (changes == 0 || written == (changes, outbox.Boot)) return;
        written = (changes, outbox.Boot);
        Write(changes, turn);
    }

    void Write(int changes, Turn turn)
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        writer.Write(outbox.Boot);
        RosterSync.Write(ref writer, roster.ToMessage());
        RosterSync.WriteNodes(ref writer, roster.Left);
        writer.Flush();
        own.Keep(Key, buffer.Written.ToArray(), turn, _ => durable = changes);
    }
}
