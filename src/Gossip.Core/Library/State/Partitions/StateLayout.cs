using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>
/// Whether the state of instances and shards lives in partitions. Releases before 0.6 know only the per-key layout, in which each state
/// is a replica group. So the voters switch the cluster, once and for good, when no such host is left.
/// </summary>
sealed class StateLayout(IMemberList members, TextRegisters registers, OwnRecords own)
{
    public const string Unreadable = "keeps state that releases before 0.6 cannot read. Deploy 0.6.0 or later";
    const string OwnKey = "state-layout", Text = "partitions";

    public static readonly ObjectName Register = new(LeaseKind.Kind, "kube-system", "gossip-state-layout");

    bool isSynced, isSwitching;

    /// <summary>It can lag behind the voters, but is never ahead of them.</summary>
    public bool IsPartitioned { get; private set; } = own.Number(OwnKey) > 0;

    /// <summary>When this process learned that.</summary>
    public Instant Since { get; private set; }

    /// <summary>A host that is down counts too, because it may return with the only copy of a state.</summary>
    public bool MaySwitch
    {
        get
        {
            foreach (var member in members.All)
                if (member.State != MemberState.Left && IsTooOld(member) && !members.IsDeleted(member.Id)) return false;
            return isSynced && members.Missed == 0;
        }
    }

    /// <summary>Why the voters have not switched yet.</summary>
    public string? Error { get; private set; }

    /// <summary>Whether a state without an owner on this host is used through its partition. That causes the switch.</summary>
    public bool Takes(string group) => Partitions.Includes(group) && (IsPartitioned || MaySwitch);

    /// <summary>Such a host would find no state, and must get no work.</summary>
    public bool Excludes(NodeId node) =>
        IsPartitioned && members.Find(node) is { } member && IsTooOld(member) && Releases.IsReported(member.Release);

    public void Start(Turn turn)
    {
        Since = turn.Monotonic;
        if (IsPartitioned) turn.Effects.RaiseFormat();
    }

    public void OnSynced(Turn turn)
    {
        isSynced = true;
        OnRegister(turn);
    }

    public void OnRegister(Turn turn)
    {
        if (registers.Copy(Register).Text == Text) OnSwitched(turn);
    }

    /// <summary>Asks the voters to switch, unless this host is doing so.</summary>
    /// <param name="onSwitched">Not called if they fail.</param>
    public void Switch(Turn turn, Action<Turn> onSwitched)
    {
        Check.That(MaySwitch);
        if (isSwitching) return;
        isSwitching = true;
        Update(text => text == Text ? null : Text, turn, later =>
        {
            isSwitching = false;
            if (IsPartitioned) onSwitched(later);
        });
    }

    /// <summary>Brings <see cref="IsPartitioned"/> up to date.</summary>
    /// <param name="done">Given null, or why the voters did not respond.</param>
    public void Read(Turn turn, Action<string?, Turn> done) => Update(_ => null, turn, later => done(Error, later));

    /// <summary>Also called for any message about a partition, which only a host that knows of the switch sends.</summary>
    public void OnSwitched(Turn turn)
    {
        if (IsPartitioned || IsTooOld(members.Find(members.Self)!)) return;
        IsPartitioned = true;
        Since = turn.Monotonic;

        // First, so that an older release rejects this disk before it has anything that such a release would overlook.
        turn.Effects.RaiseFormat();
        own.KeepNumber(OwnKey, 1, turn);
        turn.Note(new NodeNote(NoteLevel.Information, "StatePartitioned", members.NameOf(members.Self), Unreadable));
    }

    public void CheckHealth(List<HealthProblem> problems)
    {
        if (!IsPartitioned) return;
        foreach (var member in members.Live)
            if (Excludes(member.Id))
                problems.Add(new HealthProblem(
                    "HostTooOld", $"{member.Name} runs {member.Release} and gets no locks: this cluster {Unreadable}"));
    }

    void Update(Func<string?, string?> change, Turn turn, Action<Turn> done) =>
        registers.Update(Register, (text, _) => change(text), turn, (result, later) =>
        {
            Error = result.Error;
            if (result.Text == Text) OnSwitched(later);
            done(later);
        });

    static bool IsTooOld(Member member) => !member.Supports(Protocol.Partitions);
}
