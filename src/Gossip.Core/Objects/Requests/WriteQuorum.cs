using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Requests;

/// <summary>
/// Finds out whether this node is on the leading side right now, because the member list shows a cut only after seconds. It reads an
/// object from other nodes until those that have responded would lead. Any two such sets share a node, so a write that one set has been
/// given is found through the next.
/// </summary>
/// <param name="count">Counts the live members that match, as <see cref="AuthorityWatch.Count"/> does.</param>
sealed class WriteQuorum(IMemberList members, WriteOrder order, HomeClient client, Func<Func<Member, bool>, Authority> count)
{
    /// <summary>
    /// If the first six regular nodes after a name respond, no more are asked, so a write's cost does not grow with the cluster.
    /// Six are a majority of up to 11 nodes. In a larger cluster, all six are on the smaller side for at most one name in 64.
    /// </summary>
    const int Nearest = 6;

    /// <summary>A write may be a megabyte, and go over a slow link.</summary>
    static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(3);

    sealed record Poll(ObjectName Name, ObjectDelta Delta, List<Member> Nearest, Action<Authority, Turn> Then)
    {
        public HashSet<NodeId> Present { get; } = []; // never enumerated
        public HashSet<NodeId> Asked { get; } = []; // never enumerated
        public int Pending { get; set; }
        public bool IsWidened { get; set; }
        public bool IsOver { get; set; }
    }

    /// <param name="present">Nodes that need not be asked, because they respond to a request of their own.</param>
    /// <param name="delta">What this node has of the object, and any rows that each node is to merge first.</param>
    /// <param name="then">Gets the count of this side. It runs at once if no response is needed.</param>
    public void Ask(ObjectName name, IEnumerable<Member> present, ObjectDelta delta, Turn turn, Action<Authority, Turn> then)
    {
        var poll = new Poll(name, delta, order.Successors(name, Nearest, Counts), then);
        if (!members.Authority.Leads || poll.Nearest.Count == 0)
        {
            then(members.Authority, turn);
            return;
        }
        poll.Present.Add(members.Self);
        foreach (var member in present) poll.Present.Add(member.Id);
        if (!SideOf(poll).Leads) Send(poll, poll.Nearest, turn);
        Decide(poll, turn);
    }

    /// <summary>A large cluster's roster is a sample, and its other nodes cannot add to a majority.</summary>
    bool Counts(Member member) => !member.IsGuest && (members.Roster is not { Exists: true } roster || roster.Has(member.Id));

    void Send(Poll poll, List<Member> nodes, Turn turn)
    {
        var timeout = poll.Delta.Rows.IsEmpty ? HomeClient.Timeout : WriteTimeout;
        foreach (var node in nodes)
        {
            if (poll.Present.Contains(node.Id) || !poll.Asked.Add(node.Id)) continue;
            poll.Pending++;
            var withLag = timeout + members.LagWith(node.Id);
            client.Poll(poll.Name, node, poll.Delta, withLag, turn, (call, later) => OnFinished(poll, call, later));
        }
    }

    void OnFinished(Poll poll, HomeCall call, Turn turn)
    {
        if (poll.IsOver) return;
        poll.Pending--;
        if (call.HasResponded) poll.Present.Add(call.Home.Id);
        Decide(poll, turn);
    }

    void Decide(Poll poll, Turn turn)
    {
        var side = SideOf(poll);
        if (!side.Leads && poll is { Pending: 0, IsWidened: false })
        {
            poll.IsWidened = true;
            Send(poll, order.Successors(poll.Name, int.MaxValue, Counts), turn);
        }
        if (!side.Leads && poll.Pending > 0) return;
        poll.IsOver = true;
        poll.Then(side, turn);
    }

    Authority SideOf(Poll poll) => poll.Nearest.Count == Nearest && poll.Nearest.TrueForAll(node => poll.Present.Contains(node.Id))
        ? members.Authority
        : count(member => poll.Present.Contains(member.Id));
}
