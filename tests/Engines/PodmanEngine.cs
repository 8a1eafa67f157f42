namespace Gossip.Tests.Engines;

/// <summary>A private Podman behind its Docker-compatible socket, with storage and a network of its own.</summary>
/// <param name="machine">As for a <see cref="DockerEngine"/>.</param>
public sealed class PodmanEngine(params string[] machine) : TestEngine
{
    /// <summary>The loopback port on which it accepts a registry without TLS.</summary>
    public const int RegistryPort = 5000;

    readonly string bridge = $"gpm{Environment.ProcessId % 100_000}";

    /// <summary>Why there can be none here; null when there can.</summary>
    public static string? Obstacle { get; } = Missing("podman", "conmon", "runc", "ip", "iptables");

    static string CurrentTools =>
        Environment.GetEnvironmentVariable("GOSSIP_CURRENT_TOOLS") is { Length: > 0 } path ? path : "/opt/gossip-tools/current";

    /// <summary>Why <see cref="IsCurrent"/> is not possible here; null if it is.</summary>
    public static string? CurrentObstacle { get; } = File.Exists($"{CurrentTools}/bin/podman")
        ? Missing("ip", "nft", "iptables")
        : $"Podman 5 is not in {CurrentTools}: run scripts/install-test-tools, or set GOSSIP_CURRENT_TOOLS";

    /// <summary>Podman 5 with netavark instead of the machine's Podman with CNI. It needs a network namespace.</summary>
    public bool IsCurrent { get; init; }

    public override async Task StartAsync()
    {
        var programs = IsCurrent
            ? $"""
              runtime = "{CurrentTools}/bin/runc"
              conmon_path = ["{CurrentTools}/bin/conmon"]
              helper_binaries_dir = ["{CurrentTools}/lib/podman"]
              cdi_spec_dirs = ["{At("cdi")}"]
              lock_type = "file"
              retry = 0
              """
            : "runtime = \"runc\"";
        var network = IsCurrent ? "network_backend = \"netavark\"\nfirewall_driver = \"nftables\"" : "network_backend = \"cni\"";
        Directory.CreateDirectory(At("cni"));
        // crun refuses hybrid cgroups, and root may not raise limits everywhere.
        await File.WriteAllTextAsync(At("containers.conf"), $"""
            [containers]
            default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
            seccomp_profile = "{At("seccomp.json")}"
            [engine]
            {programs}
            cgroup_manager = "cgroupfs"
            events_logger = "file"
            tmp_dir = "{At("tmp")}"
            [network]
            {network}
            network_config_dir = "{At("cni")}"
            """);
        await File.WriteAllTextAsync(At("storage.conf"), $"""
            [storage]
            driver = "overlay"
            graphroot = "{At("graph")}"
            runroot = "{At("run")}"
            """);
        await File.WriteAllTextAsync(
            Path.Combine(Directory.CreateDirectory(At(".config/containers")).FullName, "registries.conf"),
            $"[[registry]]\nlocation = \"127.0.0.1:{RegistryPort}\"\ninsecure = true\n");
        // Compiling the default seccomp profile is a large part of each container's start.
        await File.WriteAllTextAsync(At("seccomp.json"), """{"defaultAction":"SCMP_ACT_ALLOW"}""");
        // No masquerading and no firewall plugin: each runs iptables many times for every pod, and no test needs them here.
        await File.WriteAllTextAsync(At("cni/87-podman.conflist"), $$"""
            { "cniVersion": "0.4.0", "name": "podman", "plugins": [
              { "type": "bridge", "bridge": "{{bridge}}", "isGateway": true, "hairpinMode": true,
                "ipam": { "type": "host-local", "dataDir": "{{At("addresses")}}", "routes": [{ "dst": "0.0.0.0/0" }],
                          "ranges": [[{ "subnet": "10.{{200 + Environment.ProcessId % 50}}.{{Environment.ProcessId / 50 % 250}}.0/24" }]] } },
              { "type": "portmap", "capabilities": { "portMappings": true } } ] }
            """);
        Dictionary<string, string> variables = new()
        {
            ["CONTAINERS_CONF"] = At("containers.conf"),
            ["CONTAINERS_STORAGE_CONF"] = At("storage.conf"),
            ["HOME"] = Folder, // for registries.conf: the API of Podman 5 ignores CONTAINERS_REGISTRIES_CONF
        };
        var podman = IsCurrent ? $"{CurrentTools}/bin/podman" : "podman";
        Start("podman", variables, [.. machine, podman, "system", "service", "--time=0", $"unix://{Socket}"]);
        await UntilAnswersAsync();
    }

    protected override async Task CleanAsync()
    {
        if (machine.Length == 0) await RunAsync("ip", "link", "delete", bridge);
        await DeleteFolderAsync();
    }

    string At(string name) => Path.Combine(Folder, name);
}
