using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Network;

/// <summary>One test packet. The peer responds to it by the same kind of path.</summary>
/// <param name="Size">Of the whole IP packet.</param>
/// <param name="IsFromMachine">It has the source address of the machine's own calls, whose responses bypass VXLAN.</param>
sealed record PathProbe(string Peer, PathKind Kind, int Size, long SentAt, bool IsFromMachine = false);

/// <summary>
/// The path of pod traffic to one peer. Probes go out in rounds. The path changes to a better kind as soon as that responds, and to a
/// worse one only when that responds while the current one does not. So a peer that is merely slow keeps its path.
/// </summary>
/// <remarks>Times are monotonic milliseconds.</remarks>
sealed class PodPath
{
    public const long Never = long.MaxValue;

    /// <summary>All rounds after the first have three probes. With 20 % loss each way, all ten are lost once in 27,000 times.</summary>
    const int MissesUntilDown = 4;

    /// <summary>Rounds follow each other at once at first, then every second, and then every five.</summary>
    const int QuickRounds = 8, SlowRounds = 60;

    const long MinTimeoutMs = 300, MinPauseMs = 500, MaxRecheckMs = 15_000;

    /// <summary>Time for three WireGuard handshakes, before traffic outside a private network goes in plain text.</summary>
    const long PlainTextAfterMs = 12_000;

    readonly EndpointSearch endpoints = new();
    readonly int[] passed = new int[4], passesInRow = new int[4]; // by kind: the largest size in this round, and rounds in a row
    LocalMachine local;
    PeerLocation location;
    long startedAt = long.MinValue / 2, endpointReadFor = long.MinValue, changedAt, roundTrip, recheckMs;
    int lastPassed, machineMisses;
    bool isOpen, isIdleRound, hasMachineResponse;

    /// <param name="stored">What this node knew before its restart.</param>
    public PodPath(LocalMachine local, PodPeer peer, PeerLocation location, PathStatus? stored, long now)
    {
        this.local = local;
        this.location = location;
        Peer = peer;
        Endpoint = stored?.Endpoint ?? "";
        WasEncrypted = stored is { WasEncrypted: true } || peer.Reverse is { WasEncrypted: true };
        Options = CurrentOptions();
        UpdateEndpoints(now);
        Switch(FirstKind(stored), now);
        if (stored is null || stored.Kind != Kind) return;
        LoweredMtu = stored.Mtu;
        Relay = stored.Relay;
    }

    public PodPeer Peer { get; private set; }

    public PathOptions Options { get; private set; }

    /// <summary>Null while no kind can work, or until a peer outside the private network has published its key.</summary>
    public PathKind? Kind { get; private set; }

    public string Relay { get; private set; } = "";

    /// <inheritdoc cref="PathStatus.Mtu"/>
    public int LoweredMtu { get; private set; }

    public int Mtu => LoweredMtu > 0 ? Math.Min(LoweredMtu, FullMtu) : FullMtu;

    /// <inheritdoc cref="PathStatus.WasEncrypted"/>
    public bool WasEncrypted { get; private set; }

    /// <inheritdoc cref="PathStatus.Endpoint"/>
    public string Endpoint { get; private set; }

    /// <summary>Where to send WireGuard's packets, until the peer is heard from elsewhere.</summary>
    public string WantedEndpoint => endpoints.Current;

    public int Misses { get; private set; }

    public bool IsDown => Misses >= MissesUntilDown || (Kind is null && Peer.IsTested);

    /// <summary>Since when it has been down, or else since when it has had its kind.</summary>
    public long Since { get; private set; }

    /// <summary>When the last probe was sent that passed at the path's full MTU.</summary>
    public long VerifiedAt { get; private set; } = long.MinValue;

    public long RoundTripMs => roundTrip;

    /// <summary>When the open round ends, or else when the next one starts.</summary>
    public long DueAt { get; private set; } = Never;

    public bool IsOpen => isOpen;

    /// <summary>Pod to pod works through VXLAN, but responses to the machine's own address are dropped on their way around it.</summary>
    public bool DropsMachineResponses => machineMisses >= MissesUntilDown;

    public bool CrossesNat => Endpoint.Length > 0 || Peer.Reverse is { Endpoint.Length: > 0 };

    /// <summary>A probe has passed directly through WireGuard, and it is not yet known at which endpoint.</summary>
    public bool NeedsEndpoint => Kind == PathKind.WireGuard && Misses == 0 && VerifiedAt >= changedAt && VerifiedAt > endpointReadFor;

    public bool IsTestable => local.CanProbe && Peer is { IsTested: true, IsResponsive: true } && Kind is not null;

    int FullMtu => Kind is { } kind ? Options.MtuOf(kind) : 0;

    string Advertised => (Peer.Address with { Port = Peer.Port }).ToString();

    /// <summary>Whether the kernel must be ready for this kind, so that it can be tested by either end.</summary>
    public bool IsPrepared(PathKind kind)
    {
        if (!Options.Allows(kind)) return false;
        var isSearching = IsDown || Peer.Reverse is { IsDown: true };
        return kind == Kind || IsBetter(kind) || isSearching || Peer.Reverse?.Kind == kind;
    }

    public void Update(LocalMachine machine, PodPeer peer, PeerLocation at, long now)
    {
        var hasMoved = machine.Address != local.Address || peer.Address != Peer.Address;
        var hasChanged = hasMoved || peer != Peer || machine != local || at != location;
        local = machine;
        location = at;
        Peer = peer;
        if (hasMoved) Endpoint = "";
        // The peer then takes no plain text any more, even if this node has not seen WireGuard work.
        WasEncrypted |= peer.Reverse is { WasEncrypted: true };
        var couldEncrypt = Options.CanEncrypt;
        Options = CurrentOptions();
        // After an upgrade, WireGuard gets its time before plain text is reported.
        if (Options.CanEncrypt && !couldEncrypt && !IsDown) Since = now;
        UpdateEndpoints(now);
        var isEncrypted = Kind is PathKind.WireGuard or PathKind.Relay;
        if (Kind is not { } kind || !Options.Allows(kind) || (hasMoved && !isEncrypted)) Switch(FirstKind(null), now);
        else if (!peer.IsTested && !peer.IsStarting && kind != Options.Kinds[0]) Switch(Options.Kinds[0], now);
        if (Kind == PathKind.Relay && peer.Relay.Length > 0) Relay = peer.Relay;
        if (!IsTestable) Suspend();
        else if (hasChanged) Check(now);
    }

    public void Update(LocalMachine machine, long now) => Update(machine, Peer, location, now);

    /// <summary>Has the path tested soon.</summary>
    public void Check(long now)
    {
        isIdleRound &= isOpen;
        if (IsTestable && !isOpen) DueAt = Math.Min(DueAt, Math.Max(now, startedAt + MinPauseMs));
    }

    /// <summary>Has a path that needs no other test tested with one small packet.</summary>
    public void CheckIdle(long now)
    {
        if (!IsTestable || DueAt != Never) return;
        isIdleRound = true;
        DueAt = now;
    }

    public void StartRound(long now, List<PathProbe> probes)
    {
        var kind = Kind!.Value;
        isOpen = true;
        startedAt = now;
        hasMachineResponse = false;
        DueAt = now + MinTimeoutMs + 2 * roundTrip;
        Array.Clear(passed);
        probes.AddRange(SizesOfRound().Select(size => new PathProbe(Peer.Name, kind, size, now)));
        var others = Options.Kinds.Where(other => other != kind && (IsBetter(other) || IsDown));
        probes.AddRange(others.Select(other => new PathProbe(Peer.Name, other, ProbeSizes.Min, now)));
        if (kind == PathKind.Vxlan && !isIdleRound && !local.Status.UsesPodAddress)
            probes.Add(new PathProbe(Peer.Name, kind, ProbeSizes.Small, now, IsFromMachine: true));

        // A direct response would have ended the search.
        if ((IsDown && IsPrepared(PathKind.WireGuard)) || IsBetter(PathKind.WireGuard)) endpoints.OnFailure(now);
    }

    /// <summary>The peer tests this kind, so it may have just begun to work.</summary>
    public void OnRequest(PathKind kind, long now)
    {
        if (IsDown || IsBetter(kind)) Check(now);
    }

    public void OnResponse(PathProbe probe, long now)
    {
        if (probe.SentAt < changedAt || probe.SentAt > startedAt || !IsTestable || !Options.Allows(probe.Kind)) return;
        roundTrip = now - probe.SentAt;
        if (probe.IsFromMachine) OnMachineResponse();
        else if (IsBetter(probe.Kind)) Switch(probe.Kind, now);
        else if (probe.Kind == Kind && (probe.Size >= Mtu || (isIdleRound && Misses == 0))) OnPassed(probe, now);
        else if (probe.SentAt == startedAt) passed[(int)probe.Kind] = Math.Max(passed[(int)probe.Kind], probe.Size);
    }

    /// <summary>The round has timed out without a response to a full-size probe.</summary>
    public void EndRound(long now)
    {
        var kind = Kind!.Value;
        var wasDown = IsDown;
        var triedAllSizes = lastPassed > 0;
        CloseRound();
        lastPassed = passed[(int)kind];
        foreach (var other in Options.Kinds) passesInRow[(int)other] = passed[(int)other] > 0 ? passesInRow[(int)other] + 1 : 0;
        Misses++;
        DueAt = now + (Misses < QuickRounds ? 0 : Misses < SlowRounds ? 700 : 5_000);
        if (!IsDown) return;
        if (!wasDown) Since = now;
        if (lastPassed > 0 && triedAllSizes) Lower(lastPassed, now);
        else if (lastPassed == 0 && Fallback(kind, now) is { } next) Switch(next, now, isVerified: next != PathKind.Relay);
        else if (kind == PathKind.Relay && Peer.Relay.Length == 0) Switch(PathKind.WireGuard, now, isVerified: false);
    }

    /// <summary>WireGuard hears the peer at this endpoint; null if it does not tell.</summary>
    public void OnEndpoint(NodeAddress? endpoint)
    {
        if (!NeedsEndpoint) return;
        endpointReadFor = VerifiedAt;
        if (endpoint is not { } seen) return;

        // The port alone shows no NAT: the peer may have taken another one, and not yet have published that.
        Endpoint = seen.Host == Peer.Address.Host ? "" : seen.ToString();
        Options = CurrentOptions();
    }

    PathOptions CurrentOptions() =>
        new(local, Peer, Kind is null ? location : location with { RoutedBy = Kind }, CrossesNat, WasEncrypted);

    /// <summary>Most NATs keep a port that is free, so the source of the peer's gossip is a good first guess.</summary>
    void UpdateEndpoints(long now)
    {
        var seen = location.SeenAt is { } source ? Peer.Endpoints.Add((source with { Port = Peer.Port }).ToString()) : Peer.Endpoints;
        endpoints.Update(Advertised, seen, isBehindNat: location.SeenAt is not null, now);
    }

    bool IsBetter(PathKind kind) => Kind is { } current && Options.Allows(kind) && Options.RankOf(kind) < Options.RankOf(current);

    /// <summary>Keeps what carried traffic before a restart or an upgrade, until a probe shows something better.</summary>
    PathKind? FirstKind(PathStatus? stored)
    {
        if (stored is not null && Options.Allows(stored.Kind)) return stored.Kind;
        if (Kind is null && location.RoutedBy is { } routed && Options.Allows(routed)) return routed;
        var isBehindNat = location.SeenAt is not null;
        if (Options.Kinds is not [var first, ..] || (Peer.IsStarting && (isBehindNat || Options.IsExposed(first)))) return null;
        return WasEncrypted && Options.Allows(PathKind.WireGuard) ? PathKind.WireGuard : first;
    }

    IEnumerable<int> SizesOfRound()
    {
        if (isIdleRound) return [ProbeSizes.Small];
        if (Misses == 0) return LoweredMtu > 0 ? [FullMtu, Mtu] : [Mtu];
        return lastPassed > 0 ? ProbeSizes.UpTo(FullMtu).Append(Mtu) : [Mtu, Mtu, ProbeSizes.Min];
    }

    PathKind? Fallback(PathKind failed, long now)
    {
        foreach (var kind in Options.Kinds)
        {
            var mustWait = Options.IsExposed(kind) && Options.CanEncrypt && now - Since < PlainTextAfterMs;
            if (kind != failed && passesInRow[(int)kind] >= 2 && !mustWait) return kind;
        }

        // A relay cannot be tested before it is used. The peer's report shows that it runs, and that it will switch too.
        var isPeerFailing = Peer.Reverse is { IsDown: true } or { Kind: PathKind.Relay };
        var canRelay = Peer.Relay.Length > 0 && Options.Allows(PathKind.Relay);
        return failed != PathKind.Relay && canRelay && isPeerFailing ? PathKind.Relay : null;
    }

    /// <param name="isVerified">The kind has responded, or has not been tried yet. Otherwise the path stays down until it does.</param>
    void Switch(PathKind? kind, long now, bool isVerified = true)
    {
        if (kind is null && Kind is null && changedAt != 0) return;
        Kind = kind;
        Relay = kind == PathKind.Relay ? Peer.Relay : "";
        if (kind != PathKind.WireGuard && kind != PathKind.Relay) Endpoint = "";
        LoweredMtu = lastPassed = machineMisses = 0;
        recheckMs = 0;
        CloseRound();
        Array.Clear(passesInRow);
        Misses = isVerified ? 0 : MissesUntilDown;
        if (isVerified) Since = now;
        changedAt = now;
        DueAt = IsTestable ? now : Never;
    }

    void CloseRound() => isOpen = isIdleRound = false;

    void Lower(int mtu, long now)
    {
        LoweredMtu = mtu;
        Misses = 0;
        lastPassed = 0;
        DueAt = now;
    }

    void OnPassed(PathProbe probe, long now)
    {
        if (probe.Size >= FullMtu) LoweredMtu = 0;
        else if (probe.Size > Mtu) LoweredMtu = probe.Size;
        if (probe.Size >= Mtu) VerifiedAt = Math.Max(VerifiedAt, probe.SentAt);
        if (Kind is PathKind.WireGuard or PathKind.Relay && !WasEncrypted)
        {
            WasEncrypted = true;
            Options = CurrentOptions();
        }
        if (Kind == PathKind.WireGuard) endpoints.OnSuccess(now);
        if (!isOpen && Misses == 0) return;

        // The response to the machine's probe may still be on its way. It then resets the count, and ends the repetition.
        var awaitsMachine = Kind == PathKind.Vxlan && !isIdleRound && !local.Status.UsesPodAddress && !hasMachineResponse;
        if (awaitsMachine) machineMisses++;
        CloseRound();
        Misses = lastPassed = 0;
        Array.Clear(passesInRow);
        DueAt = awaitsMachine ? now + MinPauseMs + 2 * roundTrip : NextRecheck(now);
    }

    void OnMachineResponse()
    {
        hasMachineResponse = true;
        if (machineMisses > 0 && !isOpen && Misses == 0) DueAt = NextRecheck(startedAt);
        machineMisses = 0;
    }

    /// <summary>A path that could be better is tested again, less and less often. The best one needs no timer.</summary>
    long NextRecheck(long now)
    {
        if (LoweredMtu == 0 && Options.RankOf(Kind!.Value) == 0) return Never;
        recheckMs = Math.Clamp(2 * recheckMs, 2 * MinPauseMs, MaxRecheckMs);
        return now + recheckMs;
    }

    /// <summary>While the peer's node does not run, its kernel still forwards. So the path stays as it is.</summary>
    void Suspend()
    {
        CloseRound();
        if (!IsDown || !Peer.IsTested) Misses = 0;
        DueAt = Never;
    }
}
