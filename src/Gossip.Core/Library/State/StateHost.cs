using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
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
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    const ulong Soon = 0, Tick = 1;

    readonly SortedDictionary<ulong, OpenRequest> open = [];
    readonly SortedDictionary<NodeId, PeerRequests> peers = [];
    readonly Dictionary<NodeId, Instant> respondedAt = []; // looked up only
    readonly MessageBatch<StateRequest> requests = new(members, outbox, request => request.IsLarge);
    readonly RandomStream random = new RandomStream(outbox.StartId).For("state");
    ulong numbers = outbox.StartId >> 1;
    bool isFlushPending, isTickPending;

    public NodeConfig Config => config;
    public IMemberList Members => members;
    public GroupAuction Auction => auction;
    public GroupRecords Records => groups;
    public StateServer Server => server;
    public OwnRecords Log => log;

    /// <summary>Set before the node starts. It is built last, because it uses the owners.</summary>
    public IStateLayout Layout { get; set; } = null!;

    public CopyHolder Self { get; } = new(config.Card.Name, outbox.StartId);

    public StateHolders Holders => field ??= new StateHolders(this);

    public HostQuota Quota => field ??= new HostQuota(this);

    public StateLosses Losses => field ??= new StateLosses(config, Holders, groups);

    /// <summary>Null while this host's disk keeps up. Otherwise it is the likely cause of any wait here.</summary>
    public string? DiskTrouble => Own.Capacity switch
    {
        { Disk: DiskState.Full } => $"the disk of {Self.Name} is full",
        { IsDiskHung: true } => $"the disk of {Self.Name} hangs",
        { Disk: not DiskState.Healthy } => $"the disk of {Self.Name} is slow",
        _ => null,
    };

    /// <inheritdoc cref="GroupAuction.IsHung"/>
    public bool IsHung => auction.IsHung(Own);

    /// <summary>It hangs, and another host's is healthy. Disks that hang together find that out at different times.</summary>
    public bool ShouldGiveWay => IsHung && members.Live.ToArray().Any(one => one is { IsWitness: false, Capacity.Disk: DiskState.Healthy });

    Member Own => members.Find(members.Self)!;

    public static StateFailed TimedOut(string why) =>
        new(StateFailure.Unavailable, $"no response within {Timeout.TotalSeconds:0} s: {why}");

    public ulong NewToken() => random.Next() | 1;

    /// <summary>Repeats the request until it has a response, or is cancelled.</summary>
    public ulong Request(NodeId peer, in StateRequest request, Turn turn, Action<StateResponse, Turn> then)
    {
        var number = ++numbers;
        Add(number, new OpenRequest(peer, request with { Number = number }, then, turn.Monotonic), turn);
        return number;
    }

    /// <inheritdoc cref="Request"/>
    public ulong SendBundle(NodeId peer, StatePage[] pages, Turn turn, Action<StateResponse, Turn> then)
    {
        var number = ++numbers;
        Add(number, new OpenRequest(peer, pages[0].Install, then, turn.Monotonic) { Bundle = new StateBundle(number, pages) }, turn);
        return number;
    }

    /// <summary>Sends a request that has no response, once.</summary>
    public void Notify(NodeId peer, in StateRequest request, Turn turn) => requests.Add(peer, request, turn);

    public bool HasRespondedLately(NodeId peer, Instant now) =>
        respondedAt.TryGetValue(peer, out var at) && now - at < KeyCaller.MaxSilence / 2;

    public void OnGone(NodeId peer)
    {
        respondedAt.Remove(peer);
        server.OnGone(peer);
    }

    /// <summary>Since when the peer has owed the response to an open request. Its time in line does not count.</summary>
    public Instant WaitsSince(ulong number) => peers[open[number].Peer].WaitsSince(open[number].FirstSend);

    /// <summary>Sends this turn's requests and responses.</summary>
    public void SendMessages(Turn turn)
    {
        requests.Flush(turn);
        server.Flush(turn);
        if (open.Count > 0) TickLater(turn);
    }

    public void Cancel(ulong number)
    {
        if (open.Remove(number, out var request)) peers[request.Peer].Close(request);
    }

    public void OnResponse(NodeId sender, in StateResponse response, Turn turn)
    {
        if (open.GetValueOrDefault(response.Number) is not { } request || request.Peer != sender) return;
        respondedAt[sender] = turn.Monotonic;
        if (response.Verdict == StateVerdict.Pending) peers[sender].OnPending(request, turn.Monotonic);
        else Cancel(response.Number);
        peers[sender].OnResponse(request, response, turn.Monotonic);
        peers[sender].Flush(turn);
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
            if (IsOverdue(request, turn.Monotonic)) peers[request.Peer].Send(request, turn);
        foreach (var (id, peer) in peers.ToArray())
            if (peer.Count == 0) peers.Remove(id);
            else peer.Flush(turn);
        return true;
    }

    void Add(ulong number, OpenRequest request, Turn turn)
    {
        open[number] = request;
        if (!peers.TryGetValue(request.Peer, out var peer)) peers[request.Peer] = peer = new PeerRequests(Send);
        peer.Add(request, turn);
    }

    bool IsOverdue(OpenRequest request, Instant now)
    {
        if (request.LastSend is not { } sent) return false;

        // Streams lose messages only when they break. A page may need seconds on a slow link.
        var transfer = TimeSpan.FromSeconds(request.Message.Step switch
        {
            StateStep.Read or StateStep.Install => 4,
            StateStep.Call => 2,
            _ => 1,
        });
        return now >= peers[request.Peer].WaitsSince(sent) + Timeouts.For(3 * members.RoundTrip(request.Peer), transfer);
    }

    void Send(OpenRequest request, Turn turn)
    {
        if (request.Bundle is { } bundle) members.SendInOrder(outbox, request.Peer, bundle, turn);
        else requests.Add(request.Peer, request.Message, turn);
    }
}
