using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Requests;

/// <summary>One request to one home node.</summary>
sealed class HomeCall(ulong number, HomeOperation operation, ObjectName name, Member home, Action<HomeCall, Turn> then)
{
    public ulong Number => number;
    public HomeOperation Operation => operation;
    public ObjectName Name => name;
    public Member Home => home;
    public Action<HomeCall, Turn> Then => then;
    public required Instant SentAt { get; init; }
    public required Instant Deadline { get; set; }

    /// <summary>What the home has. Until it responds, what this node had before it wrote.</summary>
    public required ImmutableArray<RowState> States { get; set; }

    /// <summary>What a <see cref="HomeClient.Poll"/> sends; null for other calls.</summary>
    public ObjectDelta? Poll { get; init; }

    /// <summary>Runs once, if the first response is overdue.</summary>
    public Action<Turn>? OnLate { get; set; }

    /// <summary>The home is within reach, even if it has only queued the request.</summary>
    public bool HasResponded { get; set; }

    /// <summary>The home responded, or the deadline passed.</summary>
    public bool IsFinished { get; set; }

    /// <summary>The home responded, and this node now has all that the home had.</summary>
    public bool HasSucceeded { get; set; }
}

/// <summary>Sends requests to home nodes, repeats them until a response comes, and gives up after about a second.</summary>
/// <remarks>Inputs: <see cref="HomeResponse"/>, the timer HomeRetry. Outputs: <see cref="HomeRequest"/>.</remarks>
sealed class HomeClient(ObjectSync sync, IMemberList members, Outbox outbox) : INodePart, IMemberObserver
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>For a home that failed to respond last time, so that a series of requests does not wait a second each.</summary>
    public static readonly TimeSpan ShortTimeout = TimeSpan.FromMilliseconds(200);

    /// <summary>For a lock that other nodes hold. It ends well within the term of a lock that this node holds at the first home.</summary>
    static readonly TimeSpan QueuedTimeout = TimeSpan.FromSeconds(3);

    const int LargeWrite = 16 << 10;

    static readonly TimeSpan MinRetry = TimeSpan.FromMilliseconds(50), MaxRetry = TimeSpan.FromMilliseconds(150);

    readonly Dictionary<ulong, HomeCall> calls = []; // never enumerated; a lock stays until it is released
    readonly HashSet<NodeId> silent = []; // never enumerated
    readonly Queue<HomeCall> finished = [];
    ulong sent;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.HomeResponse];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.HomeRetry];

    /// <param name="then">Runs once, when the catalog has what the home sent, or after the timeout.</param>
    public HomeCall Call(HomeOperation operation, ObjectName name, Member home, TimeSpan timeout, Turn turn, Action<HomeCall, Turn> then) =>
        Start(operation, name, home, timeout, poll: null, turn, then);

    /// <summary>A read that only needs the node to be within reach, and so does not wait for a write in progress there.</summary>
    /// <param name="delta">What this node has of the object, and any rows that the other is to merge before it responds.</param>
    public void Poll(ObjectName name, Member node, ObjectDelta delta, TimeSpan timeout, Turn turn, Action<HomeCall, Turn> then) =>
        Start(HomeOperation.Read, name, node, timeout, delta, turn, then);

    HomeCall Start(
        HomeOperation operation, ObjectName name, Member home, TimeSpan timeout, ObjectDelta? poll, Turn turn, Action<HomeCall, Turn> then)
    {
        // The boot number keeps a response to an earlier process from matching.
        var call = new HomeCall(StableHash.Mix(outbox.StartId, ++sent), operation, name, home, then)
        {
            SentAt = turn.Monotonic,
            Deadline = turn.Monotonic + Timeouts.For(2 * members.RoundTrip(home.Id), silent.Contains(home.Id) ? ShortTimeout : timeout),
            States = sync.StatesOf(name),
            Poll = poll,
        };
        calls.Add(call.Number, call);
        Send(call, MinRetry, turn);
        return call;
    }

    /// <summary>Releases a lock, or withdraws the request for it, and gives the home what was written.</summary>
    public void Unlock(HomeCall call, Turn turn)
    {
        calls.Remove(call.Number);
        SendUnlock(call.Home.Address, call.Number, call.Name, call.States, turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var (number, result, name, delta) = Codec.Read<HomeResponse>(message.Body);
        silent.Remove(message.Sender);
        sync.Merge(delta, turn);
        if (!calls.TryGetValue(number, out var call))
        {
            if (result == HomeResult.Granted) SendUnlock(message.From, number, name, delta.States, turn);
            return;
        }
        if (call.IsFinished) return;
        call.HasResponded = true;
        if (result == HomeResult.Queued && call.Poll is null)
        {
            if (call.Operation == HomeOperation.Lock) call.Deadline = call.SentAt + QueuedTimeout;
            return;
        }
        (call.States, call.HasSucceeded) = (delta.States, delta.IsComplete);
        Finish(call);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (!calls.TryGetValue(timer.Subject, out var call) || call.IsFinished) return;
        if (!call.HasResponded) call.OnLate?.Invoke(turn);
        call.OnLate = null;
        if (turn.Monotonic < call.Deadline)
        {
            Send(call, MaxRetry, turn);
            return;
        }
        silent.Add(call.Home.Id);
        Finish(call);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.ChangesLiveness) silent.Remove(change.Node);
    }

    public void OnSettled(Turn turn)
    {
        while (finished.TryDequeue(out var call)) call.Then(call, turn);
    }

    void Finish(HomeCall call)
    {
        call.IsFinished = true;
        if (call.Operation == HomeOperation.Read) calls.Remove(call.Number);
        finished.Enqueue(call);
    }

    void Send(HomeCall call, TimeSpan retryAfter, Turn turn)
    {
        var delta = call.Poll ?? ObjectDelta.Empty with { States = call.States };
        outbox.Send(call.Home.Address, new HomeRequest(call.Number, call.Operation, call.Name, delta), turn);
        // A large write goes over the stream, where an early retry would only queue behind it.
        if (delta.Rows.Sum(RowCodec.Measure) > LargeWrite) retryAfter = Timeout;
        turn.Wake(new NodeTimer(NodeTimerKind.HomeRetry, call.Number), members.Timeout(call.Home.Id, retryAfter));
    }

    void SendUnlock(NodeAddress to, ulong number, ObjectName name, ImmutableArray<RowState> theirs, Turn turn) =>
        outbox.Send(to, new HomeRequest(number, HomeOperation.Unlock, name, sync.DeltaFor(name, theirs)), turn);
}
