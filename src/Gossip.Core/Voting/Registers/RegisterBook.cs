using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Registers;

/// <summary>
/// The registers as this node keeps them while it is a voter, with its promises, and up to which voters' list it has them. All of it is in
/// the log before anybody hears of it (<see cref="WhenDurable"/>).
/// </summary>
sealed class RegisterBook
{
    /// <summary>Of 32 kB at most: 128 MB at the worst, and a few with leases of less than 1 kB.</summary>
    public const int Most = 4096;

    const string TermsKey = "registers", Prefix = "register/", RolledBackKey = "rolled-back";

    /// <param name="Row">Which voters' list it counts by.</param>
    /// <param name="Closed">It takes part in no earlier version of the list, for ever.</param>
    /// <param name="Settled">The last version by which it had all that was decided under earlier ones; 0 for none.</param>
    /// <param name="Floor">It heeds no earlier ballot about a register that it does not have.</param>
    /// <param name="LeastVersion">No register that it has forgotten had a later version.</param>
    public readonly record struct Terms(Uid Row, uint Closed, uint Settled, Ballot Floor, uint LeastVersion);

    readonly OwnRecords own;
    readonly SortedDictionary<ObjectName, Register> held = [];
    Terms terms;

    /// <param name="isDamaged">Some of what was kept is lost: then none of it is worth anything.</param>
    public RegisterBook(OwnRecords own, bool isDamaged)
    {
        this.own = own;
        try
        {
            foreach (var (key, value) in own.Held)
            {
                var reader = new MessagePackReader(value);
                if (key == TermsKey) terms = ReadTerms(ref reader);
                else if (key.StartsWith(Prefix, StringComparison.Ordinal) && Register.Read(ref reader) is var register)
                    held[register.Name] = register;
            }
        }
        catch (Exception foreign) when (Codec.IsMalformed(foreign))
        {
            isDamaged = true;
        }
        IsRolledBack = own.Held.ContainsKey(RolledBackKey);
        if (isDamaged) terms = default;
        if (terms.Settled == 0) held.Clear(); // what is left of an earlier list
    }

    /// <summary>What this node said as a voter is on no disk any more, though it is one. So others must say what there is.</summary>
    public bool HasForgotten { get; private set; }

    /// <summary>It does not know yet whether its disk went back, so it neither votes nor passes its registers on.</summary>
    public bool IsUnchecked { get; set; }

    /// <summary>Its disk went back, and it has not copied the other voters' registers since.</summary>
    public bool IsRolledBack { get; private set; }

    /// <summary>When this process learnt that its disk went back; null if it has not.</summary>
    public Instant? RolledBackAt { get; private set; }

    /// <summary>Counts this process's writes of registers and terms.</summary>
    public long Changes { get; private set; }

    public Terms Now => terms;

    /// <summary>In order of name.</summary>
    public IReadOnlyDictionary<ObjectName, Register> All => held;

    public bool IsFull => held.Count >= Most;

    public bool IsSettled(VoterList list) => !IsUnchecked && HasTakenOver(list);

    public bool HasTakenOver(VoterList list) =>
        !IsRolledBack && terms.Row == list.Row && terms.Closed == list.Version && terms.Settled == list.Version;

    /// <summary>The registers are kept: if most voters were restored, they are the best that is left.</summary>
    public void OnRolledBack(Turn turn)
    {
        IsRolledBack = HasForgotten = true;
        RolledBackAt = turn.Monotonic;
        own.KeepNumber(RolledBackKey, 1, turn);
    }

    /// <summary>What does not count any more goes out of the log, too, so that no later life believes it.</summary>
    public void Start(Turn turn)
    {
        if (terms.Settled > 0) return;
        if (terms == default && own.Held.ContainsKey(TermsKey)) own.Keep(TermsKey, default, turn);
        foreach (var key in own.Held.Keys.Where(key => key.StartsWith(Prefix, StringComparison.Ordinal)).ToArray())
            own.Keep(key, default, turn);
    }

    /// <summary>A list names this node: from now on it takes part in nothing of an earlier one.</summary>
    /// <param name="isNew">It has said nothing as a voter by this list, as it knows without its disk.</param>
    public void Enter(VoterList list, bool isNew, Turn turn)
    {
        HasForgotten = IsRolledBack || terms.Row != list.Row && !isNew;
        if (terms.Row != list.Row && (!HasForgotten || terms != default)) Clear(HasForgotten ? Uid.None : list.Row, turn);
        if (!HasForgotten && terms.Closed < list.Version) Set(terms with { Closed = list.Version }, turn);
    }

    public Register Find(ObjectName name) => held.TryGetValue(name, out var register)
        ? register
        : new Register(name, terms.Floor, default, new RegisterState(terms.LeastVersion, 0, default));

    public void Save(in Register register, Turn turn)
    {
        held[register.Name] = register;
        Changes++;
        Keep(register, turn);
    }

    /// <summary>Every voter has taken that the register is empty: its promise is kept for all registers that are not here.</summary>
    public void Forget(in Register register, Turn turn)
    {
        Set(terms with
        {
            Floor = Ballot.Max(terms.Floor, register.Promised),
            LeastVersion = Math.Max(terms.LeastVersion, register.State.Version),
        }, turn);
        Drop(register.Name, turn);
    }

    /// <summary>These are the registers, and no others.</summary>
    public void Settle(VoterList list, IReadOnlyDictionary<ObjectName, Register> registers, Ballot floor, uint leastVersion, Turn turn)
    {
        foreach (var name in held.Keys.Where(name => !registers.ContainsKey(name)).ToArray()) Drop(name, turn);
        foreach (var register in registers.Values)
            if (!held.TryGetValue(register.Name, out var before) || before.Accepted != register.Accepted
                || before.Promised != register.Promised || before.State.Version != register.State.Version)
                Save(register, turn);
        Set(new Terms(list.Row, list.Version, list.Version, floor, leastVersion), turn); // after all that it speaks of
        if (IsRolledBack) own.Keep(RolledBackKey, default, turn);
        IsRolledBack = HasForgotten = false;
    }

    /// <summary>It is no voter any more, and need not remember what it said as one.</summary>
    public void Retire(VoterList list, Turn turn)
    {
        if (IsRolledBack)
        {
            Clear(Uid.None, turn); // from here on it is like an empty disk
            own.Keep(RolledBackKey, default, turn);
            IsRolledBack = false;
        }
        if (held.Count == 0 && terms.Settled == 0) return;
        Clear(list.Row, turn);
        Set(terms with { Closed = list.Version }, turn);
    }

    /// <summary>Runs that once all that is here is on the disk.</summary>
    public void WhenDurable(Turn turn, Action<Turn> then) => own.WhenDurable(turn, then);

    void Clear(Uid row, Turn turn)
    {
        Set(new Terms(row, 0, 0, default, 0), turn); // first: what is left of the rest then counts nothing
        foreach (var name in held.Keys.ToArray()) Drop(name, turn);
    }

    void Drop(ObjectName name, Turn turn)
    {
        held.Remove(name);
        own.Keep(Prefix + name, default, turn);
    }

    void Keep(in Register register, Turn turn)
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        register.Write(ref writer);
        writer.Flush();
        own.Keep(Prefix + register.Name, buffer.Written.ToArray(), turn);
    }

    void Set(in Terms next, Turn turn)
    {
        terms = next;
        Changes++;
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(8);
        writer.Write(next.Row.Birth.Writer.Value);
        writer.Write(next.Row.Birth.Seq);
        writer.Write(next.Closed);
        writer.Write(next.Settled);
        next.Floor.Write(ref writer);
        writer.Write(next.LeastVersion);
        writer.Flush();
        own.Keep(TermsKey, buffer.Written.ToArray(), turn);
    }

    static Terms ReadTerms(ref MessagePackReader reader)
    {
        Codec.ReadArray(ref reader, 8, "registers");
        return new Terms(
            new Uid(reader.ReadUInt64(), reader.ReadUInt64()), reader.ReadUInt32(), reader.ReadUInt32(), Ballot.Read(ref reader),
            reader.ReadUInt32());
    }
}
