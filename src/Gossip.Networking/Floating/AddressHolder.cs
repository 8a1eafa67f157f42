using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Net.NetworkInformation;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking.Machine;

namespace Gossip.Networking.Floating;

/// <summary>
/// Puts the floating addresses that this node holds on the machine. It acts only when the event loop sends an order, and on a thread of its
/// own, so that neither a busy thread pool nor slow nftables rules cost an address.
/// </summary>
/// <param name="command">The program to run at a takeover; null for none.</param>
sealed class AddressHolder(string? command, Action<NodeNote> note) : IDisposable
{
    static readonly TimeSpan LinkInterval = TimeSpan.FromSeconds(1.4), AnnounceInterval = TimeSpan.FromSeconds(10);

    /// <summary>Every renewal is announced for so long: until its lifetime ends, a dead node's machine still responds to ARP.</summary>
    static readonly TimeSpan AnnounceBurst = TimeSpan.FromSeconds(4);

    /// <summary>For so long after a failure, other nodes are preferred.</summary>
    static readonly TimeSpan FailureMemory = TimeSpan.FromMinutes(5);

    sealed class Held(Uplink link, TakeoverCommand? command)
    {
        public Uplink Link => link;
        public TakeoverCommand? Command => command;
        public ulong Takeover { get; set; }
        public long TakenAt { get; set; }
        public long AnnouncedAt { get; set; }
        public string KernelError { get; set; } = "";
    }

    sealed record Order(HoldAddresses Hold, Action<PodReport> Report);

    readonly Dictionary<Ipv4, Held> held = [];
    readonly ConcurrentDictionary<Ipv4, (string Message, long At)> failures = new();
    readonly AutoResetEvent bell = new(false);
    readonly ArpListener listener = new();
    ImmutableArray<AddressCheck> reported = [];
    List<Uplink> links = [];
    long linksReadAt;
    Thread? thread;
    Order? order;
    volatile bool isStopped;

    /// <summary>Called by the event loop. It returns at once.</summary>
    public void Hold(HoldAddresses hold, Action<PodReport> report)
    {
        if (isStopped) return;
        Volatile.Write(ref order, new Order(hold, report));
        if (thread is null) (thread = new Thread(Run) { IsBackground = true, Name = "gossip addresses" }).Start();
        bell.Set();
    }

    /// <summary>What no other node took stays for the rest of its lifetime, in which this node may be back.</summary>
    public void Dispose()
    {
        isStopped = true;
        bell.Set();
        thread?.Join();
        listener.Dispose();
        foreach (var one in held.Values) one.Command?.Dispose();
    }

    void Run()
    {
        while (bell.WaitOne())
        {
            if (Interlocked.Exchange(ref order, null) is { } next) Apply(next);
            if (isStopped) return;
        }
    }

    void Apply(Order next)
    {
        ReadLinks();
        var orders = next.Hold.Addresses;
        foreach (var address in held.Keys.Except(orders.Where(one => one.Takeover != 0).Select(one => one.Address)).ToArray())
            Release(address);
        var checks = ImmutableArray.CreateBuilder<AddressCheck>(orders.Length);
        var announcements = listener.Read(isNeeded: !orders.IsEmpty);
        foreach (var one in orders)
        {
            var address = one.Address;
            var (link, obstacle) = Uplink.For(address, links, command is null ? null : next.Hold.Own);
            if (held.TryGetValue(address, out var before) && before.Link.Index != link?.Index) Release(address);
            if (one.Takeover != 0 && link is not null) Renew(one, link);

            // Only from the address's own interface, so that no pod can forge one.
            var fromLink = announcements[address].Where(heard => heard.Device == link?.Index);
            foreach (var heard in fromLink.Reverse().DistinctBy(heard => heard.Sender))
                next.Report(new AddressOverheard(address, heard.Tag));
            var isFailing = failures.TryGetValue(address, out var failure) && Stopwatch.GetElapsedTime(failure.At) < FailureMemory;
            checks.Add(new AddressCheck(address, obstacle, isFailing ? failure.Message : ""));
        }
        if (!checks.SequenceEqual(reported)) next.Report(new AddressesChecked(reported = checks.ToImmutable()));
    }

    void ReadLinks()
    {
        if (linksReadAt != 0 && Stopwatch.GetElapsedTime(linksReadAt) < LinkInterval) return;
        try
        {
            (links, linksReadAt) = (Uplink.All(), Stopwatch.GetTimestamp());
        }
        catch (Exception gone) when (gone is NetworkInformationException or IOException)
        {
            // A pod's interface went away meanwhile.
        }
    }

    void Renew(AddressOrder order, Uplink link)
    {
        var (address, takeover) = order;
        if (!held.TryGetValue(address, out var one))
            held[address] = one = new Held(
                link, command is null ? null : new TakeoverCommand(command, address, link.Name, failure => Record(address, failure), note));
        var (isNew, now) = (one.Takeover != takeover, Stopwatch.GetTimestamp());
        if (isNew) (one.Takeover, one.TakenAt) = (takeover, now);
        var error = AddressKernel.Renew(address, link.Index);
        if (error.Length == 0 && (order.IsContested || one.KernelError.Length > 0 || Stopwatch.GetElapsedTime(one.TakenAt) < AnnounceBurst
            || Stopwatch.GetElapsedTime(one.AnnouncedAt) >= AnnounceInterval))
        {
            error = AddressKernel.Announce(address, link.Index, link.Hardware, order.Tag.Span);
            one.AnnouncedAt = now;
        }
        if (error.Length > 0) Record(address, $"it cannot be added to {link.Name} and announced: {error}");
        else if (one.Command is null || one.KernelError.Length > 0) Record(address, "");
        one.KernelError = error;
        if (isNew) one.Command?.Request();
    }

    void Record(Ipv4 address, string failure)
    {
        if (failure.Length == 0) failures.TryRemove(address, out _);
        else failures[address] = (failure, Stopwatch.GetTimestamp());
    }

    void Release(Ipv4 address)
    {
        held.Remove(address, out var one);
        one!.Command?.Dispose();
        AddressKernel.Remove(address, one.Link.Index);
        // A client on this machine calls the address from that same address, and would otherwise hang until its timeout.
        _ = Task.Run(() => SystemTool.Find("ss")?.RunAsync(["--kill", "--tcp", "--numeric", "src", $"{address}"]));
    }
}
