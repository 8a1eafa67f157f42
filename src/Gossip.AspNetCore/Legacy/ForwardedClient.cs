using System.Globalization;
using System.Net;
using Gossip.Node;
using Gossip.Node.Calls;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore;

/// <summary>The header with the client's scheme and address, signed for one method and path with a key of the cluster.</summary>
sealed class ForwardedClient(GossipNode node)
{
    public const string Header = "Gossip-Forwarded";

    public string Describe(OriginalRequest request, string method)
    {
        var client = $"{request.Scheme} {request.RemoteAddress} {request.RemotePort}";
        var signature = HeaderSignature.Of(node.Keyring, Header, $"{client} {method} {request.PathBase}{request.Path}");
        return $"{client} {signature}";
    }

    public bool TryRestore(HttpContext http, string header)
    {
        if (header.Split(' ') is not [var scheme, var address, var port, var signature]) return false;
        var signed = $"{scheme} {address} {port} {http.Request.Method} {http.Request.PathBase.Value}{http.Request.Path.Value}";
        if (!HeaderSignature.IsValid(node.Keyring, Header, signed, signature)) return false;
        http.Request.Scheme = scheme;
        http.Connection.RemoteIpAddress = address.Length > 0 ? IPAddress.Parse(address) : null;
        http.Connection.RemotePort = int.Parse(port, CultureInfo.InvariantCulture);
        return true;
    }
}
