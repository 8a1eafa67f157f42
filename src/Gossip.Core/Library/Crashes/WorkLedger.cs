using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Crashes;

/// <summary>
/// Keeps work records where they outlive their writer: on its disk, and on the first members of the ring, which the work's next host
/// writes to as well. Records of suspects go to every member. It needs no voters, because crashes may have ended their majority.
/// </summary>
sealed class WorkLedger(IMemberList members, OwnRecords disk, Outbox outbox)
{
    const string Prefix = "work/";
    const int MaxWitnesses = 3, NeededAcks = 2;

    /// <summary>Twice the longest time for which work is set aside.</summary>
    const long Retention = 2 * 86_400_000;

    const long PruneInterval = 3_600_000;

    readonly Dictionary<string, WorkRecord> records = new(StringComparer.Ordinal);
    readonly List<(WorkRecord Record, bool IsForAll)> unsent = [];
    readonly Dictionary<NodeId, long> acks = [];
    readonly HashSet<string> lasted = new(StringComparer.Ordinal); // looked up only
    HostBoot[] peers = [];
    bool haveMembersChanged = true;
    long durableBatch, prunedAt;

    public HostBoot Self => new(members.Self, outbox.Boot);

    public IReadOnlyCollection<WorkRecord> All => records.Values;

    /// <summary>The batch that the next <see cref="Flush"/> sends.</summary>
    public long Batch { get; private set; } = 1;

    IEnumerable<HostBoot> Witnesses => peers.Take(MaxWitnesses);

    public void Load()
    {
        foreach (var (key, value) in disk.Held)
            if (key.StartsWith(Prefix, StringComparison.Ordinal))
                foreach (var record in Codec.Read<WorkRecords>(value).Records) records[record.Key] = record;
    }

    public bool IsAlive(HostBoot host) => host.Node == members.Self
        ? host == Self
        : members.Find(host.Node) is { State: MemberState.Alive } member && member.Incarnation.Boot <= host.Boot;

    /// <summary>The record, if a live process runs the work or waits to.</summary>
    public WorkRecord? Active(string key) =>
        records.GetValueOrDefault(key) is { Status.State: not WorkState.Idle } record && IsAlive(record.Status.Host) ? record : null;

    /// <summary>Whether this process has seen the work's latest run outlive its first stage.</summary>
    public bool HasLasted(string key) => lasted.Contains(key);

    public CrashHistory HistoryOf(string key, long now)
    {
        if (records.GetValueOrDefault(key)?.Status is not { } status) return default;
        var history = IsAlive(status.Host) ? status.History : status.IfLost;

        // A victim that is back with the same boot was only cut off or paused.
        return IsAlive(history.Victim) || (status.State == WorkState.Idle && now - history.At > Retention) ? default : history;
    }

    public void Write(string key, WorkStatus status, Turn turn)
    {
        var before = records.GetValueOrDefault(key);
        var record = new WorkRecord(key, (before?.Version ?? 0) + 1, turn.Wall.UnixMilliseconds, status);
        unsent.Add((record, status.History.IsSuspect || before is { Status.History.IsSuspect: true }));
        Store(record, turn);
    }

    /// <summary>Whether the batch would outlive this process, and what its witnesses know better has arrived.</summary>
    public bool IsConfirmed(long batch, bool needsDisk) => (durableBatch >= batch || (peers.Length > 0 && !needsDisk))
        && Witnesses.Count(peer => acks.GetValueOrDefault(peer.Node) >= batch) >= Math.Min(NeededAcks, peers.Length);

    public void OnMember(in MemberChange change)
    {
        haveMembersChanged = true;
        if (change.After is null) acks.Remove(change.Node);
    }

    public void OnRecords(WorkRecords message, NodeId sender, NodeAddress from, Turn turn)
    {
        List<WorkRecord> newer = [];
        foreach (var record in message.Records)
        {
            if (!records.TryGetValue(record.Key, out var known) || record.Overrides(known)) Store(record, turn);
            else if (known.Overrides(record)) newer.Add(known);
        }
        if (message.IsResponse)
        {
            if (message.Batch < Batch) acks[sender] = Math.Max(acks.GetValueOrDefault(sender), message.Batch);
        }
        else if (message.Batch > 0 || newer.Count > 0)
            outbox.SendFrame(members.Find(sender)?.Address ?? from, new WorkRecords(message.Batch, IsResponse: true, [.. newer]), turn);
    }

    public void Flush(Turn turn, Action<Turn> onDurable)
    {
        Prune(turn);
        if (haveMembersChanged) UpdatePeers(turn);
        if (unsent.Count == 0) return;
        var batch = Batch++;
        WorkRecord[] all = [.. unsent.Select(one => one.Record)], forAll = [.. from one in unsent where one.IsForAll select one.Record];
        unsent.Clear();
        foreach (var peer in Witnesses) Send(peer, all, batch, turn);
        foreach (var peer in peers.Skip(MaxWitnesses)) Send(peer, forAll, batch: 0, turn);
        disk.WhenDurable(turn, later =>
        {
            durableBatch = batch;
            onDurable(later);
        });
    }

    public static bool IsPeer(Member? member) => member is { IsLive: true, IsReachable: true };

    /// <summary>Brings new members and new witnesses up to date.</summary>
    void UpdatePeers(Turn turn)
    {
        haveMembersChanged = false;
        var before = peers;
        peers = [.. from member in members.Live.ToArray()
                    where member.Id != members.Self && IsPeer(member)
                    select new HostBoot(member.Id, member.Incarnation.Boot)];
        var now = turn.Wall.UnixMilliseconds;
        foreach (var peer in Witnesses.Except(before.Take(MaxWitnesses)))
            Send(peer, [.. All.Where(record => record.Status.Host == Self || HistoryOf(record.Key, now).Score > 0)], batch: 0, turn);
        foreach (var peer in peers.Skip(MaxWitnesses).Except(before))
            Send(peer, [.. All.Where(record => record.Status.History.IsSuspect)], batch: 0, turn);
    }

    void Send(HostBoot peer, WorkRecord[] sent, long batch, Turn turn)
    {
        for (var start = 0; start < sent.Length; start += WorkRecords.MaxRecords)
        {
            var end = Math.Min(sent.Length, start + WorkRecords.MaxRecords);
            members.SendInOrder(outbox, peer.Node, new WorkRecords(end == sent.Length ? batch : 0, false, sent[start..end]), turn);
        }
    }

    void Store(WorkRecord record, Turn turn)
    {
        var before = records.GetValueOrDefault(record.Key)?.Status;
        records[record.Key] = record;
        var status = record.Status;
        if (status.State == WorkState.Running)
        {
            if (before?.State != WorkState.Running || before.Value.Host != status.Host) lasted.Remove(record.Key);
            else if (status.IfLost.At > before.Value.IfLost.At) lasted.Add(record.Key);
        }
        if (!status.History.IsSuspect && (status.Host.Node != members.Self || status.IfLost.Score == 0))
        {
            RemoveFromDisk(record.Key, turn);
            return;
        }
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        WorkRecords.Write(ref writer, new WorkRecords(0, IsResponse: false, [record]));
        writer.Flush();
        disk.Keep(Prefix + record.Key, buffer.Written.ToArray(), turn);
    }

    void RemoveFromDisk(string key, Turn turn)
    {
        if (disk.Held.ContainsKey(Prefix + key)) disk.Keep(Prefix + key, default, turn);
    }

    void Prune(Turn turn)
    {
        var now = turn.Wall.UnixMilliseconds;
        if (Math.Abs(now - prunedAt) < PruneInterval) return;
        prunedAt = now;
        foreach (var (key, _, _, status) in All.Where(record => now - record.At > Retention).ToArray())
        {
            // A run may be months old when its host dies, and its record must last until the next host has read it.
            if (status.State != WorkState.Idle && members.Find(status.Host.Node) is not null) continue;
            records.Remove(key);
            lasted.Remove(key);
            RemoveFromDisk(key, turn);
        }
    }
}
