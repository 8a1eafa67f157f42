using System.Globalization;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Leases;

/// <summary>
/// This node's vote: it grants a place to one run on one node at a time, for a term of its own monotonic clock. What it granted
/// is in memory only; instead of remembering it over a restart it grants nothing for the first term of each life.
/// (Gray, Cheriton, "Leases", 1989; protocols/singletons.md)
/// </summary>
/// <remarks>Inputs: <see cref="LeaseAsk"/>, <see cref="LeaseEnd"/>. Outputs: <see cref="LeaseReply"/>.</remarks>
sealed class Voter(NodeConfig config, VoterBook voters, IMemberList members, Outbox outbox) : INodePart
{
    /// <summary>A cluster of more singletons than this wants another scheduler.</summary>
    const int GrantsMost = 65_536;

    readonly Dictionary<PodId, Grant> grants = []; // looked up, and cleared of what is over
    readonly Dictionary<ulong, PodId> places = []; // of the same grants; looked up only
    readonly InheritedGrants inherited = new(config.Timings.LeaseTerm);
    Instant silentUntil, inheritedSilence, firstContactUntil;
    Uid foundedRow;

    /// <summary>Until when grants may exist that it should honour and does not know.</summary>
    public Instant SilentUntil => OwnSilence > inheritedSilence ? OwnSilence : inheritedSilence;

    /// <summary>Under a list that is younger than this start, it waits only until an older cluster could have made itself known.</summary>
    Instant OwnSilence => voters.List?.Row == foundedRow && firstContactUntil < silentUntil ? firstContactUntil : silentUntil;

    /// <summary>Its own grants and those that it inherited. Some may have expired.</summary>
    public IEnumerable<Grant> Honoured => grants.Values.Concat(inherited.All);

    public ReadOnlySpan<MessageKind> Messages =>
        [MessageKind.LeaseAsk, MessageKind.LeaseEnd, MessageKind.ListFounded, MessageKind.LeaseRenewal];

    public void Start(Turn turn)
    {
        silentUntil = turn.Monotonic + config.Timings.LeaseTerm;
        firstContactUntil = turn.Monotonic + (3 * config.Timings.ProbeInterval);
    }

    /// <summary>An unexpired grant of the same place to another node or run.</summary>
    public Grant? OtherHolder(NodeId sender, in LeaseAsk ask, Instant now) =>
        places.TryGetValue(ask.Place, out var pod) && grants[pod] is var grant && now < grant.Until && !IsOf(grant, ask.Run, sender)
            ? grant
            : inherited.Conflict(sender, ask, now);

    public bool HasGranted(NodeId sender, PodRun run, Instant now) =>
        grants.TryGetValue(run.Pod, out var grant) && IsOf(grant, run, sender) && now < grant.Until;

    /// <summary>False at the limit of leases. The caller has checked the list, the silence and <see cref="OtherHolder"/>.</summary>
    public bool TryGrantLock(NodeId sender, in LeaseAsk ask, bool isRenewal, bool fastFailover, Instant now)
    {
        if (IsRetired || grants.Count >= GrantsMost && !grants.ContainsKey(ask.Run.Pod) && !MakeRoom(now)) return false;
        var until = now + config.Timings.LeaseTerm;
        Give(new Grant(sender, ask.Run, ask.Place, ask.Number, until) { IsShared = isRenewal, FastFailover = fastFailover }, now);
        return true;
    }

    /// <summary>Nothing is remembered of it: a grant that arrives after its release is released again when somebody meets it.</summary>
    public void ReleaseLock(NodeId sender, PodRun run)
    {
        if (grants.TryGetValue(run.Pod, out var grant) && IsOf(grant, run, sender)) Forget(run.Pod);
        inherited.Remove(sender, run);
    }

    /// <summary>The unexpired grants and the silence that remain; null if they are too many for a page.</summary>
    public GrantPage? Describe(GrantPull pull, Instant now)
    {
        // After a change of the list, most grants are both its own and inherited. Counted twice, 4,096 shards would not fit.
        SentGrant[] unexpired = [.. Honoured.Where(grant => now < grant.Until).GroupBy(
            grant => (grant.Holder, grant.Run, grant.Place),
            (key, same) => new SentGrant(key.Holder, key.Run, key.Place, same.Max(one => one.Number), same.Max(one => one.Until) - now))];
        return unexpired.Length > GrantPage.MaxGrants
            ? null
            : new GrantPage(pull, now < SilentUntil ? SilentUntil - now : TimeSpan.Zero, [.. unexpired]);
    }

    /// <summary>It knows the grants of its previous start after all.</summary>
    public void ShortenSilence(Instant until)
    {
        if (until < silentUntil) silentUntil = until;
    }

    public bool IsRetired { get; private set; }

    /// <summary>It grants nothing more until its next start.</summary>
    public void Retire() => IsRetired = true;

    public void Inherit(in Grant grant) => inherited.Add(grant);

    public void InheritSilence(Instant until)
    {
        if (until > inheritedSilence) inheritedSilence = until;
    }

    /// <summary>
    /// This node is not on the latest list. So an earlier life can have granted only under lists whose leases the other voters must
    /// know of, or outwait, before they add it.
    /// </summary>
    public void OnOutsideLatestList() => silentUntil = default;

    public void OnMessage(in Message message, Turn turn)
    {
        var reader = new MessagePackReader(message.Body);
        switch (message.Kind)
        {
            case MessageKind.LeaseAsk:
                var ask = LeaseAsk.Read(ref reader);
                var (verdict, why) = Judge(ask, message.Sender, turn.Monotonic);
                var until = turn.Monotonic + config.Timings.LeaseTerm;
                if (verdict == LeaseVerdict.Granted)
                    Give(new Grant(message.Sender, ask.Run, ask.Place, ask.Number, until) { IsShared = true }, turn.Monotonic);
                outbox.Send(message.From, new LeaseReply(ask.Number, ask.Run, verdict, why), turn);
                break;
            case MessageKind.LeaseEnd:
                var end = LeaseEnd.Read(ref reader);
                if (grants.TryGetValue(end.Run.Pod, out var ended) && IsOf(ended, end.Run, message.Sender) && ended.Number <= end.Number)
                    Forget(end.Run.Pod);
                inherited.Release(message.Sender, end, turn.Monotonic);
                break;
            case MessageKind.LeaseRenewal:
                var renewal = LeaseRenewal.Read(ref reader);
                if (TryRenew(renewal, message.Sender, turn.Monotonic)) outbox.Send(message.From, new LeaseRenewed(renewal.Number), turn);
                break;
            case MessageKind.ListFounded:
                if (ListFounded.Read(ref reader) is var founded && founded.Boot == outbox.Boot) foundedRow = founded.Row;
                break;
        }
    }

    /// <summary>The same as a renewal of each of the grants, or of none.</summary>
    bool TryRenew(in LeaseRenewal renewal, NodeId sender, Instant now)
    {
        if (voters.List is not { } list || !list.Has(members.Self) || list.Version != renewal.List || IsRetired) return false;
        if (now < inheritedSilence) return false;
        Grant[] shared = [.. grants.Values.Where(grant => grant.Holder == sender && grant.IsShared && now < grant.Until)];
        if (shared.Aggregate(0UL, (sum, grant) => sum + LeaseRenewal.DigestOf(grant.Run)) != renewal.Digest) return false;
        if (inherited.All.Any(other => now < other.Until && Contests(other, sender))) return false;
        foreach (var grant in shared) grants[grant.Run.Pod] = grant with { Until = now + config.Timings.LeaseTerm };
        return true;
    }

    /// <summary>Whether an inherited grant gives one of the sender's places to another holder or run.</summary>
    bool Contests(in Grant other, NodeId sender) =>
        grants.TryGetValue(places.GetValueOrDefault(other.Place, other.Run.Pod), out var own) && own.Holder == sender
        && !IsOf(other, own.Run, sender);

    (LeaseVerdict Verdict, string Why) Judge(in LeaseAsk ask, NodeId sender, Instant now)
    {
        if (voters.List is not { } list || !list.Has(members.Self)) return (LeaseVerdict.OtherList, "does not know that it is a voter");
        if (IsRetired) return (LeaseVerdict.Silent, "is stopping");
        if (list.Version != ask.List)
            return (
                LeaseVerdict.OtherList,
                string.Create(CultureInfo.InvariantCulture, $"knows version {list.Version} of the voter list, not {ask.List}"));
        if (now < SilentUntil)
            return (
                LeaseVerdict.Silent,
                string.Create(
                    CultureInfo.InvariantCulture, $"grants no lease for {(SilentUntil - now).TotalSeconds:0.#} s, after a voter's start"));
        foreach (var pod in (ReadOnlySpan<PodId>)[ask.Run.Pod, places.GetValueOrDefault(ask.Place, ask.Run.Pod)])
            if (grants.TryGetValue(pod, out var held) && now < held.Until && !IsOf(held, ask.Run, sender))
                return HeldBy(held, now);
        if (inherited.Conflict(sender, ask, now) is { } earlier) return HeldBy(earlier, now);
        if (grants.Count >= GrantsMost && !grants.ContainsKey(ask.Run.Pod) && !MakeRoom(now))
            return (LeaseVerdict.Held, "has reached its limit of leases");
        return (LeaseVerdict.Granted, "");
    }

    (LeaseVerdict Verdict, string Why) HeldBy(in Grant held, Instant now) => (
        LeaseVerdict.Held,
        string.Create(
            CultureInfo.InvariantCulture,
            $"has granted it to {members.Find(held.Holder)?.Name ?? held.Holder.ToString()}, run {held.Run.Epoch}, "
            + $"for {(held.Until - now).TotalSeconds:0.#} s"));

    void Give(in Grant grant, Instant now)
    {
        Check.That(!IsRetired); // Its saved grants would lack this one.
        if (places.TryGetValue(grant.Place, out var holder))
            Check.That(grants[holder].Until <= now || IsOf(grants[holder], grant.Run, grant.Holder));
        Forget(grant.Run.Pod);
        if (places.TryGetValue(grant.Place, out var before)) Forget(before);
        grants.Add(grant.Run.Pod, grant);
        places.Add(grant.Place, grant.Run.Pod);
        Check.That(places.Count == grants.Count);
    }

    void Forget(PodId pod)
    {
        if (grants.Remove(pod, out var grant)) places.Remove(grant.Place);
    }

    static bool IsOf(in Grant grant, PodRun run, NodeId node) => grant.Holder == node && grant.Run == run;

    bool MakeRoom(Instant now)
    {
        foreach (var (pod, grant) in grants)
            if (grant.Until <= now) Forget(pod);
        return grants.Count < GrantsMost;
    }
}
