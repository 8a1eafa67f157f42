namespace Gossip.Core.Kinds;

/// <summary>Addresses that somebody gives to the service that its label names.</summary>
sealed class EndpointSliceKind : ObjectKind
{
    public const string Kind = "EndpointSlice";

    public override KindRole Role => KindRole.GivenEndpoints;
}
