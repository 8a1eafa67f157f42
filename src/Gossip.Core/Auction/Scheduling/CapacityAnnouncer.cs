using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Tells the cluster what this node has left and what keeps it from bidding. Changes that come close together are told together.
/// </summary>
sealed class CapacityAnnouncer(string node, Swim members, Books books, OwnLoad load)
{
    /// <summary>Between two announcements: a burst of awards needs one.</summary>
    static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(100);

    /// <summary>A fault that is over is shown for so long. Else it would come and go with each kind of pod.</summary>
    static readonly TimeSpan HostFaultShown = TimeSpan.FromSeconds(10);

    /// <summary>A measurement is news if it moves the load by so many thousandths.</summary>
    public const int LoadStep = 50;

    Instant announcedAt;
    bool isDue, isImpaired, isSlow, isShuttingDown, isLastResort, isDiskHung;
    string hostFault = "";
    Instant hostFaultAt;

    /// <summary>Why this node bids for nothing; empty when it bids.</summary>
    public string Unready => unready.Length > 0 ? unready : alone.Length > 0 ? alone : diskTrouble.Length > 0 ? diskTrouble
        : isSlow ? Capacity.NetworkSlow : isImpaired ? Capacity.NetworkImpaired : pressure.Why;

    /// <inheritdoc cref="NodeFacts.IsUnderPressure"/>
    public bool IsUnderPressure => pressure.Now != Pressures.None && Unready == pressure.Why;

    string unready = Capacity.Starting, alone = "", trouble = "", diskTrouble = "";
    DiskState disk;
    readonly PressureGauge pressure = new();

    /// <summary>Runtime classes whose engines are gone, as <see cref="Capacity.LostText"/> writes them; empty for none.</summary>
    public string LostRuntimes { get; private set; } = "";

    /// <inheritdoc cref="Capacity.RuleBits"/>
    public ushort RuleBits { get; set; }

    /// <summary>What was wrong with the store when the node started; empty when nothing was.</summary>
    public string StoreDamage { get; private set; } = "";

    /// <param name="waits">It bids for nothing until a peer has brought back what is missing.</param>
    public void BeginDamaged(string damage, bool waits)
    {
        StoreDamage = damage;
        if (waits) unready = Capacity.Recovering;
    }

    /// <param name="why">Why it keeps to the pods that it has; empty when it bids.</param>
    public void NoteAlone(string why, Now now)
    {
        alone = why;
        Announce(now);
    }

    /// <param name="why">Why it finds no other node, for people; empty when it does.</param>
    public void NoteTrouble(string why, Now now)
    {
        if (string.Equals(trouble, why, StringComparison.Ordinal)) return;
        trouble = why;
        Announce(now);
    }

    /// <param name="why">Empty when it is healthy: only then it bids.</param>
    public void NoteDisk(DiskState state, string why, Now now)
    {
        (disk, diskTrouble) = (state, why);
        Announce(now);
    }

    public void FollowHungDisk(bool isHung, Now now)
    {
        if (isHung == isDiskHung) return;
        isDiskHung = isHung;
        Announce(now);
    }

    public void FollowLinks(Now now)
    {
        if (isImpaired == members.Links.IsImpaired && isSlow == members.IsNetworkSlow(now.Monotonic)) return;
        isSlow = members.IsNetworkSlow(now.Monotonic);
        isImpaired = members.Links.IsImpaired;
        Announce(now);
    }

    public void FollowLastResort(bool isSo, Now now)
    {
        var announces = isSo && members.Live.Length > 1;
        if (announces == isLastResort) return;
        isLastResort = announces;
        Announce(now);
    }

    /// <summary>A machine that is short of something bids for nothing, until it has more of it.</summary>
    public void Take(MachineUsed used, Turn turn)
    {
        if (!pressure.Take(used)) return;
        turn.Note(pressure.Now == Pressures.None
            ? new NodeNote(NoteLevel.Information, "PressureOver", node, "the machine is no longer under resource pressure")
            : new NodeNote(NoteLevel.Warning, "UnderPressure", node, pressure.Why));
        Announce(turn.Now);
    }

    public void FollowLoad(Turn turn)
    {
        var now = LoadToAnnounce();
        var before = Announced.Load;
        if (now.Used is null != before.Used is null || IsStep(now.Unrequested, before.Unrequested)
            || IsStep(now.Used ?? default, before.Used ?? default)) Changed(turn);

        bool IsStep(Load one, Load other) => (one.Above(other) + other.Above(one)).SharesOf(Load.Of(books.Allocatable)).Max >= LoadStep;
    }

    /// <summary>A node that is alone has nobody to tell.</summary>
    NodeLoad LoadToAnnounce() => load.Now == default || members.Live.Length <= 1 ? default : load.WithoutEstimates;

    /// <summary>What the node has met from another version and cannot act on. It does not keep the node from bidding.</summary>
    public NewerData NewerData { get; private set; }

    public void Report(NewerData found, Turn turn)
    {
        NewerData = found;
        Changed(turn);
    }

    /// <summary>As of the last announcement.</summary>
    public Capacity Announced => members.OwnCapacity;

    public void Become(string condition, Now now)
    {
        isShuttingDown |= condition == Capacity.ShuttingDown;

        // A shutdown is final.
        unready = isShuttingDown ? Capacity.ShuttingDown : condition;
        Announce(now);
    }

    public void Lack(IReadOnlyCollection<string> classes, Now now)
    {
        LostRuntimes = Capacity.LostText(classes);
        Announce(now);
    }

    /// <summary>Which rule of the host app failed when it was asked last; empty when none did.</summary>
    public void NoteHostFault(string fault, Turn turn)
    {
        if (fault.Length > 0) hostFaultAt = turn.Monotonic;
        else if (hostFault.Length == 0 || turn.Monotonic - hostFaultAt < HostFaultShown) return;
        fault = Codec.Cut(fault, CapacityNews.FaultMost);
        if (string.Equals(fault, hostFault, StringComparison.Ordinal)) return;
        hostFault = fault;
        if (fault.Length > 0) turn.Note(new NodeNote(NoteLevel.Warning, "HostRuleFailed", node, fault));
        Changed(turn);
    }

    /// <summary>The books changed. It is told at once when the last announcement is old enough, else together with what follows.</summary>
    public void Changed(Turn turn)
    {
        if (isDue) return;
        var since = turn.Monotonic - announcedAt;
        if (since >= Gap)
        {
            Announce(turn.Now);
            return;
        }
        isDue = true;
        turn.Wake(new NodeTimer(NodeTimerKind.CapacityDue), Gap - since);
    }

    /// <summary>The timer CapacityDue.</summary>
    public void OnDue(Now now)
    {
        isDue = false;
        Announce(now);
    }

    public void Announce(Now now)
    {
        announcedAt = now.Monotonic;
        members.Announce(new Capacity(0, 0, books.Announced, Unready)
        {
            LostRuntimes = LostRuntimes,
            HostFault = hostFault,
            StoreDamage = StoreDamage,
            Alone = trouble,
            Disk = disk,
            IsDiskHung = isDiskHung,
            IsLastResort = isLastResort,
            RuleBits = RuleBits,
            Load = LoadToAnnounce(),
            NewerData = NewerData,
            Pressures = IsUnderPressure ? pressure.Now : Pressures.None, // what Unready tells of
        });
    }
}
