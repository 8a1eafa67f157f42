namespace Gossip.Core.Kinds;

/// <summary>The cluster's floating addresses, in one object.</summary>
sealed class FloatingPoolKind : ObjectKind
{
    public const string Kind = "FloatingPool.gossip.dev";

    /// <summary>A JSON array of IPv4 addresses, in the order in which they were added.</summary>
    public const string AddressesField = "addresses";

    /// <summary>A cell of a Service: the address that it was given, as text.</summary>
    public const string AssignedField = "gossip.floating";

    public override KindRole Role => KindRole.FloatingPool;
}
