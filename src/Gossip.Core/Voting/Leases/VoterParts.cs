using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Leases;

/// <summary>The components that cast this node's vote and maintain the voter list.</summary>
sealed class VoterParts
{
    public VoterParts(
        NodeConfig config, bool hasMetOthers, VoterBook voters, RegisterBook registers, Proposer proposer, SlotTable slots,
        IMemberList members, Replicator tables, Outbox outbox, StoreContents contents)
    {
        Voter = new Voter(config, voters, members, outbox);
        var grants = new GrantTransfer(Voter, voters, members, outbox);
        var changes = new VoterChange(Voter, voters, members, tables, outbox);
        Founder = new VoterFounder(config, hasMetOthers, voters, members, tables, changes, outbox);
        var lastBoot = tables.IsDamaged ? 0 : Recovery.BootOf(contents);
        LastBoot = lastBoot;
        Registers = registers;
        Saved = new SavedGrants(Voter, registers, tables.Own, outbox, lastBoot);
        All =
        [
            new VoteWitness(voters, tables.Own, outbox),
            new RollbackCheck(config, registers, voters, members, tables.Own, outbox, isEmpty: lastBoot == 0),
            Voter, Saved, grants,
            new Takeover(registers, voters, slots.Objects, tables, members, outbox),
            new Acceptor(registers, voters, members, outbox),
            proposer,
            new RegisterKeeper(registers, slots, voters, members, proposer),
            new Consent(config, voters, registers, members, tables, tables, outbox, grants),
            changes, Founder,
            new VoterKeeper(config, voters, members, slots.Nodes, changes, outbox),
            new VoterRecovery(config, voters, members, tables, proposer, changes),
            new VoterHealth(voters, members),
        ];
    }

    public Voter Voter { get; }
    public RegisterBook Registers { get; }

    /// <summary>The last start that the data directory records; 0 if it is damaged.</summary>
    public ulong LastBoot { get; }

    public SavedGrants Saved { get; }
    public VoterFounder Founder { get; }
    public INodePart[] All { get; }
}
