using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>Sends a stopping host's copies to one peer, many in each message.</summary>
/// <param name="onIdle">Called when it has nothing more to send.</param>
sealed class BundleSender(Member peer, StateHost host, Action<Turn> onIdle)
{
    sealed record Snapshot(StateCopy Copy, LogPoint Point, StateEntry[] Entries, ulong[] Sources);

    const int MaxWindow = 16;

    /// <summary>
    /// The window grows while responses are this quick. A busy peer takes over a second even for one bundle. Much longer would hold up
    /// the votes and queue items that share the stream.
    /// </summary>
    static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(3);

    readonly PriorityQueue<StateCopy, (int Rank, int Place)> unsent = new();
    readonly HashSet<StateCopy> underWay = []; // looked up only
    readonly Dictionary<StateCopy, LogPoint> delivered = []; // looked up only
    readonly List<ulong> requests = [];
    Snapshot? current;
    int offset, window = 2;

    public Member Peer => peer;

    public bool IsBusy => requests.Count > 0;

    /// <summary>Whether the peer's disk has the copy as it is now.</summary>
    public bool Has(StateCopy copy) => delivered.GetValueOrDefault(copy) == copy.Point;

    /// <param name="rank">Lower ones go first.</param>
    public void Add(StateCopy copy, int rank) => unsent.Enqueue(copy, (rank, unsent.Count));

    public void ClearQueue() => unsent.Clear();

    public void Cancel() => requests.ForEach(host.Cancel);

    public void Flush(Turn turn)
    {
        while (requests.Count < window && (current ??= TakeNext()) is not null) SendBundle(turn);
    }

    void SendBundle(Turn turn)
    {
        List<StatePage> pages = [];
        List<Snapshot> completed = [];
        for (var bytes = 0; bytes < StateBundle.TargetBytes && pages.Count < StateBundle.MaxPages;)
        {
            current ??= TakeNext();
            if (current is not var (copy, point, all, sources)) break;
            var entries = StateEntry.Page(all.Skip(offset));
            var install = new StateRequest(StateStep.Install, copy.Group, point.Epoch) { To = point, Offset = offset, Total = all.Length };
            pages.Add(new StatePage(install with { Entries = entries }, sources));
            bytes += entries.Sum(entry => entry.Size);
            offset += entries.Length;
            if (offset < all.Length) continue;
            completed.Add(current);
            current = null;
        }
        var sentAt = turn.Monotonic;
        requests.Add(host.SendBundle(peer.Id, [.. pages], turn, (response, later) => OnResponse(response, completed, sentAt, later)));
    }

    Snapshot? TakeNext()
    {
        offset = 0;
        while (unsent.TryDequeue(out var copy, out _))
            if (copy.IsFrozen && !Has(copy) && underWay.Add(copy))
                return new Snapshot(copy, copy.Point, copy.Snapshot(), [host.Self.Start, .. copy.Sources.Take(StatePage.MaxSources - 1)]);
        return null;
    }

    void OnResponse(in StateResponse response, List<Snapshot> completed, Instant sentAt, Turn turn)
    {
        requests.Remove(response.Number);
        window = Math.Clamp(turn.Monotonic - sentAt < MaxDelay ? window + 1 : window - 1, 2, MaxWindow);
        foreach (var snapshot in completed)
        {
            underWay.Remove(snapshot.Copy);
            // Otherwise the peer lacks an earlier page, and the next plan sends these again.
            if (response.Verdict == StateVerdict.Done) delivered[snapshot.Copy] = snapshot.Point;
        }
        if (response.Verdict != StateVerdict.Done && current is not null)
        {
            underWay.Remove(current.Copy);
            current = null;
        }
        Flush(turn);
        if (!IsBusy) onIdle(turn);
    }
}
