using System.Buffers.Binary;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Stores which hosts were running beside this one. After its restart, those are the ones that may have newer data.</summary>
sealed class LastPeers(OwnRecords records)
{
    const string PeersKey = "rejoin/peers", StoppedKey = "rejoin/stopped", WaitedKey = "rejoin/waited";
    const string OutliversKey = "rejoin/outlivers";

    /// <summary>An empty value would delete the record, so each has a first byte that is not part of the list.</summary>
    const int HeaderBytes = 1;

    /// <summary>How long the host has waited for them. It adds up, so that one which keeps being restarted also goes on.</summary>
    public TimeSpan Waited => TimeSpan.FromSeconds((long)records.Number(WaitedKey));

    public void SetWaited(TimeSpan time, Turn turn)
    {
        var seconds = (ulong)time.TotalSeconds / 10 * 10;
        if (seconds != records.Number(WaitedKey)) records.KeepNumber(WaitedKey, seconds, turn);
    }

    /// <summary>Null if the host had no queues, or an earlier release wrote the directory.</summary>
    public NodeId[]? Read() => Read(PeersKey);

    public void Write(IEnumerable<NodeId> peers, Turn turn) => Write(PeersKey, peers, turn);

    /// <summary>The peers that may have gone on without counting this host, and that it has not met since.</summary>
    public NodeId[] ReadOutlivers() => Read(OutliversKey) ?? [];

    public void WriteOutlivers(NodeId[] peers, Turn turn)
    {
        if (peers.Length > 0) Write(OutliversKey, peers, turn);
        else if (records.Held.ContainsKey(OutliversKey)) records.Keep(OutliversKey, default, turn);
    }

    NodeId[]? Read(string key) => records.Held.TryGetValue(key, out var stored)
        ? [.. stored[HeaderBytes..].ToArray().Chunk(sizeof(ulong)).Select(id => new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(id)))]
        : null;

    void Write(string key, IEnumerable<NodeId> peers, Turn turn)
    {
        ulong[] ids = [.. peers.Select(peer => peer.Value).Order(Comparer<ulong>.Default)];
        var value = new byte[HeaderBytes + (ids.Length * sizeof(ulong))];
        foreach (var (index, id) in ids.Index())
            BinaryPrimitives.WriteUInt64LittleEndian(value.AsSpan(HeaderBytes + (index * sizeof(ulong))), id);
        if (!records.Held.GetValueOrDefault(key).Span.SequenceEqual(value)) records.Keep(key, value, turn);
    }

    public void Delete(Turn turn)
    {
        if (records.Held.ContainsKey(PeersKey)) records.Keep(PeersKey, default, turn);
    }

    public void OnStopped(Turn turn)
    {
        if (Read() is []) records.KeepNumber(StoppedKey, (ulong)turn.Wall.UnixMilliseconds, turn);
    }

    /// <summary>Whether this host was the only one, and shut down at most so long ago.</summary>
    public bool StoppedAloneWithin(TimeSpan time, WallTime now) =>
        Read() is [] && Math.Abs(now.UnixMilliseconds - (long)records.Number(StoppedKey)) < time.TotalMilliseconds;
}
