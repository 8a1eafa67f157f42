using Gossip.Core.Ports;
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

    /// <summary>Held while <see cref="SharedProcesses"/> starts its process.</summary>
    public SemaphoreSlim? SharingTurn { get; } = launch.Template.SharesProcesses && sandbox is not null ? new(1) : null;

    /// <summary>The first process of the namespace that its containers share; null if each has its own.</summary>
    public int? SharedInit { get; set; }

    /// <summary>What it takes of the disk once it has ended for good, so that a node need not keep walking many such pods.</summary>
    public PodUse? FinalUse { get; set; }

    /// <summary>Null before they are open.</summary>
    public HostPorts? HostPorts { get; set; }

    /// <summary>Takes in a container that it was not prepared with, or another image. A later life of the node finds it too.</summary>
    public void Follow(ContainerStart start)
    {
        lock (containers)
        {
            if (start.ApplyTo(Launch.Template) is not { } changed) return;
            Launch = Launch with { Template = changed };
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
