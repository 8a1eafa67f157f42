using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.Leases;

/// <summary>What needs a majority: leases, registers, this node's vote and the voter list.</summary>
sealed class VoterParts
{
    public VoterParts(NodeConfig config, StoreContents contents, MembershipParts membership, TableParts tables, ObjectParts objects)
    {
        var members = membership.Swim;
        var outbox = membership.Outbox;
        var rows = tables.Replicator;
        var slots = objects.Slots;
        var voters = objects.Voters;
        Leases = new LeaseHolder(config, voters, members, outbox);
        Registers = new RegisterBook(rows.Own, rows.IsDamaged);
        Proposer = new Proposer(voters, members, slots.Objects, rows, new Mirror(slots.Objects, rows), outbox);
        Voter = new Voter(config, voters, members, outbox);
        var grants = new GrantTransfer(Voter, voters, members, outbox);
        var changes = new VoterChange(Voter, voters, members, rows, outbox);
        var agreement = new FoundingAgreement(config.Timings, members, members.Gate, outbox);
        Founder = new VoterFounder(config, objects.HasMetOthers, voters, members, rows, changes, agreement, outbox);
        LastBoot = rows.IsDamaged ? 0 : Recovery.BootOf(contents);
        Saved = new SavedGrants(Voter, Registers, rows.Own, outbox, LastBoot);
        All =
        [
            Leases, Leases.Shared,
            new VoteWitness(voters, rows.Own, outbox),
            new RollbackCheck(config, Registers, voters, members, rows.Own, outbox, isEmpty: LastBoot == 0),
            Voter, Saved, grants,
            new Takeover(Registers, voters, slots.Objects, rows, members, outbox),
            new Acceptor(Registers, voters, members, outbox),
            Proposer,
            new RegisterKeeper(Registers, slots, voters, members, Proposer),
            new Consent(config, voters, Registers, members, rows, rows, outbox, grants),
            changes, Founder,
            new VoterKeeper(config, voters, members, slots.Nodes, changes, outbox),
            new ThirdVoterWait(config, voters, Registers, members),
            new VoterRecovery(config, voters, members, rows, Proposer, changes),
            new VoterHealth(voters, members), new GuestHealth(voters, members),
        ];
    }

    public LeaseHolder Leases { get; }
    public Proposer Proposer { get; }
    public Voter Voter { get; }
    public RegisterBook Registers { get; }

    /// <summary>The last start that the data directory records; 0 if it is damaged.</summary>
    public ulong LastBoot { get; }

    public SavedGrants Saved { get; }
    public VoterFounder Founder { get; }
    public INodePart[] All { get; }
}
