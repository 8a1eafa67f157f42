using System.Globalization;

namespace Gossip.Node.Configuration;

/// <summary>Takes the address that a platform gives a replica for reaching the others, where the machine's own would be wrong.</summary>
static class PlatformAddress
{
    /// <param name="variable">Reads an environment variable.</param>
    public static void Apply(GossipOptions options, Func<string, string?> variable)
    {
        // A host without seeds stays on loopback.
        if (!options.HasSeeds || options is not { Advertise: null, BindAddress: null, Discover: false }) return;
        if (variable("FLY_PRIVATE_IP") is { Length: > 0 } fly) options.Advertise = fly;

        // App Service forwards only these ports, from an address that no interface of the instance need have.
        var ports = variable("WEBSITE_PRIVATE_PORTS")?.Split(',');
        if (variable("WEBSITE_PRIVATE_IP") is not { Length: > 0 } address) return;
        if (!int.TryParse(ports?[0], CultureInfo.InvariantCulture, out var port)) return;
        options.Advertise = address;
        options.Port ??= port;
    }
}
