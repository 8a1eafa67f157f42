using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Kubernetes.Security;

/// <summary>
/// Carries the TLS connection of <c>gossip key rotate</c> to the API of a member across NAT, over the node's streams. That API
/// authenticates the client itself, and this node cannot read the keys. Like <see cref="ClusterKeys"/>, it is for masters only.
/// </summary>
sealed class ApiTunnel(ClusterAccess cluster)
{
    public const string Path = "/gossip/v1/keys/tunnel", UpgradeName = "gossip-tunnel";

    /// <summary>Responds with 404 if the client should call the member directly.</summary>
    public async Task<ApiAnswer> ServeAsync(HttpContext context)
    {
        var name = context.Request.Query["node"].ToString();
        if (context.Features.Get<IHttpUpgradeFeature>() is not { IsUpgradableRequest: true } upgrade)
            return Statuses.BadRequest($"{Path} needs an HTTP/1.1 upgrade to {UpgradeName}");
        var view = (await cluster.LookAsync(context.RequestAborted)).View;
        var member = view.Nodes.FirstOrDefault(node => node.Member.Name == name)?.Member;
        var isAcrossNat = cluster.Pods.Traffic?.Nat.Refresh(view).IsAcross(name) == true;
        if (member is null || !isAcrossNat)
            return Statuses.Missing("there is no such member across NAT: call its API directly");
        context.Response.Headers.Upgrade = UpgradeName;
        var caller = await upgrade.UpgradeAsync();
        try
        {
            await cluster.Pods.JoinApiAsync(member, caller, context.RequestAborted);
        }
        catch (Exception broken) when (broken is PodAccessException or IOException)
        {
            context.Abort();
        }
        return new ApiAnswer(StatusCodes.Status101SwitchingProtocols, new JsonObject());
    }
}
