using System.Collections.Immutable;
using System.Net;
using Gossip.Core;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Node.Loop;
using Gossip.Node.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>
/// Keeps the seeds of a node up to date: their names are looked up again each time that the node is about to ask them. While it finds
/// nobody, it asks each seed why it does not answer, and tells the node's log and its Ready condition, with the option that mends it: after
/// five seconds for the first time, then each minute.
/// </summary>
sealed partial class SeedWatch(
    ImmutableArray<Seed> seeds, string name, NetworkTransport transport, NodeLoop loop, GossipOptions options, ILogger logger,
    SeedPoll? poll)
{
    static readonly TimeSpan First = TimeSpan.FromSeconds(5), Again = TimeSpan.FromMinutes(1);

    readonly Lock gate = new();
    ImmutableArray<NodeAddress> discovered = [];
    string lastTrouble = "";
    ImmutableArray<Seed> reported = [];
    NodeAddress reportedAs;
    bool hasTold, hasVoters;

    /// <summary>As last resolved.</summary>
    public ImmutableArray<Seed> Seeds => seeds;

    bool IsAlone => loop.LiveMembers <= 1;

    /// <summary>Of all seeds but the node itself.</summary>
    public IEnumerable<NodeAddress> Others => All.Where(seed => !seed.IsGuess).SelectMany(seed => HostsOf(seed))
        .Where(address => address != transport.Address);

    /// <summary>Discovery is like a name that never resolves in full: there may always be nodes that it has not found.</summary>
    bool HasUnresolved => options.Discover || All.Any(IsUnresolved);

    /// <summary>A node that is alone should not be.</summary>
    public bool ExpectsOthers => All.Any(IsUnresolved) || Others.Any() || options is { Discover: true, ExpectedHosts: not 1 };

    ImmutableArray<Seed> All => poll is null ? seeds : seeds.Add(poll.Current);

    static bool IsUnresolved(Seed seed) => seed.Addresses.IsEmpty || seed.Problem.Length > 0;

    static bool IsUnchanged((Seed Now, Seed Before) seed) =>
        seed.Now.Addresses.SequenceEqual(seed.Before.Addresses) && IsUnresolved(seed.Now) == IsUnresolved(seed.Before);

    /// <summary>The nodes that discovery has found are seeds too. Thread-safe.</summary>
    public void OnDiscovered(ImmutableArray<NodeAddress> found)
    {
        lock (gate)
        {
            discovered = found;
            Report(IsAlone ? lastTrouble : "");
        }
    }

    /// <summary>Tells the node if the seeds stand for other addresses now. Thread-safe.</summary>
    public void ReportChanges()
    {
        lock (gate)
        {
            var all = All;
            var isSame = reportedAs == transport.Address && all.Length == reported.Length && all.Zip(reported).All(IsUnchanged);
            if (isSame) return;
            reported = all;
            reportedAs = transport.Address;
            Report("");
        }
    }

    void Report(string trouble)
    {
        lock (gate)
        {
            lastTrouble = trouble;
            var all = All;
            var canCount = !options.Discover || options.ExpectedHosts > 0 || poll is not null;
            var report = new SeedReport([.. all.SelectMany(seed => seed.Addresses).Union(discovered)], trouble, HasUnresolved)
            {
                Listed = canCount && !hasVoters ? [.. all.Where(seed => !seed.IsHint).Select(HostsOf)] : null,
            };
            loop.Leave(NodeInput.SeedsReported(report));
        }
    }

    /// <summary>One address for each host that a seed names, as the member list has it.</summary>
    ImmutableArray<NodeAddress> HostsOf(Seed seed)
    {
        if (IsUnresolved(seed)) return [];
        var own = transport.Address;
        var addresses = seed.Addresses.Select(address => IsOwn(address) ? own : address).Distinct().ToList();
        if (addresses.Exists(address => address.IsV4 == own.IsV4)) addresses.RemoveAll(address => address.IsV4 != own.IsV4);
        return [.. addresses];
    }

    /// <summary>A machine's own name often resolves to 127.0.1.1, or to another of its interfaces.</summary>
    bool IsOwn(NodeAddress address) => address.Port == transport.Address.Port && options.BindAddress is null or "0.0.0.0" or "::"
        && MachineFacts.CanSendFrom(address.ToIPAddress());

    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            ReportChanges();
            for (var tellAt = Clocks.Read().Monotonic + First; ;)
            {
                if (!hasVoters)
                    hasVoters = await loop.AskAsync(Look.WithoutPods, cancel).ConfigureAwait(false) is Seen { View.Voters: not null };
                var interval = IsAlone || !hasVoters ? options.Timings.JoinRetry : options.Timings.DeadRetry;
                await Task.Delay(interval, cancel).ConfigureAwait(false);
                await FindAgainAsync(cancel).ConfigureAwait(false);
                if (!IsAlone || Clocks.Read().Monotonic < tellAt) continue;
                if (!await HaveAllPeersLeftAsync(cancel).ConfigureAwait(false)) await TellAsync(cancel).ConfigureAwait(false);
                tellAt = Clocks.Read().Monotonic + Again;
            }
        }
        catch (OperationCanceledException)
        {
        }
    }

    /// <summary>Then it is no fault that the seeds are silent.</summary>
    async Task<bool> HaveAllPeersLeftAsync(CancellationToken cancel) =>
        await loop.AskAsync(Look.WithoutPods, cancel).ConfigureAwait(false) is Seen { View: var view }
        && view.Nodes.Select(node => node.Member).Where(member => member.Id != view.Self).ToArray() is [_, ..] peers
        && Array.TrueForAll(peers, peer => peer.State is MemberState.Left or MemberState.Away);

    async Task FindAgainAsync(CancellationToken cancel)
    {
        seeds = [.. await Task.WhenAll(seeds.Select(seed => seed.IsGuess ? Task.FromResult(seed) : Seed.FindAsync(seed.Text, cancel)))
            .ConfigureAwait(false)];
        ReportChanges();
    }

    async Task TellAsync(CancellationToken cancel)
    {
        var named = poll?.Current is { Problem: "" } listed ? seeds.Add(listed) : seeds; // The poll logs its own failures.
        var silent = named.Where(seed => !hasTold || !seed.IsGuess).Select(seed => DiagnoseAsync(seed, cancel));
        var troubles = (await Task.WhenAll(silent).ConfigureAwait(false)).Where(trouble => trouble.Length > 0);
        hasTold = true;
        if (IsAlone) Report(string.Join("; ", troubles));
    }

    /// <summary>Why nobody answers for a seed, told to the log; empty for a guess, and for the node itself.</summary>
    async Task<string> DiagnoseAsync(Seed seed, CancellationToken cancel)
    {
        var trouble = seed.Addresses.IsEmpty
            ? $"its name cannot be resolved ({seed.Problem}): correct {nameof(GossipOptions.Seeds)} (--join)"
            : "";
        foreach (var address in seed.Addresses)
            if (address != transport.Address && !IsOwn(address)) trouble = await DiagnoseAsync(address, cancel).ConfigureAwait(false);
        if (trouble.Length == 0 || !IsAlone) return ""; // A busy node may have joined during the probe.
        if (seed.IsGuess)
        {
            NotOurs(seed.Text, trouble);
            return "";
        }
        Silent(seed.Text, trouble);
        return $"the seed {seed.Text} does not answer; {trouble}";
    }

    async Task<string> DiagnoseAsync(NodeAddress address, CancellationToken cancel) =>
        LoopbackProblem(transport.Address, address)
        ?? Describe(await SeedProbe.RunAsync(transport, address, cancel).ConfigureAwait(false), name, transport.Kind);

    /// <summary>Null unless the node is on loopback and the seed is on another machine, which can then never send to it.</summary>
    internal static string? LoopbackProblem(NodeAddress own, NodeAddress seed) =>
        IPAddress.IsLoopback(own.ToIPAddress()) && !MachineFacts.HasAddress(seed.ToIPAddress())
            ? $"this node listens on loopback ({own}), which other machines cannot reach: "
                + $"set {nameof(GossipOptions.BindAddress)} (--bind) to an address of this machine"
            : null;

    static string Describe(SeedProbe probe, string name, TransportKind kind) => probe.Status switch
    {
        SeedStatus.ConnectionRefused => $"connection refused: start a node there, or correct {nameof(GossipOptions.Seeds)} (--join). "
            + $"If that node listens on loopback only, set its {nameof(GossipOptions.BindAddress)} (--bind)",
        SeedStatus.OtherTransport => $"it uses the transport {kind.Other().Name()}, and this node uses {kind.Name()}: "
            + TransportKinds.MismatchRemedy,
        // Without TCP, nothing responds to a node that has the wrong key.
        SeedStatus.Unreachable when kind == TransportKind.Lidgren =>
            $"it cannot be reached ({probe.Error}), or has another key or cluster label: open its port for UDP, and check "
            + $"{nameof(GossipOptions.Seeds)} (--join), {nameof(GossipOptions.Keyring)} (--key-file) "
            + $"and {nameof(GossipOptions.Cluster)} (--cluster)",
        SeedStatus.Unreachable => $"it cannot be reached ({probe.Error}): open its port for UDP and TCP, "
            + $"or correct {nameof(GossipOptions.Seeds)} (--join)",
        SeedStatus.WrongKey => "it has another key or cluster label: use the same "
            + $"{nameof(GossipOptions.Keyring)} (--key-file) and {nameof(GossipOptions.Cluster)} (--cluster) on every node",
        _ => $"it accepts the key, but no gossip comes back: open the gossip port of both nodes for {kind.Protocols()}, check "
            + $"{nameof(GossipOptions.Advertise)} (--advertise), and check that no other node is named '{name}'",
    };

    [LoggerMessage(51, LogLevel.Information, "alone: the process at {Address} is not a node of this cluster: {Why}")]
    partial void NotOurs(string address, string why);

    [LoggerMessage(50, LogLevel.Warning, "alone: the seed {Seed} does not answer; {Why}")]
    partial void Silent(string seed, string why);
}
