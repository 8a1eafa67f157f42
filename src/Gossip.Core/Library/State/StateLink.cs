using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>Keeps the copy of one process level with the owner's: by a snapshot if it differs, and then one append at a time.</summary>
/// <param name="from">Where the owner's copy is now.</param>
sealed class StateLink(string group, long epoch, Member peer, LogPoint from, StateHost host, Action<Turn> wake)
{
    readonly Queue<(StateEntry[] Changes, int Bytes, LogPoint To, long Call)> unsent = [];
    LogPoint sent = from;
    StateEntry[]? snapshot;
    int offset;
    ulong? request, start;
    Instant? unansweredSince;

    public Member Peer => peer;

    /// <summary>Valid once the peer has responded.</summary>
    public CopyHolder Holder => new(peer.Name, start ?? 0);

    /// <summary>What the peer's disk has of this epoch; null until it has caught up once.</summary>
    public LogPoint? Point { get; private set; }

    /// <summary>The peer has accepted this epoch after the owner's calls up to this one, and stored their changes.</summary>
    public long Confirmed { get; private set; } = -1;

    /// <summary>The peer's process has ended.</summary>
    public bool IsBroken { get; private set; }

    /// <inheritdoc cref="StateRecovery.SupersededBy"/>
    public long SupersededBy { get; private set; }

    public bool IsInstalling => snapshot is not null;

    public Instant? WaitsSince => request is { } number ? host.WaitsSince(number) : unansweredSince;

    public void Append(StateEntry[] changes, LogPoint to, long call)
    {
        if (!IsBroken) unsent.Enqueue((changes, changes.Sum(change => change.Size), to, call));
    }

    /// <param name="calls">The owner's latest call.</param>
    public void Flush(long calls, Turn turn)
    {
        if (host.Members.Find(peer.Id) is not { IsLive: true } now || now.Incarnation.Boot != peer.Incarnation.Boot) Close();
        if (IsBroken || request is not null || (Confirmed >= calls && unsent.Count == 0)) return;

        // Only a snapshot can take several messages, and still be applied at once.
        if (snapshot is null && unsent.TryPeek(out var first) && first.Bytes > StateLimits.AppendBytes) TakeSnapshot();
        if (snapshot is not null)
        {
            var page = new StateRequest(StateStep.Install, group, epoch) { To = sent, Offset = offset, Total = snapshot.Length };
            Send(page with { Entries = StateEntry.Page(snapshot.Skip(offset)) }, -1, turn);
            return;
        }
        var (append, bytes) = (new StateRequest(StateStep.Append, group, epoch) { After = sent }, 0);
        List<StateEntry> changes = [];
        while (unsent.TryPeek(out var next) && ((bytes += next.Bytes) <= StateLimits.MessageBytes || sent == append.After))
        {
            changes.AddRange(unsent.Dequeue().Changes);
            sent = next.To;
        }
        Send(append with { To = sent, Entries = [.. changes] }, unsent.TryPeek(out var left) ? left.Call - 1 : calls, turn);
    }

    public void Close()
    {
        unansweredSince = WaitsSince;
        if (request is { } number) host.Cancel(number);
        (IsBroken, request, snapshot) = (true, null, null);
        unsent.Clear();
    }

    void Send(StateRequest message, long covers, Turn turn)
    {
        request = host.Request(peer.Id, message, turn, (response, later) =>
        {
            request = null;
            OnResponse(message, covers, response);
            wake(later);
        });
    }

    void TakeSnapshot()
    {
        var own = host.Server.CopyOf(group);
        snapshot = own.Snapshot();
        offset = 0;
        sent = own.Point;
        unsent.Clear();
    }

    void OnResponse(in StateRequest message, long covers, in StateResponse response)
    {
        if (response.Verdict == StateVerdict.Superseded) SupersededBy = response.Point.Epoch;
        if (SupersededBy > 0 || (start ??= response.Start) != response.Start) Close();
        else if (response.Verdict == StateVerdict.Mismatch) TakeSnapshot();
        else if (response.Point == message.To) (snapshot, Point, Confirmed) = (null, message.To, Math.Max(Confirmed, covers));
        else offset += message.Entries.Length;
    }
}
