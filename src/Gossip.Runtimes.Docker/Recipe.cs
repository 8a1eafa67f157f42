using System.Collections.Immutable;
using System.Globalization;
using Docker.DotNet.Models;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Volumes;
using ContainerSpec = Gossip.Core.Templates.ContainerSpec;

namespace Gossip.Runtimes.Docker;

/// <summary>What the engine is asked to create, from what the manifest says. Asks nobody and changes nothing.</summary>
static class Recipe
{
    const long SharesOfACore = 1024; // cpu.shares, and its least
    const long FewestShares = 2;
    const long NanosOfAMilli = 1_000_000;

    /// <summary>The container that holds a pod's network, its host ports and its IPC; the others join it.</summary>
    /// <param name="network">The engine's, for a pod with an address of its own.</param>
    public static CreateContainerParameters Pause(
        PodLaunch launch, string run, ContainerLabels labels, DockerRuntimeOptions options, string network = "bridge")
    {
        var template = launch.Template;
        var ports = template.HostNetwork
            ? []
            : template.AllContainers.SelectMany(container => container.Ports).Where(port => port.HostPort != 0).ToList();
        return new CreateContainerParameters
        {
            Name = Name(launch, run, labels, "POD", 0),
            Image = PauseImage.Name,
            Hostname = template.HostNetwork ? "" : PodHostname.Of(launch),
            Labels = labels.OfPause(run),
            ExposedPorts = ports.Select(Port).Distinct(StringComparer.Ordinal)
                .ToDictionary(port => port, _ => default(EmptyStruct), StringComparer.Ordinal),
            HostConfig = new HostConfig
            {
                NetworkMode = template.HostNetwork ? "host" : network,
                IpcMode = "shareable",
                Sysctls = template.Sysctls.ToDictionary(StringComparer.Ordinal),
                PortBindings = ports.GroupBy(Port, StringComparer.Ordinal).ToDictionary(
                    group => group.Key, IList<PortBinding> (group) =>
                        [.. group.Select(port => new PortBinding { HostPort = port.HostPort.ToString(CultureInfo.InvariantCulture) })],
                    StringComparer.Ordinal),
                LogConfig = Log(options),
                ReadonlyRootfs = true,
            },
        };
    }

    /// <param name="files">What it has besides its volumes, and where: by which its programs find names, into which they say why they
    /// end.</param>
    /// <exception cref="NotStarted">Its settings and its image contradict each other.</exception>
    /// <exception cref="VolumeError">A mount has no source.</exception>
    public static CreateContainerParameters Container(
        PodLaunch launch, ContainerSpec container, ContainerStart start, ImageInspectResponse image, PodVolumes volumes,
        ImmutableArray<(string At, string File)> files, string pause, string run, ContainerLabels labels,
        DockerRuntimeOptions options)
    {
        var variables = start.Environment.ToDictionary(variable => variable.Key, variable => variable.Value, StringComparer.Ordinal);
        if (!launch.Template.HostNetwork) variables.TryAdd("HOSTNAME", PodHostname.Of(launch)); // Docker would, Podman does not
        var security = container.Security;
        return new CreateContainerParameters
        {
            Name = Name(launch, run, labels, container.Name, start.Attempt),
            Image = container.Image,
            Labels = labels.OfContainer(run, container.Name, start.Attempt),
            // null, not empty: an empty one would hide the image's
            Entrypoint = container.Command.IsDefaultOrEmpty
                ? null!
                : [.. container.Command.Select(part => Expansion.Expand(part, variables))],
            Cmd = container.Args.IsDefaultOrEmpty ? null! : [.. container.Args.Select(part => Expansion.Expand(part, variables))],
            Env = [.. variables.Select(variable => $"{variable.Key}={variable.Value}")],
            WorkingDir = container.WorkingDirectory,
            User = User(security, image),
            Tty = container.Terminal,
            OpenStdin = container.Stdin,
            StopSignal = container.StopSignal.Length > 0 ? container.StopSignal : null!, // the image's
            HostConfig = new HostConfig
            {
                NetworkMode = $"container:{pause}",
                IpcMode = launch.Template.HostIpc ? "host" : $"container:{pause}",
                PidMode = launch.Template.HostProcesses ? "host" : "",
                Mounts =
                [
                    .. container.Mounts.Select(mount => new Mount
                    {
                        Type = "bind", Source = volumes.Source(mount), Target = mount.Path, ReadOnly = volumes.IsReadOnly(mount),
                        BindOptions = mount.Propagation.Length == 0 ? null! : new BindOptions { Propagation = mount.Propagation },
                    }),
                    .. files.Where(file => !container.Mounts.Any(mount => mount.Path == file.At))
                        .Select(file => new Mount { Type = "bind", Source = file.File, Target = file.At }),
                ],
                NanoCPUs = container.Limits.Cpu.Value * NanosOfAMilli,
                CPUShares = Math.Max(FewestShares, container.Requests.Cpu.Value * SharesOfACore / 1000), // 0 would mean a whole core
                Memory = container.Limits.Memory.Value,
                MemorySwap = container.Limits.Memory.Value, // as much as the memory alone: no swap
                PidsLimit = launch.Template.PidsLimit,
                GroupAdd = [.. security.Groups.Concat(launch.Template.FsGroup is { } group ? [group] : [])
                    .Select(gid => gid.ToString(CultureInfo.InvariantCulture)).Distinct(StringComparer.Ordinal)],
                ReadonlyRootfs = security.ReadOnlyRoot,
                Privileged = security.Privileged,
                CapAdd = [.. security.AddCapabilities],
                CapDrop = [.. security.DropCapabilities],
                SecurityOpt =
                [
                    .. security.NoNewPrivileges ? ["no-new-privileges"] : Array.Empty<string>(),
                    .. security.Unconfined ? ["seccomp=unconfined"] : Array.Empty<string>(),
                ],
                LogConfig = Log(options),
            },
        };
    }

    /// <summary>Tells what it is to a person who lists containers, and is the same each time we would create it.</summary>
    static string Name(PodLaunch launch, string run, ContainerLabels labels, string container, int attempt) =>
        string.Create(CultureInfo.InvariantCulture, $"gossip_{container}_{launch.Name}_{launch.Namespace}_{run}_{attempt}_")
        + StableHash.Of((labels.Node + labels.Folder).AsSpan()).ToString("x16", CultureInfo.InvariantCulture);

    static string User(SecuritySettings security, ImageInspectResponse image)
    {
        var imageUser = image.Config?.User ?? "";
        var user = security.RunAsUser?.ToString(CultureInfo.InvariantCulture) ?? imageUser.Split(':')[0];
        if (security.RunAsNonRoot)
        {
            if (user is "" or "0" or "root")
                throw new NotStarted(NotStarted.WrongConfig, "container has runAsNonRoot and would run as root");
            if (!long.TryParse(user, NumberStyles.None, CultureInfo.InvariantCulture, out _))
                throw new NotStarted(
                    NotStarted.WrongConfig,
                    $"container has runAsNonRoot and its image has the non-numeric user ({user}), which may be root");
        }
        if (security.RunAsGroup is { } group)
            return string.Create(CultureInfo.InvariantCulture, $"{(user.Length > 0 ? user : "0")}:{group}");
        return security.RunAsUser is null ? "" : user;
    }

    static LogConfig Log(DockerRuntimeOptions options)
    {
        var most = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["max-size"] = options.LogLimit.ToString(CultureInfo.InvariantCulture),
        };
        if (options.Name != RuntimeNames.Podman) most["max-file"] = "2"; // Podman keeps one
        return new LogConfig { Type = "json-file", Config = most };
    }

    static string Port(ContainerPort port) =>
        string.Create(CultureInfo.InvariantCulture, $"{port.Number}/{port.Protocol.ToString().ToLowerInvariant()}");
}
