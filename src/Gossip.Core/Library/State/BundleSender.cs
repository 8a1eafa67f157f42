using Gossip.Core.Membership;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>Sends a stopping host's copies to one peer, many in each message.</summary>
/// <param name="onIdle">Called when it has nothing more to send.</param>
sealed class BundleSender(Member peer, StateHost host, Action<Turn> onIdle)
{
    sealed record Snapshot(StateCopy Copy, LogPoint Point, StateEntry[] Entries, ulong[] Sources);

    readonly Queue<StateCopy> unsent = [];
    readonly Dictionary<StateCopy, LogPoint> delivered = []; // looked up only
    Snapshot? current;
    int offset;
    ulong? request;

    public Member Peer => peer;

    public bool IsBusy => request is not null;

    /// <summary>Whether the peer's disk has the copy as it is now.</summary>
    public bool Has(StateCopy copy) => delivered.GetValueOrDefault(copy) == copy.Point;

    public void Add(StateCopy copy) => unsent.Enqueue(copy);

    public void ClearQueue() => unsent.Clear();

    public void Cancel() => host.Cancel(request ?? 0);

    public void Flush(Turn turn)
    {
        if (IsBusy) return;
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
        if (pages.Count > 0)
            request = host.SendBundle(peer.Id, [.. pages], turn, (response, later) => OnResponse(response.Verdict, completed, later));
    }

    Snapshot? TakeNext()
    {
        offset = 0;
        while (unsent.TryDequeue(out var copy))
            if (copy.IsFrozen && !Has(copy))
                return new Snapshot(copy, copy.Point, copy.Snapshot(), [host.Self.Start, .. copy.Sources.Take(StatePage.MaxSources - 1)]);
        return null;
    }

    void OnResponse(StateVerdict verdict, List<Snapshot> completed, Turn turn)
    {
        request = null;
        if (verdict == StateVerdict.Done)
            foreach (var snapshot in completed) delivered[snapshot.Copy] = snapshot.Point;
        else current = null; // The peer lacks an earlier page. The next plan sends these again.
        Flush(turn);
        if (!IsBusy) onIdle(turn);
    }
}
