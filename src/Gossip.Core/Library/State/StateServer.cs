using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>Keeps this host's copies, and does with them what their owners request.</summary>
sealed class StateServer(IMemberList members, OwnRecords records, Outbox outbox)
{
    sealed record Transfer(LogPoint Point, List<StateEntry> Entries);

    /// <summary>Longer than the pauses between the moves of a deploy.</summary>
    static readonly TimeSpan MovesEndAfter = TimeSpan.FromMinutes(2);

    readonly Dictionary<string, StateCopy> copies = new(StringComparer.Ordinal);
    readonly Dictionary<ObjectName, List<StateCopy>> byRegister = [];
    readonly Dictionary<(NodeId Peer, string Group, StateStep Step), Transfer> transfers = [];
    readonly MessageBatch<StateResponse> responses = new(members, outbox, response => response.IsLarge);
    (long Bytes, Instant At) dropped;

    /// <summary>The copies, by the register that has their records. Some are empty.</summary>
    public IReadOnlyDictionary<ObjectName, List<StateCopy>> ByRegister => byRegister;

    public int Count => copies.Count;

    /// <summary>Of all copies.</summary>
    public long Bytes { get; private set; }

    Action<long> OnGrowth => field ??= growth => Bytes += growth;

    /// <summary>Of the copies that it has dropped in moves that may still be going on.</summary>
    public long DroppedBytes(Instant now) => now < dropped.At + MovesEndAfter ? dropped.Bytes : 0;

    public StateCopy? Find(string group) => copies.GetValueOrDefault(group);

    public StateCopy CopyOf(string group)
    {
        if (Find(group) is { } known) return known;
        var copy = copies[group] = new StateCopy(group, records, OnGrowth);
        var register = GroupRecords.RegisterOf(group);
        if (!byRegister.TryGetValue(register, out var neighbours)) byRegister[register] = neighbours = [];
        neighbours.Add(copy);
        return copy;
    }

    public void Start(bool isDamaged, Turn turn)
    {
        foreach (var (key, record) in records.Held)
            if (StateCopy.GroupOf(key) is { } group) CopyOf(group).Load(key, record);
        if (!isDamaged) return;
        foreach (var copy in copies.Values)
        {
            copy.Distrust();
            copy.Save(turn);
        }
    }

    public void OnRequest(NodeId sender, StateRequest request, Turn turn)
    {
        var copy = CopyOf(request.Group);

        // The owner takes the silence for a failure, and replaces this copy.
        if (copy.IsFrozen && request.Epoch == copy.Point.Epoch && request.Step is StateStep.Append or StateStep.Install) return;

        var response = new StateResponse(request.Number, outbox.StartId, StateVerdict.Done, copy.Point);
        if (request.Step == StateStep.Seal) response = response with { Sources = copy.Sources };
        var isQuery = request.Step == StateStep.Read || request is { Step: StateStep.Seal, Epoch: 0 };
        if (!isQuery && !copy.TrySeal(request.Epoch))
            response = response with { Verdict = StateVerdict.Superseded, Point = new LogPoint(copy.Sealed, 0) };
        else if (request.Step == StateStep.Read) response = Read(sender, request, copy, response);
        else if (request.Step != StateStep.Seal)
        {
            var isDone = request.To.Epoch == request.Epoch
                && (request.Step == StateStep.Append ? TryAppend(request, copy) : TryInstall(sender, request, copy));
            if (isDone && members.Find(sender) is { } owner) copy.Sender = (sender, owner.Incarnation.Boot);
            response = response with { Verdict = isDone ? StateVerdict.Done : StateVerdict.Mismatch, Point = copy.Point };
        }
        copy.Save(turn);
        records.WhenDurable(turn, later => responses.Add(sender, response, later));
    }

    /// <summary>A copy may always move on to a later point, so this needs no owner.</summary>
    public void OnBundle(NodeId sender, in StateBundle bundle, Turn turn)
    {
        var verdict = StateVerdict.Done;
        List<(string Key, ReadOnlyMemory<byte> Value)> batch = [];
        foreach (var (page, sources) in bundle.Pages)
        {
            var copy = CopyOf(page.Group);
            copy.TrySeal(page.To.Epoch);
            if (copy.Point < page.To && !TryInstall(sender, page, copy)) verdict = StateVerdict.Mismatch;
            if (copy.Point >= page.To && copy.Point.Epoch == page.To.Epoch) copy.AddSources(sources);
            copy.SaveTo(batch);
        }
        if (batch.Count > 0) records.KeepAll(batch, turn);
        var response = new StateResponse(bundle.Number, outbox.StartId, verdict, default);
        records.WhenDurable(turn, later => responses.Add(sender, response, later));
    }

    /// <summary>To a call, which the owner of its partition has dealt with.</summary>
    public void Respond(NodeId caller, ulong number, StateVerdict verdict, KeyResponse outcome, Turn turn) =>
        responses.Add(caller, new StateResponse(number, outbox.StartId, verdict, default) { Outcome = outcome }, turn);

    public void Flush(Turn turn) => responses.Flush(turn);

    /// <summary>Drops a copy whose state was deleted, or that the record has gone past without it.</summary>
    public void Collect(StateCopy copy, GroupRecord record, Turn turn)
    {
        var isCurrent = copy.Point >= record.Floor || record.Lists(members.Self);
        if (copy.Point != default && (!isCurrent || record.Deleted.Contains(copy.Point)))
        {
            dropped = (Math.Min(DroppedBytes(turn.Monotonic) + copy.Bytes, StateLimits.HostBytes), turn.Monotonic);
            copy.Replace([], default);
            copy.Save(turn);
        }
        if (copy.Point != default || record.Epoch > 0 || !record.Deleted.Contains(copy.Sealed)) return;
        copies.Remove(copy.Group);
        byRegister[GroupRecords.RegisterOf(copy.Group)].Remove(copy);
    }

    public void OnGone(NodeId peer)
    {
        foreach (var key in transfers.Keys.Where(key => key.Peer == peer).ToArray()) transfers.Remove(key);
    }

    static bool TryAppend(in StateRequest request, StateCopy copy)
    {
        if (copy.Point.Matches(request.After) && request.To > request.After) copy.Append(request.Entries, request.To);
        return copy.Point == request.To;
    }

    bool TryInstall(NodeId sender, in StateRequest request, StateCopy copy)
    {
        // A repeated page may arrive after later changes.
        if (copy.Point >= request.To) return copy.Point == request.To;
        var key = (sender, request.Group, StateStep.Install);
        if (request.Offset == 0) transfers[key] = new Transfer(request.To, new List<StateEntry>(request.Entries.Length));
        if (!transfers.TryGetValue(key, out var transfer) || transfer.Point != request.To) return false;
        if (request.Offset != transfer.Entries.Count) return request.Offset < transfer.Entries.Count;
        transfer.Entries.AddRange(request.Entries);
        if (transfer.Entries.Count < request.Total) return true;
        transfers.Remove(key);
        copy.Replace(transfer.Entries, request.To);
        return true;
    }

    StateResponse Read(NodeId sender, in StateRequest request, StateCopy copy, StateResponse response)
    {
        var key = (sender, request.Group, StateStep.Read);
        if (request.Offset == 0) transfers[key] = new Transfer(copy.Point, [.. copy.Snapshot()]);
        if (!transfers.TryGetValue(key, out var transfer)) return response with { Verdict = StateVerdict.Mismatch };
        var page = StateEntry.Page(transfer.Entries.Skip(request.Offset));
        if (request.Offset + page.Length >= transfer.Entries.Count) transfers.Remove(key);
        return response with { Point = transfer.Point, Total = transfer.Entries.Count, Entries = page };
    }
}
