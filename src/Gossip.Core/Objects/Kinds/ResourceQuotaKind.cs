namespace Gossip.Core.Kinds;

/// <summary>How much a namespace may hold.</summary>
sealed class ResourceQuotaKind : ObjectKind
{
    public const string Kind = "ResourceQuota";
}
