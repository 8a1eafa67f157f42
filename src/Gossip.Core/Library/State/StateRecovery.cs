using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>
/// Finds a copy with every acknowledged write. It seals the copies in the record, so that the former owner can acknowledge no more, until
/// one has responded that has not restarted, or all have. Then it fetches the furthest that it has heard of.
/// </summary>
/// <param name="epoch">0 for an export, which seals nothing.</param>
/// <param name="wake">Has the caller call <see cref="Advance"/> again.</param>
sealed class StateRecovery(string group, long epoch, GroupRecord record, StateHost host, Action<Turn> wake)
{
    /// <summary>Hosts that are asked without being in the record, since that may be lost or out of date.</summary>
    const int MaxSearched = 32;

    /// <summary>For a dead host with a copy, when the others have restarted. Longer than hosts take to start together.</summary>
    static readonly TimeSpan Grace = TimeSpan.FromSeconds(20);

    static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5);

    readonly Dictionary<NodeId, ulong> requests = [];
    readonly SortedDictionary<NodeId, StateResponse> responses = [];
    readonly List<StateEntry> fetched = [];
    Instant? retryAt, startedAt;
    (NodeId Node, LogPoint Point)? source;
    bool isSearching = record.InSync.Length == 0;

    /// <summary>The state at <see cref="Point"/>; null until it is here.</summary>
    public IReadOnlyList<StateEntry>? Entries { get; private set; }

    public LogPoint Point { get; private set; }

    /// <summary>The epoch of a copy that this one does not exceed; 0 if there is none.</summary>
    public long SupersededBy { get; private set; }

    /// <summary>Every copy that could have acknowledged writes has responded without them.</summary>
    public bool IsLost { get; private set; }

    /// <summary>For people: what it waits for.</summary>
    public string Why { get; private set; } = "its copies have not responded yet";

    /// <summary>No live host has the latest writes. One that is down still may.</summary>
    public bool IsMissing { get; private set; }

    /// <summary>Since when the missing hosts have been waited for.</summary>
    public Instant? Since { get; set; }

    /// <summary>Whether it may go on without acknowledged writes.</summary>
    public bool AcceptsLoss { get; set; }

    /// <summary>The operator has accepted this very loss, by its code or by a restore.</summary>
    public bool IsLossConfirmed { get; set; }

    public void Advance(Turn turn)
    {
        Since ??= turn.Monotonic;
        startedAt ??= turn.Monotonic;
        if (Entries is not null || SupersededBy > 0) return;
        if (source is { } from ? !IsLive(from.Node) : turn.Monotonic >= retryAt) Restart();
        if (source is not null) return;
        retryAt ??= turn.Monotonic + RetryAfter + host.Members.Timeout(RetryAfter);
        NodeId[] asked = [.. Hosts().Where(IsLive)];
        foreach (var node in asked.Where(node => !requests.ContainsKey(node))) Seal(node, turn);
        if (!responses.ContainsKey(host.Members.Self) || !MayChoose(asked, turn)) return;
        var best = responses.Aggregate((a, b) => b.Value.Point > a.Value.Point ? b : a);
        var own = host.Server.CopyOf(group);
        if (record.Deleted.Contains(own.Point)) host.Server.Collect(own, record, turn);
        if (own.Point >= best.Value.Point) (Entries, Point) = (own.Snapshot(), own.Point);
        else
        {
            source = (best.Key, best.Value.Point);
            Why = $"it is being copied from {host.Members.NameOf(best.Key)}";
            Fetch(turn);
        }
    }

    public void Cancel()
    {
        foreach (var number in requests.Values) host.Cancel(number);
        requests.Clear();
    }

    IEnumerable<NodeId> Hosts()
    {
        var others = !isSearching ? [] : Nearest(GroupRecords.PlacementKey(group));
        return record.InSync.Select(holder => holder.Id).Append(host.Members.Self).Union(others);

        IEnumerable<NodeId> Nearest(string key) => host.Auction.Candidates(key, GroupRules.None)
            .Where(one => !host.Auction.IsHung(one.Member)).OrderBy(one => one.Rank).Take(MaxSearched).Select(one => one.Member.Id);
    }

    bool MayChoose(NodeId[] asked, Turn turn)
    {
        var hasRecent = responses.Values.Any(response => response.Point >= record.Floor);
        if (hasRecent && Array.Exists(record.InSync, HasCopyOf)) return true;
        if (!Array.TrueForAll(asked, node => responses.ContainsKey(node) || IsHung(node))) return false;
        var missing = string.Join(", ", record.InSync.Where(holder => !responses.ContainsKey(holder.Id)).Select(holder => holder.Name));
        if (missing == "" && hasRecent) return true;
        if (!isSearching)
        {
            isSearching = true;
            wake(turn);
            return false;
        }
        // An owner that never opened its epoch has recovered the state before.
        if (responses.Values.Any(response => response.Point.Epoch > record.Floor.Epoch)) return true;

        // If no holder has responded, it may be this host that was cut off, and is about to see them again.
        var mayBeCutOff = hasRecent && !record.InSync.Any(holder => responses.ContainsKey(holder.Id));
        if (mayBeCutOff && !host.Members.Authority.MayProceed) startedAt = turn.Monotonic;
        var hasWaited = turn.Monotonic >= (mayBeCutOff ? startedAt : Since) + Grace;
        if (missing != "" && !hasWaited && record.InSync.Any(holder => !responses.ContainsKey(holder.Id) && MayReturn(holder.Id)))
            return Wait($"it waits for {missing}, which may have the latest writes");
        IsMissing = !hasRecent && !AcceptsLoss && !IsLossConfirmed;
        if (IsMissing)
        {
            IsLost = missing == "";
            var cause = IsLost
                ? "no host has its latest writes any more:"
                : $"only {missing} can have it. If such a host still runs or has a DataFolder, bring it back. Otherwise";
            return Wait($"{cause} {host.Losses.Remedy(record)}");
        }

        if (hasRecent)
            host.Losses.Warn("StateRecovered", group, $"continues without {missing}, from a host that has restarted. "
                + "If that host's disk was restored from a copy, the writes of the last seconds may be lost", turn);
        else host.Losses.OnAccepted(group, IsLossConfirmed, turn);
        return true;
    }

    /// <summary>Whether that very process has responded, or a host to which it has handed over its copy.</summary>
    bool HasCopyOf(CopyHolder holder) =>
        (responses.TryGetValue(holder.Id, out var its) && its.Start == holder.Start)
        || responses.Values.Any(response => response.Point.Epoch == record.Floor.Epoch && response.Sources.Contains(holder.Start));

    bool Wait(string why)
    {
        Why = why;
        return false;
    }

    void Seal(NodeId node, Turn turn) =>
        requests[node] = host.Request(node, new StateRequest(StateStep.Seal, group, epoch), turn, (response, later) =>
        {
            if (response.Verdict == StateVerdict.Done && record.Deleted.Contains(response.Point))
                response = response with { Point = default };

            // A copy that has this very epoch is from before the record was lost.
            if (response.Verdict == StateVerdict.Superseded || (epoch > 0 && response.Point.Epoch >= epoch))
                SupersededBy = response.Point.Epoch;
            else responses[node] = response;
            wake(later);
        });

    void Fetch(Turn turn)
    {
        var (node, expected) = source!.Value;
        host.Cancel(requests.GetValueOrDefault(node));
        var request = new StateRequest(StateStep.Read, group, epoch) { Offset = fetched.Count };
        requests[node] = host.Request(node, request, turn, (page, later) =>
        {
            // An export reads a copy that goes on changing.
            var isExpected = epoch == 0 && fetched.Count == 0 ? page.Point >= expected : page.Point == expected;
            if (page.Verdict != StateVerdict.Done || !isExpected) Restart();
            else
            {
                source = (node, page.Point);
                fetched.AddRange(page.Entries);
                if (fetched.Count < page.Total) Fetch(later);
                else (Entries, Point) = (fetched, page.Point);
            }
            wake(later);
        });
    }

    /// <summary>A host that has responded may have come back with another disk since.</summary>
    void Restart()
    {
        Cancel();
        responses.Clear();
        fetched.Clear();
        (source, retryAt) = (null, null);
    }

    bool IsLive(NodeId node) => node == host.Members.Self || host.Members.Find(node) is { IsLive: true };

    bool IsHung(NodeId node) => host.Members.Find(node) is { } member && host.Auction.IsHung(member);

    bool MayReturn(NodeId node) => !host.Members.IsDeleted(node) && host.Members.Find(node)?.State != MemberState.Left;
}
