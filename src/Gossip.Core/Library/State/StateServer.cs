using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>Keeps this host's copies, and does with them what their owners request.</summary>
sealed class StateServer(IMemberList members, OwnRecords records, Outbox outbox)
{
    sealed record Transfer(LogPoint Point, List<StateEntry> Entries);

    readonly SortedDictionary<string, StateCopy> copies = new(StringComparer.Ordinal);
    readonly Dictionary<(NodeId Peer, string Group, StateStep Step), Transfer> transfers = [];

    /// <summary>The groups of which it has stored anything.</summary>
    public IEnumerable<string> Groups => copies.Where(copy => copy.Value.Point != default).Select(copy => copy.Key);

    public StateCopy? Find(string group) => copies.GetValueOrDefault(group);

    public StateCopy CopyOf(string group) => Find(group) ?? (copies[group] = new StateCopy(group, records));

    public long CountBytes() => copies.Values.Sum(copy => copy.Bytes);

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
        var response = new StateResponse(request.Number, outbox.StartId, StateVerdict.Done, copy.Point);
        var isQuery = request.Step == StateStep.Read || request is { Step: StateStep.Seal, Epoch: 0 };
        if (!isQuery && !copy.TrySeal(request.Epoch))
            response = response with { Verdict = StateVerdict.Superseded, Point = new LogPoint(copy.Sealed, 0) };
        else if (request.Step == StateStep.Read) response = Read(sender, request, copy, response);
        else if (request.Step != StateStep.Seal)
        {
            var isDone = request.To.Epoch == request.Epoch
                && (request.Step == StateStep.Append ? TryAppend(request, copy) : TryInstall(sender, request, copy));
            response = response with { Verdict = isDone ? StateVerdict.Done : StateVerdict.Mismatch, Point = copy.Point };
        }
        copy.Save(turn);
        records.WhenDurable(turn, later => members.SendInOrder(outbox, sender, response, later));
    }

    /// <summary>Drops a copy that the record has gone past without it.</summary>
    public void Collect(string group, GroupRecord record, Turn turn)
    {
        if (Find(group) is not { } copy || copy.Point == default || copy.Point >= record.Floor || record.Lists(members.Self)) return;
        copy.Replace([], default);
        copy.Save(turn);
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
        if (request.Offset == 0) transfers[key] = new Transfer(request.To, []);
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
