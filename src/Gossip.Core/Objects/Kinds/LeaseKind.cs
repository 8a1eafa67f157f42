namespace Gossip.Core.Kinds;

/// <summary>By which clients elect a leader among themselves: of two writers at two nodes one must lose.</summary>
sealed class LeaseKind : ObjectKind
{
    public const string Kind = "Lease";

    public override bool IsStrong => true;
}
