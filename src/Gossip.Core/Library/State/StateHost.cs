using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>What the owners of state on one node share. It repeats their requests, and wakes them.</summary>
sealed class StateHost(
    NodeConfig config, IMemberList members, GroupAuction auction, GroupRecords groups, StateServer server, OwnRecords log, Outbox outbox)
{
    /// <summary>Calls, exports and imports fail after this long.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>How often an owner that is not at rest looks at its deadlines.</summary>
    static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    const ulong Soon = 0, Tick = 1;

    sealed record Open(NodeId Peer, StateRequest Request, Action<StateResponse, Turn> Then)
    {
        /// <summary>Sent in place of the request.</summary>
        public StateBundle? Bundle { get; init; }

        public Instant ResendAt { get; set; }
    }

    readonly SortedDictionary<ulong, Open> open = [];
    readonly MessageBatch<StateRequest> requests = new(members, outbox);
    readonly RandomStream random = new RandomStream(outbox.StartId).For("state");
    ulong numbers = outbox.StartId >> 1;
    bool isFlushPending, isTickPending;

    public NodeConfig Config => config;
    public IMemberList Members => members;
    public GroupAuction Auction => auction;
    public GroupRecords Records => groups;
    public StateServer Server => server;
    public OwnRecords Log => log;

    public CopyHolder Self => new(config.Card.Name, outbox.StartId);

    public StateHolders Holders => field ??= new StateHolders(this);

    public StateLosses Losses => field ??= new StateLosses(config, Holders, groups);

    public static StateFailed TimedOut(string why) =>
        new(StateFailure.Unavailable, $"no response within {Timeout.TotalSeconds:0} s: {why}");

    public ulong NewToken() => random.Next() | 1;

    /// <summary>Repeats the request until it has a response, or is cancelled.</summary>
    public ulong Request(NodeId peer, in StateRequest request, Turn turn, Action<StateResponse, Turn> then)
    {
        Send(open[++numbers] = new Open(peer, request with { Number = numbers }, then), turn);
        return numbers;
    }

    /// <inheritdoc cref="Request"/>
    public ulong SendBundle(NodeId peer, StatePage[] pages, Turn turn, Action<StateResponse, Turn> then)
    {
        var number = ++numbers;
        open[number] = new Open(peer, pages[0].Install, then) { Bundle = new StateBundle(number, pages) };
        Send(open[number], turn);
        return number;
    }

    /// <summary>Sends this turn's requests and responses.</summary>
    public void SendMessages(Turn turn)
    {
        requests.Flush(turn);
        server.Flush(turn);
        if (open.Count > 0) TickLater(turn);
    }

    public void Cancel(ulong number) => open.Remove(number);

    public void OnResponse(NodeId sender, in StateResponse response, Turn turn)
    {
        if (open.GetValueOrDefault(response.Number) is not { } request || request.Peer != sender) return;
        open.Remove(response.Number);
        request.Then(response, turn);
    }

    /// <summary>After the inputs that are waiting now, so that concurrent writes share a record and a message.</summary>
    public void FlushSoon(Turn turn)
    {
        if (!isFlushPending) turn.Wake(new NodeTimer(NodeTimerKind.StateDue, Soon), TimeSpan.Zero);
        isFlushPending = true;
    }

    public void TickLater(Turn turn)
    {
        if (!isTickPending) turn.Wake(new NodeTimer(NodeTimerKind.StateDue, Tick), TickInterval);
        isTickPending = true;
    }

    /// <returns>Whether it is a tick.</returns>
    public bool OnTimer(NodeTimer timer, Turn turn)
    {
        if (timer.Subject == Soon) return isFlushPending = false;
        isTickPending = false;
        foreach (var request in open.Values)
            if (turn.Monotonic >= request.ResendAt) Send(request, turn);
        return true;
    }

    void Send(Open request, Turn turn)
    {
        // Streams lose messages only when they break. A page may need seconds on a slow link.
        var transfer = request.Request.Step is StateStep.Read or StateStep.Install ? 4 : 1;
        request.ResendAt = turn.Monotonic + Timeouts.For(3 * members.RoundTrip(request.Peer), TimeSpan.FromSeconds(transfer));
        if (request.Bundle is { } bundle) members.SendInOrder(outbox, request.Peer, bundle, turn);
        else requests.Add(request.Peer, request.Request, turn);
    }
}
