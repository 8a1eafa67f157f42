namespace Gossip.Bench.Baseline;

/// <summary>
/// A node of memberlist or of plain SWIM, with serf's reconnect and a last-writer-wins map as memberlist's users build it: a write is
/// broadcast, broadcast again by whoever finds it new, and part of every push/pull.
/// </summary>
sealed class BaselineNode
{
    readonly BaselineProber prober;
    readonly BroadcastQueue writeBroadcasts = new();
    readonly Dictionary<int, BaselineMessage> writes = [];
    readonly List<BaselineMessage> packet = [];
    int seed = -1;

    public BaselineNode(BaselineHost host, BaselineOptions options)
    {
        Host = host;
        Members = new BaselineMembers(host, options);
        prober = new BaselineProber(host, options, Members, Send);
    }

    public BaselineHost Host { get; }
    public BaselineMembers Members { get; }

    /// <summary>How many keys it has.</summary>
    public int Keys => writes.Count;

    /// <summary>Called with the key of each write that is new here.</summary>
    public Action<int>? Learned { get; set; }

    /// <summary>0 for a key that it does not have.</summary>
    public int VersionOf(int key) => writes.GetValueOrDefault(key).Number;

    /// <summary>Starts alone and joins by a push/pull with the seed.</summary>
    public void Join(int seedIndex)
    {
        Members.Apply(new BaselineMessage(BaselineKind.Alive, Host.Index, 1));
        Start();
        seed = seedIndex;
        if (seed != Host.Index) PushPull(seed, wantsReply: true);
    }

    /// <summary>Starts as a member of a cluster that has settled.</summary>
    public void StartAcquainted()
    {
        Members.Acquaint();
        Start();
    }

    public void Write(int key, int valueBytes) =>
        Learn(new BaselineMessage(BaselineKind.Write, key, VersionOf(key) + 1, Host.Index, valueBytes));

    public void OnDatagram(BaselineMessage[] messages, int from)
    {
        foreach (var message in messages)
        {
            if (message.Kind == BaselineKind.Write) Learn(message);
            else if (message.Kind >= BaselineKind.Alive) Members.Apply(message);
            else prober.OnMessage(message, from);
        }
    }

    public void OnFrame(object frame, int from)
    {
        if (frame is BaselineState state) Merge(state, from);
        else if (frame is BaselineMessage { Kind: BaselineKind.Ping } ping)
        {
            var ack = ping with { Kind = BaselineKind.Ack };
            Host.SendFrame(from, ack, ack.Bytes);
        }
        else prober.OnMessage((BaselineMessage)frame, from);
    }

    /// <summary>memberlist leaves retries of a join to its user; this one tries every second, as Gossip 0.1.0 did.</summary>
    public void OnStreamFailed(int to)
    {
        if (to == seed && Members.Count == 1) Host.After(TimeSpan.FromSeconds(1), () => PushPull(seed, wantsReply: true));
    }

    void Start()
    {
        Host.IsUp = true;
        Every(() => BaselineOptions.ProbeInterval, prober.Tick);
        Every(() => BaselineOptions.GossipInterval, Spread);
        Every(() => BaselineOptions.ReconnectInterval, Reconnect);
        Every(() => BaselineOptions.PushPullEvery(Members.Count), () =>
        {
            foreach (var peer in Members.DrawAlive(1)) PushPull(peer, wantsReply: true);
        });
    }

    /// <summary>The first time is random, so that nodes do not act in step.</summary>
    void Every(Func<TimeSpan> interval, Action step)
    {
        Action? run = null;
        Action again = () => Host.After(interval(), run!);
        run = () =>
        {
            step();
            Host.AfterSend(again);
        };
        Host.After(Host.Random.Between(TimeSpan.Zero, interval()), run);
    }

    void Spread()
    {
        if (Members.Broadcasts.IsEmpty && writeBroadcasts.IsEmpty) return;
        foreach (var peer in Members.DrawForGossip()) Send(peer, []);
    }

    /// <summary>On average the cluster tries each failed member once an interval.</summary>
    void Reconnect()
    {
        var failed = Members.Failed;
        if (failed.Count > 0 && Host.Random.Chance((double)failed.Count / Members.LiveCount))
            PushPull(failed[Host.Random.Below(failed.Count)], wantsReply: true);
    }

    void PushPull(int peer, bool wantsReply)
    {
        var state = new BaselineState(Members.Snapshot(), [.. writes.Values], wantsReply);
        Host.SendFrame(peer, state, state.Bytes);
    }

    void Merge(BaselineState state, int from)
    {
        if (state.WantsReply) PushPull(from, wantsReply: false);
        // A death in a list only raises a suspicion.
        foreach (var member in state.Members)
            Members.Apply(member.Kind == BaselineKind.Alive ? member : member with { Kind = BaselineKind.Suspect, From = Host.Index });
        foreach (var write in state.Writes) Learn(write);
    }

    void Learn(in BaselineMessage write)
    {
        var known = writes.GetValueOrDefault(write.Subject);
        if ((known.Number, known.From).CompareTo((write.Number, write.From)) >= 0) return;
        writes[write.Subject] = write;
        if (write.Bytes + BaselineMessage.PartBytes <= Room) writeBroadcasts.Add(write); // a longer one waits for push/pull
        Learned?.Invoke(write.Subject);
    }

    const int Room = BaselineOptions.DatagramBytes - BaselineOptions.SealOverhead - BaselineMessage.CompoundBytes;

    /// <summary>Membership's broadcasts go first, and the user's get the room that is left.</summary>
    void Send(int to, BaselineMessage[] messages)
    {
        packet.Clear();
        packet.AddRange(messages);
        var room = Room;
        foreach (var message in messages) room -= message.Bytes + BaselineMessage.PartBytes;
        var transmits = BaselineOptions.Transmits(Members.Count);
        room = writeBroadcasts.Fill(packet, Members.Broadcasts.Fill(packet, room, transmits), transmits);
        if (packet.Count > 0) Host.Send(to, [.. packet], packet.Count == 1 ? packet[0].Bytes : Room - room + BaselineMessage.CompoundBytes);
    }
}
