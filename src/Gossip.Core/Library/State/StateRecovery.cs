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
    Instant? since, retryAt;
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

    /// <summary>Whether it may go on without acknowledged writes.</summary>
    public bool AcceptsLoss { get; init; }

    public void Advance(Turn turn)
    {
        since ??= turn.Monotonic;
        if (Entries is not null || SupersededBy > 0) return;
        if (source is { } from ? !IsLive(from.Node) : turn.Monotonic >= retryAt) Restart();
        if (source is not null) return;
        retryAt ??= turn.Monotonic + RetryAfter + host.Members.Timeout(RetryAfter);
        NodeId[] asked = [.. Hosts().Where(IsLive)];
        foreach (var node in asked.Where(node => !requests.ContainsKey(node))) Seal(node, turn);
        if (!responses.ContainsKey(host.Members.Self) || !MayChoose(asked, turn)) return;
        var best = responses.Aggregate((a, b) => b.Value.Point > a.Value.Point ? b : a);
        if (host.Server.CopyOf(group) is var own && own.Point >= best.Value.Point) (Entries, Point) = (own.Snapshot(), own.Point);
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
        var others = !isSearching ? [] : host.Auction.Candidates(group, GroupRules.None, Protocol.Groups)
            .OrderBy(one => one.Rank).Take(MaxSearched).Select(one => one.Member.Id);
        return record.InSync.Select(holder => holder.Id).Append(host.Members.Self).Union(others);
    }

    bool MayChoose(NodeId[] asked, Turn turn)
    {
        var hasRecent = responses.Values.Any(response => response.Point >= record.Floor);
        if (hasRecent && record.InSync.Any(holder => responses.TryGetValue(holder.Id, out var its) && its.Start == holder.Start))
            return true;
        if (!Array.TrueForAll(asked, responses.ContainsKey)) return false;
        var missing = string.Join(", ", record.InSync.Where(holder => !responses.ContainsKey(holder.Id)).Select(holder => holder.Name));
        if (missing == "" && hasRecent) return true;
        if (!isSearching)
        {
            isSearching = true;
            wake(turn);
            return false;
        }
        var hasWaited = turn.Monotonic >= since + Grace;
        if (missing != "" && !hasWaited && record.InSync.Any(holder => !responses.ContainsKey(holder.Id) && MayReturn(holder.Id)))
            return Wait($"it waits for {missing}, which may have the latest writes");
        if (!hasRecent && !AcceptsLoss)
        {
            IsLost = missing == "";
            var cause = IsLost ? "no host has its latest writes any more. Restore" : $"only {missing} can have it. Start that, restore";
            return Wait($"{cause} a backup, or set AcceptLoss to continue with what is left");
        }
        turn.Note(hasRecent
            ? new NodeNote(NoteLevel.Warning, "StateRecovered", group, $"continues without {missing}, from a host that has restarted. "
                + "If that host's disk was restored from a copy, the writes of the last seconds may be lost")
            : new NodeNote(NoteLevel.Warning, "StateLossAccepted", group, "continues without some or all acknowledged writes"));
        return true;
    }

    bool Wait(string why)
    {
        Why = why;
        return false;
    }

    void Seal(NodeId node, Turn turn) =>
        requests[node] = host.Request(node, new StateRequest(StateStep.Seal, group, epoch), turn, (response, later) =>
        {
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

    bool MayReturn(NodeId node) => !host.Members.IsDeleted(node) && host.Members.Find(node)?.State != MemberState.Left;
}
