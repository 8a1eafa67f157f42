namespace Gossip.Core.Kinds;

/// <summary>Addresses that somebody gives to the service of the same name: the older form of an EndpointSlice.</summary>
sealed class EndpointsKind : ObjectKind
{
    public const string Kind = "Endpoints";

    public override KindRole Role => KindRole.GivenEndpoints;
}
