namespace Gossip.Core.Kinds;

/// <summary>Who may reach the pods that it selects, and whom they may.</summary>
sealed class NetworkPolicyKind : ObjectKind
{
    public const string Kind = "NetworkPolicy";

    /// <summary>The values of <c>spec.policyTypes</c>.</summary>
    public const string IngressType = "Ingress", EgressType = "Egress";

    public override KindRole Role => KindRole.NetworkPolicy;
}
