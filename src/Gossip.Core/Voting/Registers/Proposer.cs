using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Registers;

/// <summary>
/// Reads and writes registers for whoever asks this node: a proposer of CASPaxos. It has most voters promise, applies the request to the
/// latest state that they tell, and has most of them take the outcome. A read in which most already have the same is over after one
/// question.
/// </summary>
/// <remarks>Inputs: requests, <see cref="RegisterReply"/>, the timer RegisterDue. Outputs: <see cref="RegisterAsk"/>, replies.</remarks>
sealed class Proposer(VoterBook voters, IMemberList members, Catalog objects, IRowWriter writer, Mirror mirror, Outbox outbox) : INodePart
{
    /// <summary>How long a request may take: half of what Kubernetes' electors give a renewal.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>A datagram may be lost; a disk may take its time.</summary>
    static readonly TimeSpan SayAgain = TimeSpan.FromMilliseconds(150);
    const int SaysMost = 4;

    /// <summary>Requests that may wait for others about the same register.</summary>
    const int QueueMost = 256;

    /// <summary>
    /// How long a promise is good for that came with a write: for an elector's next renewal, and for less time than a voter waits that has
    /// lost its disk.
    /// </summary>
    static readonly TimeSpan PromiseLasts = TimeSpan.FromSeconds(3);

    /// <summary>Registers that this node may write again without asking for promises.</summary>
    const int ReadyMost = 1024;

    /// <param name="State">That most voters have taken, when they promised <paramref name="Next"/>.</param>
    readonly record struct Ready(VoterList List, Ballot Next, RegisterState State, Instant Since);

    readonly Dictionary<ObjectName, Ready> ready = []; // looked up only
    readonly Dictionary<ulong, RegisterTry> open = []; // looked up only
    readonly Dictionary<ObjectName, Queue<RegisterTry>> busy = []; // looked up only
    ulong numbers, rounds;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.RegisterReply];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.RegisterDue];

    public ReadOnlySpan<Type> Questions => new[] { typeof(ReadObject) };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        if (StrongWrites.Check(question) is { } refused) turn.Reply(id, refused);
        else Take(question, id, turn);
    }

    /// <param name="id">Null when nobody waits for an answer.</param>
    public void Take(Request question, RequestId? id, Turn turn, Action<Reply, Turn>? then = null)
    {
        var name = StrongWrites.NameOf(question);
        var asked = new RegisterTry
        {
            Id = id, What = question, Name = name, Deadline = turn.Monotonic + Patience, At = writer.Tick(turn.Now), Then = then,
            Change = StableHash.Mix(StableHash.Mix(members.Self.Value, outbox.StartId), ++numbers),
        };
        if (!busy.TryGetValue(name, out var waiting))
        {
            busy.Add(name, []);
            Begin(asked, turn);
        }
        else if (waiting.Count < QueueMost || then is not null) waiting.Enqueue(asked); // A callback would retry at once.
        else Respond(asked, new Refused(RefusedBecause.Unavailable, $"{QueueMost} requests are already waiting for {name}"), turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (!open.TryGetValue(timer.Subject, out var asked)) return;
        if (asked.IsResting || HasExpired(asked, turn)) Begin(asked, turn);
        else if (!asked.Inquiry!.IsWokenBy(timer)) return;
        else if (!asked.Inquiry.IsGivenUp) Say(asked, turn);
        else
        {
            asked.HasTimedOut = true;
            Begin(asked, turn); // with a later ballot
        }
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var reader = new MessagePackReader(message.Body);
        var (reply, sender) = (RegisterReply.Read(ref reader), message.Sender);
        if (!open.TryGetValue(reply.Number, out var asked)) return;
        if (!asked.List!.Has(sender) || asked.Answers.ContainsKey(sender) || HasExpired(asked, turn)) return;
        var agrees = reply.Why.Length == 0 && (asked.Step == RegisterStep.Read || reply.Promised == asked.Ballot);
        if (agrees)
        {
            asked.Objections.Remove(sender);
            asked.Answers.Add(sender, reply);
            if (asked.Answers.Count >= Needed(asked)) GoOn(asked, turn);
            return;
        }
        asked.GreatestRound = Math.Max(asked.GreatestRound, reply.Promised.Number);
        asked.Objections[sender] = reply.Why.Length > 0 ? reply.Why : "is serving a concurrent write";
        if (asked.Objections.Count <= asked.List.Names.Length - Needed(asked)) return;
        // Two who write at one moment are in each other's way once, and then most likely not again.
        var jitter = StableHash.Mix(members.Self.Value, ++numbers) % 1024 / 1024.0;
        var wait = reply.Why.Length > 0 ? 100 : 4 << Math.Min(asked.Failures, 6);
        PutOff(asked, Timeouts.For(members.RoundTrip(sender), TimeSpan.FromMilliseconds(wait)) * (0.5 + jitter), turn);
    }

    /// <summary>Most must agree; all of them where something is to be forgotten for ever.</summary>
    static int Needed(RegisterTry asked) => asked.What is CollectRegister ? asked.List!.Names.Length : asked.List!.Majority;

    /// <summary>The next try, or the first.</summary>
    void Begin(RegisterTry asked, Turn turn)
    {
        asked.List = voters.List ?? asked.List;
        if (turn.Monotonic >= asked.Deadline)
        {
            End(asked, new Refused(RefusedBecause.Unavailable, Describe(asked)), turn);
            return;
        }
        if (asked.List is null)
        {
            PutOff(asked, SayAgain, turn);
            return;
        }
        asked.ExpiresAt = asked.Deadline;
        var isFirst = asked.Failures++ == 0;
        if (isFirst && asked.What is ReadObject) Step(asked, RegisterStep.Read, turn);
        else if (isFirst && asked.What is not CollectRegister && ready.Remove(asked.Name, out var promised)
            && ReferenceEquals(promised.List, asked.List) && turn.Monotonic < promised.Since + PromiseLasts)
        {
            asked.Ballot = promised.Next;
            if (promised.Since + Patience < asked.ExpiresAt) asked.ExpiresAt = promised.Since + Patience;
            Propose(asked, promised.State, turn);
        }
        else
        {
            asked.Ballot = NewBallot(asked);
            Step(asked, RegisterStep.Promise, turn);
        }
    }

    Ballot NewBallot(RegisterTry asked)
    {
        rounds = Math.Max(rounds, asked.GreatestRound) + 1;
        return Ballot.Of(asked.List!.Version, rounds, members.Self, outbox.StartId);
    }

    void Step(RegisterTry asked, RegisterStep step, Turn turn)
    {
        asked.Step = step;
        asked.IsResting = false;
        asked.Since = turn.Monotonic;
        asked.NextBallot = step == RegisterStep.Accept && asked.What is not CollectRegister ? NewBallot(asked) : default;
        Number(asked);
        asked.Answers.Clear();
        asked.Objections.Clear();
        asked.IsSlow = MayBeSlow(asked);
        asked.Inquiry = new Inquiry(members, outbox, asked.IsSlow ? 4 * SayAgain : SayAgain, SaysMost);
        Say(asked, turn);
    }

    static bool HasExpired(RegisterTry asked, Turn turn) => asked.IsSlow && turn.Monotonic >= asked.ExpiresAt;

    /// <summary>A large value goes by stream, where it may wait in line but is not lost. Early repeats would lengthen that line.</summary>
    bool MayBeSlow(RegisterTry asked) => asked.HasTimedOut || members.LagWith(members.Self) >= SaysMost * SayAgain
        || objects.Find(asked.Name)?.Strong?.Fields.Sum(one => one.Json.Length) > Limits.DatagramMessage;

    /// <summary>What answers an earlier number comes too late, and so does a timer of it.</summary>
    void Number(RegisterTry asked)
    {
        open.Remove(asked.Number);
        open.Add(asked.Number = ++numbers, asked);
    }

    void Say(RegisterTry asked, Turn turn)
    {
        NodeId[] silent = [.. asked.List!.Ids.Where(voter => !asked.Answers.ContainsKey(voter))];
        var state = asked.Step == RegisterStep.Accept ? asked.Next : default;
        var ask = new RegisterAsk(
            asked.Number, asked.Step, asked.List.Version, asked.Ballot, asked.Name, state, asked.NextBallot.Round);
        asked.Inquiry!.Ask(silent, ask, turn);
        asked.Inquiry.Wake(NodeTimerKind.RegisterDue, asked.Number, turn);
    }

    void PutOff(RegisterTry asked, TimeSpan wait, Turn turn)
    {
        Number(asked);
        asked.IsResting = true;
        turn.Wake(new NodeTimer(NodeTimerKind.RegisterDue, asked.Number), wait);
    }

    /// <summary>Enough of them have agreed to a step.</summary>
    void GoOn(RegisterTry asked, Turn turn)
    {
        Check.That(2 * asked.Answers.Keys.Count(asked.List!.Has) > asked.List.Names.Length); // Any two such sets share a voter.
        if (asked.Step == RegisterStep.Accept)
        {
            if (ready.Count == ReadyMost) ready.Clear();
            if (asked.NextBallot != default)
                ready[asked.Name] = new Ready(asked.List!, asked.NextBallot, asked.Next, asked.Since);
            Finish(asked, turn);
        }
        else if (asked.Step == RegisterStep.Promise) Propose(asked, Latest(asked), turn);
        else
        {
            var first = asked.Answers.Values.First().Accepted;
            if (asked.Answers.Values.All(answer => answer.Accepted == first))
            {
                // Most have taken it, so it was decided, and nothing later was before they were asked.
                (asked.Next, asked.Outcome) = Decide(asked, Latest(asked));
                Finish(asked, turn);
            }
            else Begin(asked, turn); // somebody writes, or did and died: it is decided by writing it again
        }
    }

    /// <summary>Most have promised the ballot, and this is the latest that they had.</summary>
    void Propose(RegisterTry asked, in RegisterState latest, Turn turn)
    {
        Check.That(asked.Ballot.Node == members.Self); // Only a ballot's owner proposes under it.
        if (asked.Proposed == 0 || latest.Change != asked.Change)
        {
            // A register that was forgotten meanwhile has its last version, and nobody knows any more whose that was.
            if (asked.Proposed != 0 && (latest.Version > asked.Proposed || latest.Version == asked.Proposed && latest.Change == 0))
            {
                End(asked, new Refused(RefusedBecause.Unavailable,
                    $"{asked.Name} was written concurrently, and this write may or may not have been applied: read it again"), turn);
                return;
            }
            (asked.Next, asked.Outcome) = Decide(asked, latest);
            if (asked.Next.Change == asked.Change) asked.Proposals[asked.Next.Version] = asked.Outcome;
        }
        else (asked.Next, asked.Outcome) = (latest, asked.Proposals[latest.Version]); // it is there already, from an earlier try
        if (asked.What is CollectRegister && !latest.IsEmpty) asked.Outcome = new Deleted(asked.Name); // it has an object again
        Step(asked, RegisterStep.Accept, turn);
    }

    /// <summary>What was taken by the latest ballot; where there is none, what the voters know of forgotten registers.</summary>
    static RegisterState Latest(RegisterTry asked)
    {
        var latest = asked.Answers.Values.First();
        foreach (var answer in asked.Answers.Values)
            if (latest.Accepted < answer.Accepted || latest.Accepted == answer.Accepted && answer.State.Version > latest.State.Version)
                latest = answer;
        return latest.State;
    }

    (RegisterState, Reply) Decide(RegisterTry asked, in RegisterState latest)
    {
        var parent = asked.What is not CreateObject create ? Uid.None
            : create.Parent != Uid.None || create.Name.Namespace.Length == 0 ? create.Parent
            : objects.Find(new ObjectName(NamespaceKind.Kind, "", create.Name.Namespace))?.Uid ?? Uid.None;
        return StrongWrites.Decide(asked.What, latest, asked.Change, asked.At, parent);
    }

    void Finish(RegisterTry asked, Turn turn)
    {
        mirror.Show(asked.Name, asked.Next, turn);
        if (asked.What is CollectRegister && asked.Next.IsEmpty)
            asked.Inquiry!.Tell(
                asked.List!.Ids.AsSpan(),
                new RegisterAsk(asked.Number, RegisterStep.Forget, asked.List.Version, asked.Ballot, asked.Name, default, 0), turn);
        End(asked, asked.Outcome!, turn);
    }

    void End(RegisterTry asked, Reply reply, Turn turn)
    {
        open.Remove(asked.Number);
        Respond(asked, reply, turn);
        var waiting = busy[asked.Name];
        if (waiting.TryDequeue(out var next)) Begin(next, turn);
        else busy.Remove(asked.Name);
    }

    static void Respond(RegisterTry asked, Reply reply, Turn turn)
    {
        if (asked.Id is { } id) turn.Reply(id, reply);
        asked.Then?.Invoke(reply, turn);
    }

    /// <summary>For people: who of the voters is missing.</summary>
    string Describe(RegisterTry asked)
    {
        if (asked.List is not { } list)
            return $"{asked.Name} needs voters, and the cluster has none: run 'gossip voters add NODE'";
        var missing = new List<string>();
        for (var i = 0; i < list.Names.Length; i++)
            if (!asked.Answers.ContainsKey(list.Ids[i]))
                missing.Add($"{list.Names[i]} {(asked.Objections.TryGetValue(list.Ids[i], out var why) ? why : "does not respond")}");
        return string.Create(CultureInfo.InvariantCulture,
            $"{list.Majority} of the {list.Names.Length} voters must agree on {asked.Name}: {string.Join(", ", missing)}")
            + (asked.Proposed > 0 ? "; the write may still have been applied" : "")
            + (list.WhyNoMajority(voter => members.Find(voter) is { IsLive: true }) is { } lost ? $"; {lost}" : "");
    }
}
