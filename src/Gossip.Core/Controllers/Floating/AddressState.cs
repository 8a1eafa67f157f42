using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Floating;

/// <summary>What one node knows about a floating address that is in use.</summary>
sealed class AddressState(AddressNeed need)
{
    const string NoNetwork = "its node does not run as root with --network kernel";

    public AddressNeed Need { get; set; } = need;

    /// <summary>Null until the machine's network has responded. One that cannot hold addresses never does.</summary>
    public AddressCheck? Check { get; set; }

    public AddressReach Reach { get; set; }

    /// <summary>The highest of all claims that this node has seen or made.</summary>
    public ulong Epoch { get; set; }

    /// <summary>Null unless this node holds it.</summary>
    public Holding? Holding { get; set; }

    /// <summary>Since when this node has had a reason to take it; null if it has none.</summary>
    public Instant? WantedSince { get; set; }

    /// <summary>Since when a better claim has been known while this node holds it.</summary>
    public Instant? OutrankedSince { get; set; }

    /// <summary>Until then, this node leaves it to a machine that announces it without a claim.</summary>
    public Instant LeftToStrangerUntil { get; set; }

    /// <summary>A rival was last heard by ARP, so the clients' traffic may have gone there.</summary>
    public bool HasRival { get; set; }

    public Instant? VacantSince { get; set; }

    public Instant? UnmetSince { get; set; }

    /// <summary>Why this node cannot hold it; empty if it can.</summary>
    public string Obstacle => Need.Objection ?? Check?.Obstacle ?? NoNetwork;

    public string Failure => Check?.Failure ?? "";

    public int Penalty => Math.Min(Need.Unmet.Length, Penalties.MaxUnmetNeeds) * Penalties.UnmetNeed
        + (Failure.Length > 0 ? Penalties.Failing : 0);

    /// <summary>What has been wrong since before a moment; null if nothing has.</summary>
    public HealthProblem? ProblemSince(Instant since, string node) =>
        VacantSince <= since && Obstacle.Length > 0
            ? new("AddressWithoutHolder", $"no node holds the floating address {Need.Address}. {node} cannot, because {Obstacle}")
        : Failure.Length > 0 ? new("AddressTakeoverFailed", $"{node} could not take over the floating address {Need.Address}: {Failure}")
        : UnmetSince <= since
            ? new("AddressIncomplete", $"{node} holds the floating address {Need.Address}, but cannot serve "
                + $"{string.Join(" or ", Need.Unmet.Take(3))} there, and no node suits it better. "
                + "Give all nodes the same --api port and --ingress, and each Service with externalTrafficPolicy Local its own address")
        : null;
}

/// <param name="Takeover">See <see cref="AddressOrder"/>.</param>
sealed record Holding(ulong Epoch, Instant Since, ulong Takeover)
{
    /// <summary>A rival that is cut off has been heard. It needs frequent announcements, even after it is forgotten as a member.</summary>
    public NodeId? Rival { get; init; }
}
