using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Leases;

/// <summary>
/// Changes the voters' list for a user: the first list is simply written; each later one differs by one name and is decided by
/// a majority of the one before (see <see cref="Consent"/>). What another try may have decided is finished first.
/// </summary>
/// <remarks>
/// Inputs: <see cref="ChangeVoters"/>, <see cref="VoteReply"/>, the timer VoteDue. Outputs: <see cref="VoteAsk"/>, the list's cell,
/// replies.
/// </remarks>
sealed class VoterChange(Voter voter, VoterBook voters, IMemberList members, IRowWriter writer, Outbox outbox) : INodePart
{
    const int TriesMost = 10;

    /// <summary>More than a list can have changed without this node's hearing of it.</summary>
    const uint VersionsApart = 100;
    static readonly TimeSpan TryAgain = TimeSpan.FromMilliseconds(400);

    sealed class Try
    {
        /// <summary>Null when nobody waits for an answer.</summary>
        public required RequestId? Request { get; init; }
        public required VoterList Old { get; init; }
        public required ImmutableArray<string> Wanted { get; init; }
        public required Ballot Ballot { get; set; }
        public required ulong Number { get; init; }
        public required Inquiry Inquiry { get; init; }

        /// <summary>What is to be consented to; empty while promises are gathered.</summary>
        public ImmutableArray<string> Names { get; set; } = [];
        public SortedSet<NodeId> Consents { get; } = [];
        public Ballot Accepted { get; set; }
        public ImmutableArray<string> AcceptedNames { get; set; } = [];
        public ulong RoundMost { get; set; }
        public string Why { get; set; } = "they do not respond";
        public bool IsDecided { get; set; }
    }

    Try? open;
    ulong rounds;
    ulong numbers;

    /// <summary>The row of the last list that this node founded.</summary>
    public Uid Founded { get; private set; }

    public bool IsBusy => open is not null;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.VoteReply];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.VoteDue];

    public ReadOnlySpan<Type> Questions => new[] { typeof(ChangeVoters), typeof(FoundVoters) };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        if (open is { Request: null, IsDecided: false } && question is not ChangeVoters { Add: [], Remove: [] }) open = null; // users first
        if (question is ChangeVoters change) Change(change, id, turn);
        else if (((FoundVoters)question).Names is var names && !IsRefused(names, id, turn)) Found(id, new ChangeVoters(names, []), turn);
    }

    bool IsRefused(ImmutableArray<string> added, RequestId? id, Turn turn)
    {
        if (open is not null)
        {
            Reply(id, new Refused(RefusedBecause.Unavailable, "this node is already changing the voters: try again"), turn);
            return true;
        }
        foreach (var name in added)
        {
            var member = members.Find(NodeId.Of(name));
            if (member is { IsLive: true, IsGuest: false }) continue;
            Reply(id, member is { IsLive: true }
                ? new Refused(RefusedBecause.Invalid, $"{name} is a guest, which never votes: restart it with --guest=false first")
                : new Refused(RefusedBecause.NotFound, $"there is no live node {name}"), turn);
            return true;
        }
        return false;
    }

    /// <param name="id">Null when nobody waits for an answer.</param>
    public void Change(ChangeVoters change, RequestId? id, Turn turn)
    {
        if (change.Add.IsEmpty && change.Remove.IsEmpty)
        {
            Reply(id, voters.List is { } present ? new VotersAre(present.Version, present.Names) : new VotersAre(0, []), turn);
            return;
        }
        if (IsRefused(change.Add, id, turn)) return;
        if (voters.List is not { } list)
        {
            Found(id, change, turn);
            return;
        }
        var remaining = list.Names.Except(change.Remove, StringComparer.Ordinal);
        ImmutableArray<string> wanted = [.. remaining.Union(change.Add, StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        if (wanted.AsSpan().SequenceEqual(list.Names.AsSpan())) Reply(id, new VotersAre(list.Version, list.Names), turn);
        else if (wanted.IsEmpty || wanted.Length > VotersKind.Most || !VoterList.IsOneStep(list.Names, wanted))
            Reply(id, new Refused(
                RefusedBecause.Invalid, $"add or remove one voter at a time, and keep 1 to {VotersKind.Most}"), turn);
        else
        {
            var inquiry = new Inquiry(members, outbox, TryAgain, TriesMost);
            open = new Try { Request = id, Old = list, Wanted = wanted, Ballot = NewBallot(0), Number = ++numbers, Inquiry = inquiry };
            Ask(turn);
        }
    }

    /// <summary>Nobody responds about a version that is decided, so a try ends as soon as another list arrives.</summary>
    public void OnSettled(Turn turn)
    {
        if (open is not { IsDecided: false } || voters.List is not { } list || list.Says(open.Old)) return;
        End(Outcome(list.Version, list.Names, open.Wanted), turn);
    }

    static Reply Outcome(uint version, ImmutableArray<string> names, ImmutableArray<string> wanted) =>
        names.AsSpan().SequenceEqual(wanted.AsSpan())
            ? new VotersAre(version, names)
            : new Refused(
                RefusedBecause.Conflict, $"another change came first, and the voters are now {string.Join(", ", names)}: try again");

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (open is null || open.Number != timer.Subject || !open.Inquiry.IsWokenBy(timer) || open.IsDecided) return;
        if (open.Inquiry.IsGivenUp)
        {
            End(new Refused(RefusedBecause.Unavailable, string.Create(CultureInfo.InvariantCulture,
                $"{open.Consents.Count} of {open.Old.Names.Length} voters agree, {open.Old.Majority} needed: {open.Why}")), turn);
            return;
        }
        if (open.RoundMost > open.Ballot.Round)
        {
            open.Ballot = NewBallot(open.RoundMost); // another's try came between: from the start, after it
            open.Names = [];
            open.Consents.Clear();
        }
        Ask(turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var reader = new MessagePackReader(message.Body);
        var reply = VoteReply.Read(ref reader);
        if (open is null || open.IsDecided || reply.Version != open.Old.Version + 1 || reply.Ballot != open.Ballot) return;
        if (reply.ForNames == open.Names.IsEmpty || !open.Old.Has(message.Sender)) return;
        if (!reply.Consents)
        {
            open.RoundMost = Math.Max(open.RoundMost, reply.Promised.Round);
            open.Why = reply.Why.Length > 0 ? $"{members.Find(message.Sender)?.Name} {reply.Why}" : "another change is under way";
            return;
        }
        if (!reply.ForNames && !reply.Names.IsEmpty && reply.Accepted.CompareTo(open.Accepted) > 0)
            (open.Accepted, open.AcceptedNames) = (reply.Accepted, reply.Names);
        if (!open.Consents.Add(message.Sender) || open.Consents.Count < open.Old.Majority) return;
        if (open.Names.IsEmpty)
        {
            if (open.AcceptedNames.IsEmpty && !open.Old.Has(members.Self)) voter.OnOutsideLatestList();
            open.Names = open.AcceptedNames.IsEmpty ? open.Wanted : open.AcceptedNames;
            open.Consents.Clear();
            Ask(turn);
        }
        else Publish(turn);
    }

    /// <summary>
    /// The first list needs nobody's consent. Say it once, while the cluster is whole: two partitions could each make one.
    /// </summary>
    public void Found(RequestId? id, ChangeVoters change, Turn turn)
    {
        ImmutableArray<string> names = [.. change.Add.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        if (names.Length is 0 or > VotersKind.Most || !change.Remove.IsEmpty)
        {
            Reply(id, new Refused(RefusedBecause.Invalid, $"name from 1 to {VotersKind.Most} voters"), turn);
            return;
        }
        // Whoever still counts by a list that this one replaces shall have none of its versions.
        var version = voters.List is { } old ? old.Version + VersionsApart : 1;
        if (voters.List is not null) members.Roster?.Recover();
        foreach (var replaced in voters.Rows.ToArray()) writer.Remove(replaced, turn);
        var row = writer.Create(RowKind.Object, [(Fields.Birth, new ObjectBirth(VotersKind.Name, "gossip.dev/v1").ToBytes())], turn);
        Founded = row;
        if (voters.List is { Cluster: var cluster })
            writer.Raise(row, Fields.ClusterId, 1, Encoding.UTF8.GetBytes(cluster.ToString(CultureInfo.InvariantCulture)), turn);
        writer.Raise(row, Fields.Voters, version, VoterList.Write(names), turn,
            (_, later) => Reply(id, new VotersAre(version, names), later));
    }

    void Publish(Turn turn)
    {
        var decided = open!;
        Check.That(!decided.IsDecided && !decided.Names.IsEmpty);
        Check.That(2 * decided.Consents.Count(decided.Old.Has) > decided.Old.Names.Length);
        decided.IsDecided = true;
        if (voters.List is not { } list || list.Row != decided.Old.Row)
        {
            End(new Refused(RefusedBecause.Conflict, "another voter list was created first"), turn);
            return;
        }
        var version = decided.Old.Version + 1;
        writer.Raise(list.Row, Fields.Voters, version, VoterList.Write(decided.Names), turn,
            (_, later) => End(Outcome(version, decided.Names, decided.Wanted), later));
    }

    void End(Reply reply, Turn turn)
    {
        var ended = open!;
        open = null;
        Reply(ended.Request, reply, turn);
    }

    static void Reply(RequestId? asker, Reply reply, Turn turn)
    {
        if (asker is { } id) turn.Reply(id, reply);
    }

    Ballot NewBallot(ulong after) => new(rounds = Math.Max(rounds, after) + 1, members.Self, outbox.StartId);

    void Ask(Turn turn)
    {
        var asked = open!;
        NodeId[] silent = [.. asked.Old.Ids.Where(id => !asked.Consents.Contains(id))];
        asked.Inquiry.Ask(silent, new VoteAsk(asked.Old.Version + 1, asked.Ballot, asked.Names), turn);
        asked.Inquiry.Wake(NodeTimerKind.VoteDue, asked.Number, turn);
    }
}
