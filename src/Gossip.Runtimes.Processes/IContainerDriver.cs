using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Processes.Containers;

namespace Gossip.Runtimes.Processes;

/// <summary>
/// What differs between containers that run the machine's programs and those that run images: how one is started and entered. Sandboxes,
/// volumes, cgroups, logs, leases and adoption are the same for both.
/// </summary>
interface IContainerDriver
{
    /// <inheritdoc cref="IPodRuntime.Classes"/>
    ImmutableArray<string> Classes { get; }

    /// <summary>Null if its containers have no images.</summary>
    IImageSource? Images { get; }

    /// <summary>Set in a pod's own network namespace, before the manifest's.</summary>
    ImmutableArray<KeyValuePair<string, string>> NetworkSysctls { get; }

    /// <summary>Gets what the container needs, which may take minutes.</summary>
    /// <returns>Starts it under a <see cref="ContainerShell"/>, once its directory and log are ready. Throws like this method.</returns>
    /// <exception cref="StartError">Its command cannot run.</exception>
    /// <exception cref="CreateError">It cannot be created now.</exception>
    Task<Func<Task>> PrepareAsync(ProcessPod pod, ContainerSpec spec, ContainerStart start, CancellationToken cancel);

    /// <summary>Of a container that was started, also by an earlier run of the node; null if it has no image.</summary>
    ImageProcess? ImageOf(ProcessPod pod, string container);

    /// <inheritdoc cref="IPodRuntime.ExecAsync"/>
    Task<int> ExecAsync(
        ProcessPod pod, ContainerProcess running, ImmutableArray<string> command, PodConsole console, CancellationToken cancel);

    /// <summary>Connects a client's console to the container's terminal, if it has one, until <paramref name="detached"/>.</summary>
    /// <returns>Where the container's output is to be written.</returns>
    Stream Attach(ProcessPod pod, ContainerProcess running, PodConsole console, CancellationToken detached);

    /// <inheritdoc cref="IPodRuntime.CopyOutAsync"/>
    Task CopyOutAsync(ProcessPod pod, string container, string path, Stream tar, CancellationToken cancel);
}
