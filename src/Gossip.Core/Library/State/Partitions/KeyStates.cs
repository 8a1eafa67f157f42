using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.State;

/// <summary>
/// Executes operations on the states of one partition, for its owner. A caller that has had no response sends the same operations again,
/// perhaps to the next owner, so each takes effect once however often it is executed.
/// </summary>
/// <param name="append">Changes the copy, atomically.</param>
/// <param name="checkSize">See <see cref="HostQuota.Check"/>.</param>
sealed class KeyStates(StateCopy copy, Action<StateEntry[]> append, Func<long, long, StateFailed?> checkSize)
{
    /// <summary>Restores that were given up leave their pages, so only the latest few are kept.</summary>
    const int MaxStaged = 8;

    readonly List<(long Id, List<StateEntry> Entries)> staged = [];

    public KeyHeader? HeaderOf(string group) => copy.Find(group) is { } entry ? KeyHeader.Read(entry.Value) : null;

    /// <summary>Stops after a failure, and when the response is full.</summary>
    public KeyResponse Execute(KeyRequest request, NodeId sender)
    {
        List<Reply> results = [];
        var bytes = 0;
        foreach (var operation in request.Operations)
        {
            var result = Execute(request, operation, sender);
            bytes += (result as StateResult)?.Entries.Sum(entry => entry.Size) ?? 0;
            if (bytes > StateLimits.MessageBytes && results.Count > 0) break;

            results.Add(result);
            if (result is StateFailed) break;
        }

        return new KeyResponse([.. results]);
    }

    /// <summary>Replaces all entries of a state, and its header.</summary>
    public void Replace(string group, KeyHeader header, IReadOnlyCollection<StateEntry> entries)
    {
        header = header with { Bytes = entries.Sum(entry => (long)entry.Size) };
        append([.. Removals(group), .. Wrap(group, entries), header.ToEntry(group)]);
    }

    Reply Execute(KeyRequest request, KeyOperation operation, NodeId sender)
    {
        var group = request.Group;
        var header = HeaderOf(group);
        switch (operation.Action)
        {
            case KeyAction.Find:
                return Found(group, header);
            case KeyAction.Stage or KeyAction.Restore:
                return Restore(request, operation, header);
            case KeyAction.Delete:
                if (header?.Token > request.Token) return StateOwner.NotOwner(group);
                if (header is not null) append([.. Removals(group), new StateEntry(group, default)]);
                return Found(group, header);
        }

        if (IsTaken(request, header)) return StateOwner.NotOwner(group);
        if (header is null && IsFull) return Full;

        var claimed = header?.Token == request.Token
            ? header with { IsMigrated = false }
            : new KeyHeader(request.Token, sender) { Bytes = header?.Bytes ?? 0, RestoreId = header?.RestoreId ?? 0 };
        if (operation.Action == KeyAction.Write) return Write(group, claimed, operation);

        // Even a read shuts out the former run, or that could still change what was read.
        if (claimed != header) append([claimed.ToEntry(group)]);
        return Read(group, operation);
    }

    bool IsFull => copy.States >= StateLimits.StatesInPartition;

    static StateFailed Full => new(StateFailure.TooLarge,
        $"its partition has {StateLimits.StatesInPartition} states, which is the limit. Call DeleteAsync for keys that are not needed");

    /// <summary>By a later run or a restore. Or the state is not as the run has left it, after a deletion or an accepted loss.</summary>
    static bool IsTaken(KeyRequest request, KeyHeader? header)
    {
        if (header is null || header.Token < request.Token) return request.Acknowledged is not null;
        return header.Token > request.Token || header.IsRevoked || header.Writes < request.Acknowledged;
    }

    StateResult Read(string group, KeyOperation operation)
    {
        var key = Partitions.KeyOf(group, operation.Key);
        if (operation.Action == KeyAction.Get) return copy.Find(key) is { } entry ? new([Partitions.Unwrap(entry)]) : StateResult.Empty;

        var after = operation.After is null ? null : Partitions.KeyOf(group, operation.After);
        return StateResult.PageOf(copy.List(key, after).Select(Partitions.Unwrap));
    }

    Reply Write(string group, KeyHeader header, KeyOperation write)
    {
        if (write.Number == header.Rejected) return new StateFailed(StateFailure.TooLarge, "it would exceed the size limit of state");
        if (write.Number <= header.Writes) return StateResult.Empty;

        StateEntry[] changes = [.. Wrap(group, write.Changes)];
        var growth = copy.Growth(changes);
        header = header with { Writes = write.Number };
        if (checkSize(growth, header.Bytes) is { } tooLarge)
        {
            // The caller is told that nothing was written, so a repeat must not succeed either.
            append([(header with { Rejected = write.Number }).ToEntry(group)]);
            return tooLarge;
        }

        append([.. changes, (header with { Bytes = header.Bytes + growth }).ToEntry(group)]);
        return StateResult.Empty;
    }

    Reply Restore(KeyRequest request, KeyOperation page, KeyHeader? header)
    {
        var id = request.Token;
        if (page is { Action: KeyAction.Stage, Changes: [] }) return Found(request.Group, header);
        if (header?.RestoreId == id) return StateResult.Empty;
        if (header is null && IsFull) return Full;

        // This restore may have taken effect before the other, and must not do so again.
        if (page.Replaces != (header?.RestoreId ?? 0))
            return new StateFailed(StateFailure.NotOwner, "another restore or a deletion has changed it meanwhile. Run one at a time");

        var entries = staged.Find(one => one.Id == id).Entries ?? [];
        if (page.Number > entries.Count) return new StateFailed(StateFailure.Unavailable, "its partition has moved during the restore");
        if (page.Number == entries.Count) entries.AddRange(page.Changes);

        staged.RemoveAll(one => one.Id == id);
        if (page.Action == KeyAction.Stage)
        {
            if (staged.Count == MaxStaged) staged.RemoveAt(0);
            staged.Add((id, entries));
            return StateResult.Empty;
        }

        if (page.KeepsExisting && header is { Bytes: > 0 }) return Found(request.Group, header);

        var revoked = new KeyHeader(header?.Token ?? 0, header?.Host ?? NodeId.None) { RestoreId = id, IsRevoked = true };
        Replace(request.Group, revoked, entries);
        return StateResult.Empty;
    }

    IEnumerable<StateEntry> Removals(string group) =>
        copy.Find(group) is null ? [] : copy.List(Partitions.KeyOf(group, ""), after: null).Select(entry => entry with { Value = default });

    static IEnumerable<StateEntry> Wrap(string group, IEnumerable<StateEntry> entries) =>
        entries.Select(entry => entry with { Key = Partitions.KeyOf(group, entry.Key) });

    static StateResult Found(string group, KeyHeader? header) => header is null ? StateResult.Empty : new([header.ToEntry(group)]);
}
