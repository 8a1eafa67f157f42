using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Devices;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>
/// What runc is told of a container: <c>config.json</c> of the OCI runtime specification
/// (https://github.com/opencontainers/runtime-spec). A command that is run beside the container's own gets the same rights from it.
/// </summary>
static class ContainerConfig
{
    const int Umask = 0b000_010_010; // 022

    static readonly string[] ReadOnly = ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"];

    static readonly string[] Masked =
    [
        "/proc/acpi", "/proc/asound", "/proc/interrupts", "/proc/kcore", "/proc/keys", "/proc/latency_stats", "/proc/sched_debug",
        "/proc/scsi", "/proc/timer_list", "/proc/timer_stats", "/sys/devices/virtual/powercap", "/sys/firmware",
    ];

    static string PathIn(ContainerFolder folder) => Path.Combine(folder.Path, "config.json");

    public static bool IsIn(ContainerFolder folder) => File.Exists(PathIn(folder));

    /// <summary>Adds what the node decides for a pod's container: its OOM score, its AppArmor profile and its devices.</summary>
    public static JsonObject Complete(JsonObject config, ProcessContext context, ProcessPod pod, ContainerSpec spec, ContainerStart start)
    {
        config["process"]!["oomScoreAdj"] = OomScores.OfChild(pod.Launch.Template, spec);
        if (context.AppArmor.ProfileOf(spec.Security) is { } profile) config["process"]!["apparmorProfile"] = profile;
        CdiEdits.Apply(CdiDevices.Find(start.Devices, pod.Policy.CdiDirectories, problem => context.Reports.Report(
            new ContainerProgress(pod.Launch.Pod, spec.Name, start.Attempt, CdiDevices.NotPassed, problem))), config);
        return config;
    }

    /// <summary>runc makes these paths read-only after it has mounted everything. Mounts below them stay as they are.</summary>
    public static void Protect(JsonObject config, IEnumerable<string> paths)
    {
        foreach (var path in paths) (config["linux"]!["readonlyPaths"] ??= new JsonArray()).AsArray().Add((JsonNode)path);
    }

    public static void Write(ContainerFolder folder, JsonObject config) => OwnerOnly.Write(PathIn(folder), config.ToJsonString());

    /// <exception cref="IOException">There is none.</exception>
    public static JsonNode Read(ContainerFolder folder) => JsonNode.Parse(File.ReadAllText(PathIn(folder)))!;

    /// <param name="first">The words of the container's first process.</param>
    /// <param name="root">The directory that becomes its <c>/</c>, and what is mounted below that.</param>
    /// <param name="shared">The namespaces that it enters; it gets others of its own.</param>
    /// <param name="group">Its control group below the root of each hierarchy.</param>
    public static JsonObject Build(
        ContainerSpec spec, long? volumes, IEnumerable<string> first, IReadOnlyDictionary<string, string> variables,
        (string Path, JsonArray Mounts) root, IEnumerable<(string Type, string Path)> shared, string group, bool isImage = false)
    {
        var security = spec.Security;
        var capabilities = Capabilities.Of(security, isImage);
        var linux = new JsonObject
        {
            ["cgroupsPath"] = group,
            ["namespaces"] = Namespaces([.. shared]),
            ["resources"] = new JsonObject
            {
                ["devices"] = new JsonArray(new JsonObject { ["allow"] = security.Privileged, ["access"] = "rwm" }),
            },
        };
        // By default runc lets mounts propagate only from the machine to the container.
        if (!spec.Mounts.IsDefault && spec.Mounts.Any(mount => mount.Propagation == "rshared")) linux["rootfsPropagation"] = "rshared";
        if (!security.Privileged)
        {
            linux["readonlyPaths"] = Texts(ReadOnly);
            linux["maskedPaths"] = Texts(Masked);
            if (!security.Unconfined) linux["seccomp"] = SeccompProfile.For(capabilities);
        }
        return new JsonObject
        {
            ["ociVersion"] = "1.0.2",
            ["root"] = new JsonObject { ["path"] = root.Path, ["readonly"] = security.ReadOnlyRoot },
            ["mounts"] = root.Mounts,
            ["process"] = new JsonObject
            {
                ["args"] = Texts(first),
                ["env"] = Texts(variables.Select(variable => $"{variable.Key}={variable.Value}")),
                ["cwd"] = "/",
                ["user"] = User(security, volumes),
                ["capabilities"] = Rights(capabilities, security.RunAsUser is null or 0),
                ["noNewPrivileges"] = security.NoNewPrivileges,
            },
            ["linux"] = linux,
        };
    }

    public static JsonObject Mount(string source, string target, string type, string options)
    {
        var words = Texts(options.Split(','));
        return new JsonObject { ["source"] = source, ["destination"] = target, ["type"] = type, ["options"] = words };
    }

    /// <summary>Covers a path with an empty directory or file.</summary>
    public static JsonObject Mask(string target, bool isFolder) => isFolder
        ? Mount("gossip", target, "tmpfs", "mode=755,size=1m")
        : Mount("/dev/null", target, "bind", "bind,rprivate");

    /// <summary>The variables with which a container was started.</summary>
    /// <exception cref="IOException">There is none.</exception>
    public static Dictionary<string, string> ReadVariables(ContainerFolder folder)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var entry in Read(folder)["process"]!["env"]!.AsArray())
            if (entry!.GetValue<string>().Split('=', 2) is [var name, var value]) variables[name] = value;
        return variables;
    }

    static JsonArray Namespaces((string Type, string Path)[] shared)
    {
        var all = new JsonArray();
        foreach (var own in (ReadOnlySpan<string>)["pid", "mount", "cgroup"])
            if (!Array.Exists(shared, one => one.Type == own)) all.Add((JsonNode)new JsonObject { ["type"] = own });
        foreach (var (type, path) in shared) all.Add((JsonNode)new JsonObject { ["type"] = type, ["path"] = path });
        return all;
    }

    static JsonObject User(SecuritySettings security, long? volumes)
    {
        var groups = new JsonArray();
        foreach (var group in security.Groups.IsDefault ? [] : security.Groups) groups.Add((JsonNode)group);
        if (volumes is { } shared) groups.Add((JsonNode)shared);
        return new JsonObject
        {
            ["uid"] = security.RunAsUser ?? 0, ["gid"] = security.RunAsGroup ?? 0, ["umask"] = Umask, ["additionalGids"] = groups,
        };
    }

    /// <summary>Who is not root has none in force, and may get those in bounds by a program that has them.</summary>
    static JsonObject Rights(IReadOnlySet<string> capabilities, bool isRoot) => new()
    {
        ["bounding"] = Texts(capabilities),
        ["permitted"] = Texts(isRoot ? capabilities : []),
        ["effective"] = Texts(isRoot ? capabilities : []),
    };

    public static JsonArray Texts(IEnumerable<string> texts)
    {
        var array = new JsonArray();
        foreach (var text in texts) array.Add((JsonNode)text);
        return array;
    }
}
