namespace Gossip.Formats.Compose.Model;

/// <summary>A resolved project, as <c>docker compose config</c> prints it: one document, in the long syntax.</summary>
/// <param name="Directory">Absolute.</param>
/// <param name="Variables">The environment, and under it the <c>.env</c> file.</param>
sealed record Project(string Name, string Directory, Entry Root, IReadOnlyDictionary<string, string> Variables)
{
    public Entry Services => Root["services"];

    /// <summary>All services, also those whose profiles are off.</summary>
    public Entry Written { get; init; } = Root["services"];

    /// <summary>The services whose profiles are off.</summary>
    public IReadOnlyList<string> Disabled { get; init; } = [];
}

/// <summary>The limits that docs/reference/limits.md states.</summary>
static class ComposeLimits
{
    public const int Services = 256, Files = 128, PortsPerService = 256;

    /// <summary>A longer range of published ports counts as one port.</summary>
    public const int ShortRange = 32;

    /// <summary>Of <c>extends</c>, of variables in defaults, and of directories in a bind mount.</summary>
    public const int Depth = 32;

    /// <summary>Of one mount, secret or config. In Base64 it still fits an object.</summary>
    public const int MountBytes = 700 << 10, MountEntries = 512;
}
