using System.Net;

namespace Gossip;

/// <summary>
/// Tells a host where the others are, from a registry that all of them share. Set it as <see cref="GossipOptions.SeedSource"/>.
/// It only introduces hosts: they find out by themselves who is alive, and a cluster that has formed runs on while its source fails.
/// </summary>
/// <remarks>
/// A new cluster gets its voters once all listed hosts have met. So list a host as soon as its first call has returned, and stop listing
/// one that is gone. A host makes one call at a time.
/// </remarks>
public interface ISeedSource
{
    /// <summary>Records this host and lists all hosts. It is called every second until there are voters, and then every 5 s.</summary>
    /// <param name="host">The caller.</param>
    /// <param name="cancel">Cancelled after 10 s, and when the host stops.</param>
    /// <returns>Each as <c>host:port</c>, with or without the caller. An exception is logged, and the last result stays in use.</returns>
    Task<IReadOnlyList<string>> GetSeedsAsync(SeedHost host, CancellationToken cancel);

    /// <summary>The host has left its cluster. It is not called after a crash, or while its directory is still needed.</summary>
    /// <param name="host">The caller.</param>
    /// <param name="cancel">Cancelled after 2 s.</param>
    Task RemoveAsync(SeedHost host, CancellationToken cancel);
}

/// <summary>A host, as its <see cref="ISeedSource"/> sees it.</summary>
/// <param name="Name">Its name in the cluster.</param>
/// <param name="Address">Where other hosts reach it.</param>
public sealed record SeedHost(string Name, IPEndPoint Address)
{
    /// <summary>The addresses of the hosts that it knows to be alive, including its own.</summary>
    public IReadOnlyList<IPEndPoint> Members { get; init; } = [];

    /// <summary>Its cluster has voters.</summary>
    internal bool HasVoters { get; init; }

    /// <summary>Its data outlasts it.</summary>
    internal bool IsExpectedBack { get; init; }

    /// <summary>They tell its cluster from others in one registry: one for each of its keys, the primary first.</summary>
    internal IReadOnlyList<string> ClusterIds { get; init; } = [];
}
