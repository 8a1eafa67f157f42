using Gossip.Core.Membership;
using Gossip.Core.Wire;

namespace Gossip.Core.Links;

/// <summary>A request always gets a response from a live node, so a transport can tell from them whether datagrams pass.</summary>
enum ProbeRole { None, Request, Response }

static class ProbeRoles
{
    /// <summary>By the first message of a datagram.</summary>
    public static ProbeRole Of(ReadOnlySpan<byte> payload) =>
        payload.Length <= Limits.EnvelopeHeader ? ProbeRole.None : (MessageKind)payload[Limits.EnvelopeHeader] switch
        {
            MessageKind.Ping or MessageKind.NameQuery => ProbeRole.Request,
            MessageKind.Ack or MessageKind.NameAnswer => ProbeRole.Response,
            MessageKind.LinkProbe => ProbeDatagrams.Find<LinkProbe>(payload[Limits.EnvelopeHeader..].ToArray()) switch
            {
                { Path: LinkPaths.Datagrams } probe => probe.IsResponse ? ProbeRole.Response : ProbeRole.Request,
                _ => ProbeRole.None,
            },
            _ => ProbeRole.None,
        };
}
