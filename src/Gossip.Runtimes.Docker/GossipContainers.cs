using System.Net;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Docker;
using Gossip.Runtimes.Pods;

namespace Gossip;

/// <summary>Declares containers in a host app's code.</summary>
public static class GossipContainers
{
    /// <summary>
    /// Keeps replicas of a container running, on any nodes with Docker or Podman. It is deployed, scaled and removed like a workload.
    /// Unless this host is given an engine, it uses the one at <c>DOCKER_HOST</c>, or else at Docker's usual socket.
    /// </summary>
    /// <param name="name">A DNS label. Containers share their names with workloads.</param>
    /// <param name="image">Such as <c>redis:7</c>.</param>
    public static GossipOptions AddContainer(
        this GossipOptions gossip, string name, string image, int copies = 1, Action<ContainerOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(image);
        var options = new ContainerOptions();
        configure?.Invoke(options);
        return gossip.AddOnRuntime(name, copies, image, options, RuntimeNames.Containers,
            facts => DockerRuntime.At(DefaultEngine(Environment.GetEnvironmentVariable("DOCKER_HOST")))(facts));
    }

    internal static Uri DefaultEngine(string? dockerHost) =>
        string.IsNullOrEmpty(dockerHost) ? new Uri("unix:///var/run/docker.sock")
        : Uri.TryCreate(dockerHost, UriKind.Absolute, out var engine) && engine.Scheme is "unix" or "tcp" or "http" ? engine
        : throw new GossipStartException(nameof(GossipOptions.Docker),
            $"DOCKER_HOST is '{dockerHost}', which is not a unix:// or tcp:// address. Correct it, or set the option Docker");
}

/// <summary>Runs pods on a container engine. See docs/reference/runtimes.md.</summary>
public static class DockerRuntime
{
    /// <summary>For <c>GossipOptions.Runtimes</c>: runs pods on a Docker Engine. Several nodes may share one.</summary>
    /// <param name="endpoint">Where it answers: <c>unix:///var/run/docker.sock</c>, <c>tcp://…</c></param>
    public static Func<RuntimeFacts, IPodRuntime?> At(Uri endpoint) => At(endpoint, RuntimeNames.Docker);

    /// <summary>For <c>GossipOptions.Runtimes</c>: runs pods on Podman by its Docker-compatible API.</summary>
    /// <param name="endpoint">Where it answers: <c>unix:///run/podman/podman.sock</c>.</param>
    public static Func<RuntimeFacts, IPodRuntime?> AtPodman(Uri endpoint) => At(endpoint, RuntimeNames.Podman);

    static Func<RuntimeFacts, IPodRuntime?> At(Uri endpoint, string name) => facts => new DockerPodRuntime(
        new DockerRuntimeOptions(
            Path.Combine(facts.Folder, name), facts.Node, endpoint, IPAddress.Parse(facts.Address.Host).ToString(), facts.Note)
        {
            Name = name,
            Images = facts.Images,
            Policy = PodPolicy.Of(facts),
        });
}
