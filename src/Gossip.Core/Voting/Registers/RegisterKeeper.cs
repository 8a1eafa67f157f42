using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Registers;

/// <summary>
/// Tidies up: has registers forgotten whose objects were deleted, mends copies that are not what the register has, and deletes objects
/// whose namespace or owners are gone. The first of the voters does it for all. Two that do it at once are only in each other's way.
/// </summary>
sealed class RegisterKeeper(RegisterBook book, SlotTable slots, VoterBook voters, IMemberList members, Proposer proposer) : INodePart
{
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>What is written all the time is on its way when somebody looks.</summary>
    static readonly TimeSpan MendAfter = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Whoever deleted an object is done with it by then. Where a voter is away, it is tried again after as long. Each voter waits once
    /// more than the one before it: it has something to do only when it did not hear that the others have forgotten a register.
    /// </summary>
    static readonly TimeSpan ForgetAfter = TimeSpan.FromSeconds(20);

    /// <summary>In one look.</summary>
    const int Most = 16;

    readonly SortedDictionary<ObjectName, Instant> mending = [], forgetting = [];
    Instant next;

    public void OnSettled(Turn turn)
    {
        if (turn.Monotonic < next) return;
        next = turn.Monotonic + Pause;
        if (voters.List is not { } list || !book.IsSettled(list)) return;
        var forgetAfter = ForgetAfter * (1 + list.Ids.IndexOf(members.Self));
        foreach (var name in Due(
            forgetting, [.. book.All.Values.Where(held => held.State.IsEmpty).Select(held => held.Name)], forgetAfter, turn.Monotonic))
            proposer.Take(new CollectRegister(name), null, turn);
        if (!IsFirst(list)) return;
        foreach (var name in Due(mending, [.. Names().Where(Differs)], MendAfter, turn.Monotonic))
            proposer.Take(new ReadObject(name), null, turn);
        foreach (var held in slots.Garbage.Abandoned(turn.Monotonic).Where(held => held.Strong is not null).Take(Most).ToArray())
            proposer.Take(new DeleteObject(held.Name, null) { IfVersion = held.Count }, null, turn);
    }

    /// <summary>The first of those that live.</summary>
    bool IsFirst(VoterList list)
    {
        foreach (var voter in list.Ids)
            if (members.Find(voter) is { IsLive: true }) return voter == members.Self;
        return false;
    }

    IEnumerable<ObjectName> Names() =>
        book.All.Keys.Concat(slots.Objects.Copies.Select(held => held.Name)).Distinct();

    /// <summary>The rows for a name are not what this node's register has.</summary>
    bool Differs(ObjectName name)
    {
        var state = book.Find(name).State;
        var copies = slots.Objects.Every(name).Where(held => held.Birth.IsCopy).ToArray();
        return state.IsEmpty ? copies.Length > 0 : copies is not [var only] || only.Count != state.Version;
    }

    /// <summary>Those that have been so for a while; each comes again after as long.</summary>
    static List<ObjectName> Due(SortedDictionary<ObjectName, Instant> since, SortedSet<ObjectName> now, TimeSpan after, Instant at)
    {
        foreach (var over in since.Keys.Where(name => !now.Contains(name)).ToArray()) since.Remove(over);
        var due = new List<ObjectName>();
        foreach (var name in now)
        {
            if (since.TryAdd(name, at) || at < since[name] + after || due.Count == Most) continue;
            since[name] = at;
            due.Add(name);
        }
        return due;
    }
}
