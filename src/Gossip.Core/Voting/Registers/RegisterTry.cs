using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Registers;

/// <summary>A request about one register, and how far it is.</summary>
sealed class RegisterTry
{
    /// <summary>Null for what this node wants to know itself.</summary>
    public required RequestId? Id { get; init; }

    /// <summary>Takes the reply to a request of this node's own.</summary>
    public Action<Reply, Turn>? Then { get; init; }
    public required Request What { get; init; }
    public required ObjectName Name { get; init; }

    /// <summary>By then it is answered.</summary>
    public required Instant Deadline { get; init; }

    /// <summary>Of the change that it makes, if it makes one.</summary>
    public required ulong Change { get; init; }

    /// <summary>When it was asked, as objects tell it.</summary>
    public required Stamp At { get; init; }

    // Each try has these anew.

    public ulong Number { get; set; }
    public VoterList? List { get; set; }
    public RegisterStep Step { get; set; }
    public Ballot Ballot { get; set; }

    /// <summary>What voters promise besides when they take a state.</summary>
    public Ballot NextBallot { get; set; }

    /// <summary>When they were first asked in this step.</summary>
    public Instant Since { get; set; }

    /// <summary>When its promises become too old for a step with longer waits. A voter that has lost its disk outwaits that.</summary>
    public Instant ExpiresAt { get; set; }

    public bool IsSlow { get; set; }
    public Inquiry? Inquiry { get; set; }

    /// <summary>It waits for its next try.</summary>
    public bool IsResting { get; set; }

    /// <summary>Who agreed in this step.</summary>
    public SortedDictionary<NodeId, RegisterReply> Answers { get; } = [];

    /// <summary>Who did not, and why; also of the try before, until they say something else.</summary>
    public SortedDictionary<NodeId, string> Objections { get; } = [];

    // These it keeps from try to try.

    /// <summary>What is to be taken, and the answer once it is.</summary>
    public RegisterState Next { get; set; }
    public Reply? Outcome { get; set; }

    /// <summary>
    /// The versions that its change was proposed as, with their replies. Any of them can still be chosen, also after a later try has
    /// seen another write in its place.
    /// </summary>
    public SortedDictionary<uint, Reply> Proposals { get; } = [];

    /// <summary>The lowest of them; 0 for none.</summary>
    public uint Proposed => Proposals.Keys.FirstOrDefault();

    public bool HasTimedOut { get; set; }
    public int Failures { get; set; }
    public ulong GreatestRound { get; set; }
}
