using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling;

/// <summary>Turns measurements into the weights of this node's pods, and adds what other programs take of the node.</summary>
sealed class OwnLoad(Books books)
{
    /// <summary>No pod weighs less, so that idle ones are shared out too.</summary>
    static readonly Load MinUse = new(10, 16 << 20);

    /// <summary>The first sample covers the node's own start, and a load must show in two.</summary>
    const int MinSamples = 3;

    int samples;
    Load lastOthers, others, extra, inProcessRequests, recentTotal;

    public NodeLoad Now => new(
        books.Load.Unrequested + extra.Above(inProcessRequests), samples < MinSamples ? null : books.Load.Used + extra);

    /// <summary>The estimates of new pods keep others away, but are no reason to move any.</summary>
    public NodeLoad WithoutEstimates => Now is { Used: { } used } now ? now with { Used = Load.Min(used, recentTotal) } : Now;

    /// <summary>What new pods are expected to use beyond that.</summary>
    public Load Estimated => Now.Used?.Above(recentTotal) ?? default;

    /// <summary>What was really used in the last minute, without forecasts and estimates.</summary>
    public Shares RecentWithout(Load part) => recentTotal.Above(part).SharesOf(Load.Of(books.Allocatable));

    /// <summary>The part of that which is not the pods'.</summary>
    public Shares OfOthers => extra.SharesOf(Load.Of(books.Allocatable));

    /// <summary>False where nothing measures the machine.</summary>
    public bool IsMeasured => samples > 0;

    public bool IsMemoryLow { get; private set; }

    /// <summary>A pod that is moved for an overload takes its burst along, so its next node must expect that.</summary>
    public Load UseToPublish(Claim claim) =>
        RecentWithout(default).Max > Shares.Overloaded ? Load.Max(claim.Use, claim.PresentUse) : claim.Use;

    public void Take(LoadMeasured measured, Instant now)
    {
        IsMemoryLow = measured.IsMemoryLow;
        Load ofPods = default;
        foreach (var (run, used) in measured.Pods)
        {
            ofPods += used;
            if (books.Find(run) is not { } claim) continue;
            var use = claim.Measured ??= new MeasuredUse(claim.Use, now);
            use.Add(used, now);

            // A pod that is warming up still keeps room for its estimate.
            books.SetUse(claim, Load.Max(use.Forecast, MinUse), use.IsWarm ? use.Present : use.Forecast);
        }
        TakeOthers(measured.Used.Above(ofPods));

        Load recent = default;
        inProcessRequests = default;
        foreach (var claim in books.Claims)
        {
            recent += claim.Measured?.Present ?? default;
            if (claim.Template.RuntimeClass != RuntimeNames.InProcess) continue;

            // Its use is part of the host app's, so it must not count twice.
            inProcessRequests += Load.Of(claim.Template.Requests);
            if (++claim.Samples == MinSamples && claim.Use != default) books.SetUse(claim, MinUse);
        }

        recentTotal = UseOfOffer(recent, others, Load.Of(books.Allocatable), measured.Size);
        extra = recentTotal - recent;
    }

    /// <summary>How much of a node's offer is in use. Other programs first fill the part of the machine that it does not offer.</summary>
    public static Load UseOfOffer(Load ofPods, Load ofOthers, Load offer, Load machine)
    {
        var taken = ofPods + ofOthers.Above(machine.Above(offer));
        return new Load(Scale(taken.Cpu, offer.Cpu, machine.Cpu), Scale(taken.Memory, offer.Memory, machine.Memory));
    }

    void TakeOthers(Load sample)
    {
        var lasting = new Load(Math.Min(sample.Cpu, lastOthers.Cpu), Math.Min(sample.Memory, lastOthers.Memory));
        others = samples < MinSamples ? lasting : MeasuredUse.Smooth(others, lasting);
        lastOthers = samples == 0 ? sample with { Cpu = 0 } : sample;
        samples = Math.Min(samples + 1, MinSamples);
    }

    /// <summary>A node that offers more than its machine has is full when the machine is.</summary>
    static long Scale(long used, long offer, long size) => offer > size && size > 0 ? (long)((Int128)used * offer / size) : used;
}
