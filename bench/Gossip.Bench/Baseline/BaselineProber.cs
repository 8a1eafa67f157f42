namespace Gossip.Bench.Baseline;

/// <summary>memberlist's probe: a ping, after the timeout indirect pings and a ping over TCP, and at the end a suspicion.</summary>
/// <param name="send">Sends messages in one datagram, with as many broadcasts as fit.</param>
sealed class BaselineProber(BaselineHost host, BaselineOptions options, BaselineMembers members, Action<int, BaselineMessage[]> send)
{
    sealed record Probe(BaselineMessage Target, int Seq, TimeSpan Deadline)
    {
        public int MissingNacks { get; set; }
    }

    readonly Dictionary<int, (int Origin, int Seq)> relayed = [];
    Probe? current;
    int seq;
    bool missedTick;

    /// <summary>Go's ticker keeps one tick for a loop that is busy.</summary>
    public void Tick()
    {
        missedTick = current is not null;
        if (missedTick || members.NextToProbe() is not (>= 0 and var target)) return;
        var deadline = host.Now + BaselineOptions.ProbeInterval * (members.HealthScore + 1);
        var probe = current = new Probe(members.Record(target), ++seq, deadline);
        var ping = new BaselineMessage(BaselineKind.Ping, target, probe.Seq);
        send(target, options.Lifeguard && probe.Target.Kind == BaselineKind.Suspect ? [ping, probe.Target] : [ping]);
        host.AfterSend(() => host.After(host.Now < deadline ? BaselineOptions.ProbeTimeout : TimeSpan.Zero, () => OnTimeout(probe)));
    }

    public void OnMessage(in BaselineMessage message, int from)
    {
        switch (message.Kind)
        {
            case BaselineKind.Ping:
                send(from, [message with { Kind = BaselineKind.Ack }]);
                break;
            case BaselineKind.IndirectPing:
                Relay(message, from);
                break;
            case BaselineKind.Ack when relayed.Remove(message.Number, out var request):
                send(request.Origin, [message with { Number = request.Seq }]);
                break;
            case BaselineKind.Ack when message.Number == current?.Seq && host.Now <= current.Deadline:
                End(-1);
                break;
            case BaselineKind.Nack when message.Number == current?.Seq:
                current.MissingNacks--;
                break;
        }
    }

    void Relay(BaselineMessage request, int origin)
    {
        var own = ++seq;
        relayed[own] = (origin, request.Number);
        send(request.Subject, [new BaselineMessage(BaselineKind.Ping, request.Subject, own)]);
        host.After(BaselineOptions.ProbeTimeout, () =>
        {
            if (relayed.Remove(own) && options.Lifeguard) send(origin, [request with { Kind = BaselineKind.Nack }]);
        });
    }

    void OnTimeout(Probe probe)
    {
        if (!ReferenceEquals(current, probe)) return;
        var ping = new BaselineMessage(BaselineKind.Ping, probe.Target.Subject, probe.Seq);
        var relays = members.DrawAlive(BaselineOptions.IndirectChecks, except: ping.Subject);
        foreach (var relay in relays) send(relay, [ping with { Kind = BaselineKind.IndirectPing }]);
        probe.MissingNacks = Math.Max(1, relays.Count);
        host.SendFrame(ping.Subject, ping, ping.Bytes);
        host.AfterSend(() => host.After(probe.Deadline - host.Now, () =>
        {
            if (!ReferenceEquals(current, probe)) return;
            members.Apply(probe.Target with { Kind = BaselineKind.Suspect });
            End(Math.Max(0, probe.MissingNacks));
        }));
    }

    void End(int healthDelta)
    {
        current = null;
        members.AddToHealthScore(healthDelta);
        if (missedTick) Tick();
    }
}
