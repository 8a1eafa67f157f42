using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Upgrades;

namespace Gossip.Core.Membership;

/// <summary>What this node believes of another. At one incarnation a later state overrides an earlier one.</summary>
enum MemberState : byte
{
    /// <summary>It answers, or somebody says so.</summary>
    Alive,

    /// <summary>Somebody got no answer: it has the suspicion time to refute.</summary>
    Suspect,

    /// <summary>Nobody got an answer in time, and it did not refute.</summary>
    Dead,

    /// <summary>It said that it leaves: nothing of it runs any more.</summary>
    Left,

    /// <summary>It said that its process stops while its pods run on: it is expected back.</summary>
    Away,
}

/// <summary>
/// What a node says of itself and rarely changes: it travels with its member record. Bounded, so that a record
/// always fits a datagram; what an operator adds to a node lives in the tables instead.
/// </summary>
/// <param name="Name">The node's name, a DNS label; <see cref="NodeId.Of"/> it is the id.</param>
/// <param name="Allocatable">What pods may take of it.</param>
/// <param name="Runtimes">Ordinally ordered; an in-process workload appears as <c>in-process/NAME</c>.</param>
/// <param name="ApiUrl">Where its HTTP API answers, or empty.</param>
sealed record NodeCard(
    string Name,
    NodeAddress Address,
    Labels Labels,
    ImmutableArray<Taint> Taints,
    Resources Allocatable,
    ImmutableArray<string> Runtimes,
    string ApiUrl)
{
    /// <summary>Bytes of the encoded card: a third of a datagram, so that three records share one.</summary>
    public const int EncodedMax = 360;

    /// <summary>The name's hash: what messages and rows carry.</summary>
    public NodeId Id => NodeId.Of(Name);

    /// <summary>
    /// By which its machine encrypts what it says to pods elsewhere (WireGuard): 32 bytes as Base64. Empty where it does not.
    /// </summary>
    internal string TunnelKey { get; init; } = "";

    /// <summary>It is not gossiped, so only a node's own card has it.</summary>
    internal CardOverflow Overflow { get; init; } = CardOverflow.None;
}

/// <summary>
/// What a node has left, by its own books. Volatile; the newest (boot, version) wins. The version moves whenever
/// something is freed, so that a refusal can be compared with it.
/// </summary>
/// <param name="Unready">Conditions that keep pods away, such as a lost runtime; empty when all is well.</param>
readonly record struct Capacity(ulong Boot, ulong Version, Resources Free, string Unready)
{
    /// <summary>What is believed of a node before it has told.</summary>
    public static readonly Capacity Unknown = new(0, 0, Resources.Zero, "");

    readonly string? lostRuntimes;

    /// <summary>Runtime classes whose engines are gone, comma-separated; empty when all are there. Others still take pods.</summary>
    public string LostRuntimes
    {
        get => lostRuntimes ?? "";
        init => lostRuntimes = value.Length == 0 ? null : value; // one empty, so that equal ones are
    }

    readonly string? fault;

    /// <summary>Which rule of the host app failed, and how; empty when all is well. It refuses, others take the pods.</summary>
    public string HostFault
    {
        get => fault ?? "";
        init => fault = value.Length == 0 ? null : value;
    }

    readonly string? alone;

    /// <summary>
    /// Why the node finds no other; empty when it does, or looks for none. It does not travel: nobody would hear it.
    /// </summary>
    public string Alone
    {
        get => alone ?? "";
        init => alone = value.Length == 0 ? null : value;
    }

    readonly string? damage;

    /// <summary>What was wrong with the node's store when it started, this life long; empty when nothing was.</summary>
    public string StoreDamage
    {
        get => damage ?? "";
        init => damage = value.Length == 0 ? null : value;
    }

    /// <summary>How far the machine's wall clock is before those of most others, or behind when negative; zero while it is right.</summary>
    public TimeSpan ClockAhead { get; init; }

    /// <summary>How the node's disk does.</summary>
    public DiskState Disk { get; init; }

    /// <summary>The node's writes do not end. Nodes of 0.6.0 see only that its disk is slow.</summary>
    internal bool IsDiskHung { get; init; }

    /// <summary>What the node writes does not reach its rows now, so they may be stale.</summary>
    internal bool CannotWrite => Disk is DiskState.Slow or DiskState.Failing;

    /// <summary>The value of <see cref="Unready"/> from the start of a shutdown until the node says goodbye.</summary>
    internal const string Stopping = "stopping";

    /// <summary><see cref="Unready"/> while the whole machine goes down.</summary>
    internal const string ShuttingDown = "the machine is shutting down";

    internal bool IsStopping => Unready is Stopping or ShuttingDown;

    /// <summary><see cref="Unready"/> of a node that has not synced yet.</summary>
    internal const string Starting = "starting";

    internal const string Recovering = "its data is damaged: waiting to recover from another node";

    /// <summary>Whether the node has ended its first sync. Version 1 is sent before it has said anything about itself.</summary>
    internal bool HasStarted => Version > 1 && Unready is not (Starting or Recovering);

    /// <summary><see cref="Unready"/> while <see cref="LinkTable.IsImpaired"/>. Peers compare the text, so it must not change.</summary>
    internal const string NetworkImpaired = "the network drops this node's streams or large packets";

    internal bool IsNetworkImpaired => Unready == NetworkImpaired;

    /// <summary><see cref="Unready"/> because of <see cref="LateResponses"/>. Peers compare the text, so it must not change.</summary>
    internal const string NetworkSlow = "the network delays this node's messages by seconds";

    internal bool IsNetworkSlow => Unready == NetworkSlow;

    /// <summary>What the node's machine is short of.</summary>
    public Pressures Pressures { get; init; }

    /// <summary>What the node has met from another version and cannot act on.</summary>
    internal NewerData NewerData { get; init; }

    /// <inheritdoc cref="LagMeter.Lag"/>
    internal TimeSpan Lag { get; init; }

    internal NodeLoad Load { get; init; }

    /// <summary>Its host app is still starting or low on memory, so it gets the app's pods only if no other node has room.</summary>
    internal bool IsLastResort { get; init; }

    /// <summary>A Bloom filter of the pods that its host app has rules for; 0 for none.</summary>
    internal ushort RuleBits { get; init; }

    /// <summary>Such as <c>3 days ahead of</c> or <c>1.5 s behind</c>.</summary>
    internal static string Tell(TimeSpan clockAhead)
    {
        var by = clockAhead.Duration();
        var (number, unit) = by.TotalDays >= 2 ? (by.TotalDays, "days") : by.TotalHours >= 2 ? (by.TotalHours, "hours")
            : by.TotalMinutes >= 2 ? (by.TotalMinutes, "minutes") : (by.TotalSeconds, "s");
        return string.Create(CultureInfo.InvariantCulture, $"{number:0.#} {unit} {(clockAhead > TimeSpan.Zero ? "ahead of" : "behind")}");
    }

    /// <summary>The wire's text of lost runtime classes: distinct, joined by commas.</summary>
    public static string LostText(IEnumerable<string> classes) => string.Join(',', classes.Distinct(StringComparer.Ordinal));

    /// <summary>Whether a runtime class is one of a text that LostText made.</summary>
    public static bool IsAmong(string lostRuntimes, string runtimeClass)
    {
        foreach (var part in lostRuntimes.AsSpan().Split(','))
            if (lostRuntimes.AsSpan(part).SequenceEqual(runtimeClass)) return true;
        return false;
    }

    /// <summary>Whether this was told later by the same node: a greater boot, then a greater version.</summary>
    public bool IsNewerThan(in Capacity other) =>
        Boot != other.Boot ? Boot > other.Boot : Version > other.Version;
}

/// <summary>A member as this node sees it now. Immutable: a change replaces it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Member
{
    internal Member(NodeCard Card, Incarnation Incarnation, MemberState State, Instant Since, Capacity Capacity)
    {
        this.Card = Card;
        this.Incarnation = Incarnation;
        this.State = State;
        this.Since = Since;
        this.Capacity = Capacity;
        Id = Card.Id;
        LiveSince = Since;
    }

    internal NodeCard Card { get; init; }

    internal Incarnation Incarnation { get; init; }

    internal MemberState State { get; init; }

    /// <summary>When this node came to believe <see cref="State"/>, on its own monotonic clock.</summary>
    internal Instant Since { get; init; }

    internal Capacity Capacity { get; init; }

    /// <summary>The card's id.</summary>
    internal NodeId Id { get; }

    /// <summary>When this node came to believe that it lives. A suspicion that was refuted is no return.</summary>
    internal Instant LiveSince { get; init; }

    /// <summary>The version of Gossip that it runs. Only the code in <c>Upgrades</c> decides by it.</summary>
    internal string Release { get; init; } = Releases.Current;

    /// <summary>The traffic that does not pass directly between this node and it. Messages take a detour; connections cannot.</summary>
    internal LinkPaths DownPaths { get; init; }

    /// <summary>Since when this node has suspected it, also once it is dead. Null if it died without that, as by a refusal.</summary>
    internal Instant? SilentSince { get; init; }

    /// <summary>Neither its pods nor it responded to this node a moment ago. See <see cref="UnansweredPeers"/>.</summary>
    internal bool IsUnanswered { get; init; }

    /// <summary>A connection to its machine is likely to work. Whoever has a choice of peers or endpoints prefers these.</summary>
    internal bool IsReachable => State != MemberState.Suspect && !IsUnanswered && (DownPaths & LinkPaths.Streams) == 0;

    /// <inheritdoc cref="Witness"/>
    internal bool IsWitness => Witness.Is(Card);

    /// <inheritdoc cref="GuestRole"/>
    internal bool IsGuest => GuestRole.Is(Card);

    /// <summary>The card's name.</summary>
    public string Name => Card.Name;

    /// <summary>Where the card says that the node listens.</summary>
    internal NodeAddress Address => Card.Address;

    /// <summary>Pods on it count, it may be asked, probed and gossiped to. A suspect still is.</summary>
    public bool IsLive => State is MemberState.Alive or MemberState.Suspect;

    /// <summary>Its machine goes down, with its pods, and is expected back. It stays true until the node's next start is known.</summary>
    internal bool IsShuttingDown => Capacity.Unready == Capacity.ShuttingDown;

    /// <summary>It went down after it had announced a shutdown, so it is not just out of reach.</summary>
    internal bool HasStopped => State == MemberState.Away || (State == MemberState.Dead && Capacity.IsStopping);

    /// <summary>As far as anybody knows its pods run, and are as ready as they were: it lives, or only its process is away.</summary>
    internal bool HasPods => IsLive || (State == MemberState.Away && !IsShuttingDown);
}

/// <summary>
/// One step of the member list. <paramref name="Before"/> is null for a newcomer, <paramref name="After"/> for one forgotten.
/// </summary>
readonly record struct MemberChange(NodeId Node, Member? Before, Member? After)
{
    /// <summary>True when it joined or left the set of live members.</summary>
    public bool ChangesLiveness => (Before?.IsLive ?? false) != (After?.IsLive ?? false);

    /// <summary>True when it joined or left those whose pods run.</summary>
    public bool ChangesPods => (Before?.HasPods ?? false) != (After?.HasPods ?? false);
}
