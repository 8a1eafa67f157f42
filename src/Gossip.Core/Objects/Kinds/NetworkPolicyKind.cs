namespace Gossip.Core.Kinds;

/// <summary>Who may reach the pods that it selects, and whom they may.</summary>
sealed class NetworkPolicyKind : ObjectKind
{
    public const string Kind = "NetworkPolicy";

    public override KindRole Role => KindRole.NetworkPolicy;
}
