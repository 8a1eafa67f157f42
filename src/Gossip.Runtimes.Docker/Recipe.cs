using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Docker.DotNet.Models;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Devices;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Volumes;
using ContainerSpec = Gossip.Core.Templates.ContainerSpec;
using EngineUlimit = Docker.DotNet.Models.Ulimit;

namespace Gossip.Runtimes.Docker;

/// <summary>What the engine is asked to create, from what the manifest says. Asks nobody and changes nothing.</summary>
static class Recipe
{
    const long SharesOfACore = 1024; // cpu.shares, and its least
    const long FewestShares = 26; // the lowest weight of cgroup v2; the 2 shares of v1 starve a container beside a busy one
    const long MaxShares = 262_144; // the kernel's limit: 256 cores
    const long CpuPeriod = 100_000, MinQuota = 1_000; // microseconds; the kernel rejects a smaller quota
    const long MaxMilliCpu = 100_000_000; // more than any machine has, and within the kernel's largest quota

    /// <summary>The container that holds a pod's network, its host ports and its IPC; the others join it.</summary>
    /// <param name="network">The engine's, for a pod with an address of its own.</param>
    public static CreateContainerParameters Pause(
        PodLaunch launch, string run, ContainerLabels labels, DockerRuntimeOptions options, string network = "bridge",
        EngineVersion? version = null)
    {
        var template = launch.Template;
        var endpoint = Endpoint(template, version);
        var ports = template.HostNetwork
            ? []
            : template.AllContainers.SelectMany(container => container.Ports).Where(port => port.HostPort != 0).ToList();
        var pause = new CreateContainerParameters
        {
            Name = Name(launch, run, labels, "POD", 0),
            Image = BuiltInImage.Pause,
            Hostname = template.HostNetwork ? "" : PodHostname.Of(launch),
            Labels = labels.OfPause(run),
            ExposedPorts = ports.Select(Port).Distinct(StringComparer.Ordinal)
                .ToDictionary(port => port, _ => default(EmptyStruct), StringComparer.Ordinal),
            NetworkingConfig = endpoint is null
                ? null!
                : new NetworkingConfig { EndpointsConfig = new Dictionary<string, EndpointSettings> { [network] = endpoint } },
            HostConfig = new HostConfig
            {
                NetworkMode = template.HostNetwork ? "host" : network,
                IpcMode = "shareable",
                Sysctls = template.Sysctls.Where(sysctl => endpoint is null || !IsOfInterface(sysctl.Key))
                    .ToDictionary(StringComparer.Ordinal),
                PortBindings = ports.GroupBy(Port, StringComparer.Ordinal).ToDictionary(
                    group => group.Key, IList<PortBinding> (group) => [.. group.Select(Binding)], StringComparer.Ordinal),
                LogConfig = Log(options),
                ReadonlyRootfs = true,
                OomScoreAdj = OomScores.OnEngine(template, container: null, options.IsRootless),
            },
        };
        if (template.SharesProcesses) Confine(pause, pause.HostConfig);
        return pause;
    }

    /// <summary>It shares no namespace or volume with the pod, and sees nothing of the machine's files but the lease.</summary>
    public static CreateContainerParameters Watchdog(
        PodLaunch launch, string run, ContainerLabels labels, DockerRuntimeOptions options, string leaseFolder) => new()
        {
            Name = Name(launch, run, labels, ContainerLabels.Watchdog, 0),
            Image = BuiltInImage.Watchdog,
            Labels = labels.OfContainer(run, ContainerLabels.Watchdog, 0),
            HostConfig = new HostConfig
            {
                NetworkMode = "none",
                PidMode = "host",
                UsernsMode = "host",
                CapDrop = ["ALL"],
                CapAdd = ["KILL", "DAC_OVERRIDE"], // The lease file belongs to the node's user.
                SecurityOpt = ["no-new-privileges", "apparmor=unconfined", "label=disable"], // Both restrict signals to other containers.
                Mounts = [new Mount { Type = "bind", Source = leaseFolder, Target = "/lease", ReadOnly = true }],
                LogConfig = Log(options),
                ReadonlyRootfs = true,
                OomScoreAdj = OomScores.OnEngine(launch.Template, container: null, options.IsRootless),
            },
        };

    static void Confine(CreateContainerParameters pause, HostConfig host)
    {
        pause.User = string.Create(CultureInfo.InvariantCulture, $"{SharedInit.User}:{SharedInit.User}");
        host.CapDrop = ["ALL"];
        host.SecurityOpt = ["no-new-privileges"];
        host.Memory = host.MemorySwap = SharedInit.Limits.Memory.Value;
        host.CPUPeriod = CpuPeriod;
        host.CPUQuota = SharedInit.Limits.Cpu.Value * CpuPeriod / 1000;
        host.PidsLimit = SharedInit.MaxProcesses;
    }

    /// <summary>The pod's sysctls for its network interface, where the engine takes them only so; otherwise null.</summary>
    public static EndpointSettings? Endpoint(PodTemplate template, EngineVersion? version)
    {
        var sysctls = string.Join(',', template.Sysctls.Where(sysctl => IsOfInterface(sysctl.Key))
            .Select(sysctl => $"{sysctl.Key.Replace(".eth0.", ".IFNAME.", StringComparison.Ordinal)}={sysctl.Value}"));
        return version is { NeedsEndpointSysctls: true } && sysctls.Length > 0
            ? new EndpointSettings { DriverOpts = new Dictionary<string, string> { ["com.docker.network.endpoint.sysctls"] = sysctls } }
            : null;
    }

    /// <param name="files">What it has besides its volumes, and where: by which its programs find names, into which they say why they
    /// end.</param>
    /// <exception cref="NotStarted">Its settings and its image contradict each other.</exception>
    /// <exception cref="VolumeError">A mount has no source.</exception>
    public static CreateContainerParameters Container(
        PodLaunch launch, ContainerSpec container, ContainerStart start, ImageInspectResponse image, PodVolumes volumes,
        ImmutableArray<(string At, string File)> files, string pause, string run, ContainerLabels labels,
        DockerRuntimeOptions options, bool relabel = false, EngineVersion? version = null)
    {
        var (mounts, binds) = ContainerMounts.Of(launch.Template, container, volumes, files, relabel, version);
        var cpu = Math.Min(container.Limits.Cpu.Value, MaxMilliCpu);
        var variables = start.Environment.ToDictionary(variable => variable.Key, variable => variable.Value, StringComparer.Ordinal);
        if (!launch.Template.HostNetwork) variables.TryAdd("HOSTNAME", PodHostname.Of(launch)); // Docker would, Podman does not
        var keepsImageHostname = Sets(image, "HOSTNAME") && !start.Environment.Any(variable => variable.Key == "HOSTNAME");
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
            Env = [.. variables.Where(variable => !keepsImageHostname || variable.Key != "HOSTNAME")
                .Select(variable => $"{variable.Key}={variable.Value}")],
            WorkingDir = container.WorkingDirectory,
            User = User(security, image, ContainerAnnotations.User(launch.Template.Annotations, container.Name)),
            Tty = container.Terminal,
            OpenStdin = container.Stdin,
            StdinOnce = container.StdinOnce,
            StopSignal = container.StopSignal.Length > 0 ? container.StopSignal : null!, // the image's
            HostConfig = new HostConfig
            {
                NetworkMode = $"container:{pause}",
                IpcMode = launch.Template.HostIpc ? "host" : $"container:{pause}",
                // Docker gives a container the host name of the one whose network it joins, and Podman does not.
                UTSMode = options.Name == RuntimeNames.Podman && !launch.Template.HostNetwork ? $"container:{pause}" : "",
                PidMode = launch.Template.HostProcesses ? "host" : launch.Template.SharesProcesses ? $"container:{pause}" : "",
                Mounts = mounts,
                Binds = binds,
                // Not NanoCPUs, which Docker rejects above the machine's core count.
                CPUPeriod = cpu == 0 ? 0 : CpuPeriod,
                CPUQuota = cpu == 0 ? 0 : Math.Max(MinQuota, cpu * CpuPeriod / 1000),
                CPUShares = Math.Clamp(container.Requests.Cpu.Value * SharesOfACore / 1000, FewestShares, MaxShares), // 0 means a core
                Memory = container.Limits.Memory.Value,
                MemorySwap = container.Limits.Memory.Value, // as much as the memory alone: no swap
                OomScoreAdj = OomScores.OnEngine(launch.Template, container, options.IsRootless),
                PidsLimit = launch.Template.PidsLimit,
                Ulimits = Ulimits(launch.Template, container.Name, options),
                Init = HasInit(launch.Template, container.Name, options) ? true : null,
                GroupAdd = [.. security.Groups.Concat(launch.Template.FsGroup is { } group ? [group] : [])
                    .Select(gid => gid.ToString(CultureInfo.InvariantCulture))
                    .Concat(ContainerAnnotations.Groups(launch.Template.Annotations, container.Name)).Distinct(StringComparer.Ordinal)],
                Devices = [.. HostDevices.Of(launch.Template, container).Select(MappingOf)],
                ReadonlyRootfs = security.ReadOnlyRoot,
                Privileged = security.Privileged,
                CapAdd = [.. security.AddCapabilities],
                CapDrop = [.. security.DropCapabilities],
                SecurityOpt = [.. SecurityOptions(security)],
                LogConfig = Log(options),
            },
        };
    }

    public static bool Sets(ImageInspectResponse image, string variable) =>
        image.Config?.Env?.Any(entry => entry.StartsWith($"{variable}=", StringComparison.Ordinal)) is true;

    /// <summary>Null leaves the engine's defaults.</summary>
    static EngineUlimit[] Ulimits(PodTemplate template, string container, DockerRuntimeOptions options) =>
        ProcessLimits.Of(template, container, !options.IsRootless) is [_, ..] limits
            ? [.. limits.Select(one => new EngineUlimit { Name = one.Name, Soft = one.Soft, Hard = one.Hard })]
            : null!;

    /// <summary>Podman's init is a package of its own, without which it would reject the container.</summary>
    static bool HasInit(PodTemplate template, string container, DockerRuntimeOptions options) =>
        ContainerAnnotations.HasInit(template.Annotations, container)
        && (options.Name != RuntimeNames.Podman || File.Exists("/usr/libexec/podman/catatonit"));

    static IEnumerable<string> SecurityOptions(SecuritySettings security)
    {
        if (security.NoNewPrivileges) yield return "no-new-privileges";
        if (security.Unconfined) yield return "seccomp=unconfined";
        if (security.AppArmorProfile is { } profile) yield return $"apparmor={profile}";
    }

    /// <summary>Tells what it is to a person who lists containers, and is the same each time we would create it.</summary>
    public static string Name(PodLaunch launch, string run, ContainerLabels labels, string container, int attempt) =>
        string.Create(CultureInfo.InvariantCulture, $"gossip_{container}_{launch.Name}_{launch.Namespace}_{run}_{attempt}_")
        + StableHash.Of((labels.Node + labels.Folder).AsSpan()).ToString("x16", CultureInfo.InvariantCulture);

    static DeviceMapping MappingOf(HostDevice device) =>
        new() { PathOnHost = device.Source, PathInContainer = device.Target, CgroupPermissions = device.Access };

    /// <param name="named">In place of the image's user.</param>
    static string User(SecuritySettings security, ImageInspectResponse image, string? named)
    {
        var imageUser = named ?? image.Config?.User ?? "";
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
        return security.RunAsUser is null ? named ?? "" : user;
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

    static bool IsOfInterface(string sysctl) => sysctl.Split('.') is ["net", _, _, "eth0", _];

    /// <exception cref="EngineFault">The port's <c>hostIP</c> is not an address.</exception>
    static PortBinding Binding(ContainerPort port) => new()
    {
        HostPort = port.HostPort.ToString(CultureInfo.InvariantCulture),
        HostIP = port.HostIp is null
            ? ""
            : IPAddress.TryParse(port.HostIp, out var address)
            ? address.ToString()
            : throw new EngineFault(HttpStatusCode.BadRequest, $"hostIP '{port.HostIp}' is not an IP address"),
    };

    static string Port(ContainerPort port) =>
        string.Create(CultureInfo.InvariantCulture, $"{port.Number}/{port.Protocol.ToString().ToLowerInvariant()}");
}
