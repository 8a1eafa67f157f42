using Docker.DotNet.Models;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// The engine's network for pods of one node, with addresses of the node's own range: the third quarter of it for Docker, the last one for
/// Podman. Other machines have routes to them, so packets keep their pod's address on the way there.
/// </summary>
/// <param name="subnet">The quarter.</param>
sealed class PodBridge(Ipv4Range subnet)
{
    const string Option = "com.docker.network.bridge";
    const string Masquerade = $"{Option}.enable_ip_masquerade";
    const string GatewayMode = $"{Option}.gateway_mode_ipv4", Unprotected = "nat-unprotected";

    /// <summary>On the engine.</summary>
    public string Name => $"gossip-{subnet.First}";

    /// <param name="range">The node's.</param>
    /// <param name="engine">Which engine it is; see <see cref="RuntimeNames"/>.</param>
    public static PodBridge Of(Ipv4Range range, string engine) =>
        new(new Ipv4Range(range[range.Size / 4 * (engine == RuntimeNames.Podman ? 3 : 2)], range.Bits + 2));

    public static bool AcceptsRoutedPackets(EngineJson network) => network["Options"][GatewayMode].Text == Unprotected;

    public async Task<EngineJson?> FindAsync(Engine engine, CancellationToken cancel)
    {
        try
        {
            return await engine.ReadAsync($"networks/{Name}", cancel).ConfigureAwait(false);
        }
        catch (EngineFault absent) when (absent.IsNotFound)
        {
            return null;
        }
    }

    /// <returns>The engine's warning, if any.</returns>
    public async Task<string?> CreateAsync(Engine engine, EngineVersion version, CancellationToken cancel)
    {
        var recipe = Recipe();
        // NetworkPolicies decide who may connect to a pod. Docker 27 and Podman reject this mode, and do not need it.
        if (version.FiltersRoutedPackets) recipe.Options![GatewayMode] = Unprotected;
        if (version.IsPodman) recipe.Options!.Remove(Masquerade); // it only warns about it; the node's own rules prevent masquerading
        var created = await engine.AskAsync(token => engine.Client.Networks.CreateNetworkAsync(recipe, token), cancel)
            .ConfigureAwait(false);
        return created.Warning;
    }

    public Task AttachAsync(Engine engine, string container, EndpointSettings endpoint, CancellationToken cancel) =>
        engine.AskAsync(async token =>
        {
            await engine.Client.Networks.ConnectNetworkAsync(
                Name, new NetworkConnectParameters { Container = container, EndpointConfig = endpoint }, token).ConfigureAwait(false);
            return true;
        }, cancel);

    public Task DetachAsync(Engine engine, string container, CancellationToken cancel) =>
        engine.AskAsync(async token =>
        {
            await engine.Client.Networks.DisconnectNetworkAsync(
                Name, new NetworkDisconnectParameters { Container = container, Force = true }, token).ConfigureAwait(false);
            return true;
        }, cancel);

    /// <summary>Does nothing while containers are on it.</summary>
    public async Task RemoveAsync(Engine engine)
    {
        try
        {
            await engine.AskAsync(async token =>
            {
                await engine.Client.Networks.DeleteNetworkAsync(Name, token).ConfigureAwait(false);
                return true;
            }, CancellationToken.None).ConfigureAwait(false);
        }
        catch (EngineFault)
        {
            // It is in use, or gone with its engine.
        }
    }

    public NetworksCreateParameters Recipe() => new()
    {
        Name = Name,
        Driver = "bridge",
        IPAM = new IPAM { Driver = "default", Config = [new IPAMConfig { Subnet = subnet.ToString(), Gateway = subnet[1].ToString() }] },
        Options = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [$"{Option}.name"] = $"gsp-{subnet[1].Value:x8}",
            [Masquerade] = "false", // the node does, for what leaves the cluster
        },
    };
}
