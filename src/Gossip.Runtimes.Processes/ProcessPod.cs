using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Network;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes;

/// <summary>A prepared pod of this node.</summary>
/// <param name="sandbox">Null for a plain pod.</param>
sealed class ProcessPod(PodLaunch launch, string ip, PodFolder folder, PodSandbox? sandbox, PodPolicy policy)
{
    readonly Dictionary<string, ContainerProcess> containers = new(StringComparer.Ordinal);

    public PodLaunch Launch { get; private set; } = launch;
    public string Ip => ip;
    public PodFolder Folder => folder;
    public PodSandbox? Sandbox => sandbox;

    public PodPolicy Policy => policy;
    public PodVolumes Volumes { get; } = new(folder, launch.Template, policy);

    /// <summary>Null before they are open.</summary>
    public HostPorts? HostPorts { get; set; }

    /// <summary>One more container than it was prepared with; a later life of the node finds it too.</summary>
    public void Add(ContainerSpec container)
    {
        lock (containers)
        {
            if (Launch.Template.Find(container.Name) is not null) return;
            Launch = Launch with { Template = Launch.Template.With(container) };
            folder.Write(new PodFile(ip, Launch));
        }
    }

    public ContainerProcess? Find(string container)
    {
        lock (containers) return containers.GetValueOrDefault(container);
    }

    /// <exception cref="PodAccessException">It is not running.</exception>
    public ContainerProcess Running(string container) =>
        Find(container) is { First: not null } running ? running : throw NotRunning(container);

    public PodAccessException NotRunning(string container) => new($"container '{container}' of pod '{Launch.Name}' is not running");

    public void Put(ContainerProcess container)
    {
        lock (containers) containers[container.Name] = container;
    }

    public ContainerProcess[] Containers()
    {
        lock (containers) return [.. containers.Values];
    }
}
