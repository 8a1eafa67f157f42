namespace Gossip.Core.Kinds;

/// <summary>Who pods are at the API.</summary>
sealed class ServiceAccountKind : ObjectKind
{
    public const string Kind = "ServiceAccount";

    /// <summary>The one that every namespace has without an object, and that pods are which name none.</summary>
    public const string Default = "default";
}
