using static Gossip.Formats.Compose.Model.Shape;

namespace Gossip.Formats.Compose.Model;

/// <summary>The type of a key's value in the long syntax.</summary>
enum Shape : byte
{
    Text,
    Flag,
    Count,
    Number,
    Size,
    Duration,
    FileMode,

    /// <summary>Relative to the file, and absolute once loaded.</summary>
    LocalPath,

    /// <summary>A list of texts, or one.</summary>
    Texts,

    /// <summary>A list of words, or a text to split.</summary>
    Command,

    /// <summary>A mapping, or a list of <c>KEY=VALUE</c>.</summary>
    Pairs,

    /// <summary>A mapping of known keys.</summary>
    Section,

    /// <summary>A list of such mappings.</summary>
    Sections,

    /// <summary>Such mappings under names that the user chooses.</summary>
    Named,

    /// <summary>Not looked into, because it is warned about or rejected as a whole, or checked only where it is used.</summary>
    Opaque,
}

/// <param name="Path">Without the names and indexes: <c>services.ports.target</c>.</param>
/// <param name="Choices">The allowed texts; empty for any.</param>
sealed record ComposeKey(string Path, Shape Shape, Support Support, string Note, string[] Choices);

/// <summary>Every key of the Compose specification. The loader, the warnings and docs/reference/keys.md all follow this table.</summary>
static class ComposeKeys
{
    /// <summary>The extensions that are read. Docker ignores them, so the file still runs there.</summary>
    public const string Replicated = "x-gossip-replicated", Sites = "x-ports", Caddy = "x-caddy";

    const string Engine = "the runtime has no such setting";

    public static IReadOnlyList<ComposeKey> All { get; } =
        [.. Project(), .. Container(), .. Security(), .. Resources(), .. Network(), .. Storage(), .. Deployment()];

    static readonly Dictionary<string, ComposeKey> ByPath = All.ToDictionary(key => key.Path, StringComparer.Ordinal);

    public static ComposeKey? Find(string path) => ByPath.GetValueOrDefault(path);

    /// <summary>A key that is usually a hint can ask for data, isolation or a limit with some values, which must not be ignored.</summary>
    /// <returns>Why the value is rejected. Null for a hint.</returns>
    public static string? WhyNoHint(ComposeKey key, Entry value) => key.Path switch
    {
        "services.logging" when value["driver"].Text is not (null or "" or "json-file" or "local" or "journald") =>
            "the output is always kept on the node, and sent nowhere else, so remove the driver",
        "services.volumes.bind.recursive" when value.Text is "disabled" or "readonly" =>
            "mounts below the path would be shown as they are, so remove it or mount a narrower path",
        "networks.enable_ipv4" when !value.IsTrue => "all pods are on the cluster's IPv4 network, so remove it",
        "networks.driver_opts" or "services.networks.driver_opts" when value.Fields.FirstOrDefault(Restricts).Key is { } option =>
            $"the network would run without {option}, so remove it. Use `internal`, or an address in `ports`, to restrict calls",
        _ => null,
    };

    /// <summary>A key that is rejected passes with a value that is empty, or that names what every container gets.</summary>
    public static bool AsksForNothing(ComposeKey key, Entry value) => (key.Path, value.Text) switch
    {
        (_, null) => value.Items.Count == 0 && value.Fields.Count == 0,
        (_, "") => true,
        ("services.runtime", "runc" or "io.containerd.runc.v2") or ("services.isolation", "default") => true,
        ("services.cgroup", "private") or ("services.userns_mode", "host") => true,
        ("services.cpu_count" or "services.cpu_percent" or "services.cpu_rt_period" or "services.cpu_rt_runtime", "0") => true,
        _ => key.Shape == Flag && !value.IsTrue,
    };

    static bool Restricts(KeyValuePair<string, Entry> option) => option.Key.Split('.')[^1] switch
    {
        "encrypted" => option.Value.Text != "false",
        "enable_icc" or "enable_ip_masquerade" => Scalars.Flag(option.Value.Text ?? "") != true,
        "host_binding_ipv4" or "host_binding_ipv6" => option.Value.Text is not ("0.0.0.0" or "::"),
        "gateway_mode_ipv4" or "gateway_mode_ipv6" => option.Value.Text != "nat",
        "inhibit_ipv4" or "sysctls" or "trusted_host_interfaces" => true,
        _ => false,
    };

    public static string Join(string parent, string key) => parent.Length == 0 ? key : $"{parent}.{key}";

    static ComposeKey[] Project() =>
    [
        .. Yes("", "The application and its namespace", ("name", Text)),
        .. Yes("", "See [replicating a project](#replicating-a-project)", (Replicated, Text)),
        .. Warn("", "it is obsolete, so remove it", ("version", Text)),
        .. Yes("", "See the table below", ("services", Named), ("networks", Named), ("volumes", Named), ("secrets", Named),
            ("configs", Named)),
        .. Yes("", "As in Compose", ("include", Sections), ("include.path", Texts), ("include.env_file", Texts),
            ("include.project_directory", LocalPath)),
        .. Yes("services", "As in Compose", ("extends", Section), ("extends.service", Text), ("extends.file", LocalPath),
            ("profiles", Texts)),
        .. No("", "run the model's server as a service", ("models", Opaque), ("services.models", Opaque)),
        .. No("services", "run it as a service with an image", ("provider", Opaque)),
        .. Warn("services", "it is for development on one machine", ("develop", Opaque), ("attach", Flag)),
        .. Yes("services", "See [builds](#builds)", ("build", Opaque)),
    ];

    static ComposeKey[] Container() =>
    [
        .. Yes("services", "The container's settings", ("image", Text), ("command", Command), ("entrypoint", Command),
            ("working_dir", Text), ("tty", Flag), ("stdin_open", Flag), ("stop_signal", Text), ("stop_grace_period", Duration)),
        .. Yes("services", "See [images](#images)", ("pull_policy", Text)),
        .. Yes("services", "Variables in the pod template", ("environment", Pairs), ("env_file", Sections), ("env_file.path", LocalPath),
            ("env_file.required", Flag), ("env_file.format=raw", Text)),
        .. Yes("services", "The pod's labels and annotations", ("labels", Pairs), ("label_file", Texts), ("annotations", Pairs)),
        .. Yes("services", "See [health](#health)", ("healthcheck", Section), ("healthcheck.test", Texts), ("healthcheck.disable", Flag),
            ("healthcheck.interval", Duration), ("healthcheck.timeout", Duration), ("healthcheck.retries", Count),
            ("healthcheck.start_period", Duration), ("healthcheck.start_interval", Duration)),
        .. Yes("services", "See [restarts and start order](#restarts-and-start-order)", ("restart", Text), ("depends_on", Named),
            ("depends_on.condition=service_started|service_healthy|service_completed_successfully", Text),
            ("depends_on.required", Flag), ("depends_on.restart", Flag)),
        .. Hook("services.post_start"), .. Hook("services.pre_stop"),
        .. Yes("services", "The engine's init. The OCI runtime needs the package `tini`, and Podman `catatonit`", ("init", Flag)),
        .. Warn("services", "read the output with `gossip logs`", ("logging", Opaque)),
        .. Warn("services", "each node pulls the image for its own platform", ("platform", Text)),
        .. Warn("services", Engine, ("pull_refresh_after", Text)),
    ];

    static ComposeKey[] Hook(string hook) =>
    [
        .. Yes("", "A lifecycle hook, with one command", (hook, Sections), ($"{hook}.command", Command)),
        .. No(hook, "a hook runs with the container's settings, so set this in its command", ("user", Text), ("privileged", Flag),
            ("working_dir", Text), ("environment", Pairs)),
    ];

    static ComposeKey[] Security() =>
    [
        .. Yes("services", "The security context", ("cap_add", Texts), ("cap_drop", Texts), ("privileged", Flag), ("read_only", Flag),
            ("sysctls", Pairs)),
        .. Yes("services", "Numbers, or names from the image", ("user", Text), ("group_add", Texts)),
        .. Yes("services", "`no-new-privileges`, `apparmor` and `seccomp=unconfined`", ("security_opt", Texts)),
        .. Yes("services", "`host`", ("pid", Text), ("ipc", Text)),
        .. No("services", "remove it, since the node's engine decides this", ("runtime", Text), ("isolation", Text), ("userns_mode", Text),
            ("uts", Text), ("cgroup", Text), ("cgroup_parent", Text), ("credential_spec", Opaque)),
        .. Yes("services", "See [devices](#devices)", ("devices", Sections), ("devices.source", Text), ("devices.target", Text),
            ("devices.permissions", Text), ("gpus", Opaque), ("deploy.resources.reservations.devices", Opaque)),
        .. No("services", "name the devices under `devices`, or set `privileged: true`", ("device_cgroup_rules", Texts)),
        .. No("services", "mount the socket under `volumes`", ("use_api_socket", Flag)),
    ];

    static ComposeKey[] Resources() =>
    [
        .. Yes("services", "Limits", ("cpus", Number), ("cpu_quota", Number), ("cpu_period", Number), ("mem_limit", Size),
            ("pids_limit", Number), ("deploy.resources", Section), ("deploy.resources.limits", Section),
            ("deploy.resources.limits.cpus", Number), ("deploy.resources.limits.memory", Size), ("deploy.resources.limits.pids", Number)),
        .. Yes("services", "Requests, which the scheduler reserves", ("mem_reservation", Size), ("deploy.resources.reservations", Section),
            ("deploy.resources.reservations.cpus", Number), ("deploy.resources.reservations.memory", Size)),
        .. Warn("services", "set `deploy.resources.reservations.cpus`", ("cpu_shares", Number)),
        .. Warn("services", "a container with a memory limit gets no swap", ("memswap_limit", Size), ("mem_swappiness", Count)),
        .. Yes("services", "Up to what the node may grant, and without `nice`, `rtprio` and `rttime`", ("ulimits", Named),
            ("ulimits.soft", Text), ("ulimits.hard", Text)),
        .. Warn("services", Engine, ("oom_score_adj", Number)),
        .. No("services", "remove it, and give the service enough memory with `mem_limit`", ("oom_kill_disable", Flag)),
        .. No("services", "remove it, or limit the service with `cpus` and `mem_limit`", ("cpuset", Text), ("cpu_count", Count),
            ("cpu_percent", Count), ("cpu_rt_period", Text), ("cpu_rt_runtime", Text), ("blkio_config", Opaque), ("storage_opt", Opaque)),
        .. No("services", "remove it, or reserve a GPU under `devices`", ("deploy.resources.reservations.generic_resources", Opaque)),
    ];

    static ComposeKey[] Network() =>
    [
        .. Yes("services", "See [ports](#ports)", ("ports", Sections), ("ports.target", Text), ("ports.published", Text),
            ("ports.host_ip", Text), ("ports.protocol=tcp|udp|sctp", Text), ("ports.mode=ingress|host", Text),
            ("ports.app_protocol", Text), ("expose", Texts)),
        .. Yes("services", "See [sites](#publish-a-site)", (Sites, Texts)),
        .. Warn("services", "name the site in `x-ports`, or write an Ingress", (Caddy, Opaque)),
        .. Warn("services", "a port is named by its protocol and number", ("ports.name", Text)),
        .. Yes("services", "See [names and networks](#names-and-networks)", ("networks", Named), ("networks.aliases", Texts),
            ("container_name", Text), ("hostname", Text), ("domainname", Text), ("links", Texts),
            ("deploy.endpoint_mode=vip|dnsrr", Text)),
        .. Yes("services", "`host`, `none`, `bridge` or `service:NAME`", ("network_mode", Text)),
        .. Yes("services", "The pod's hosts file and resolver", ("extra_hosts", Texts), ("dns", Texts), ("dns_search", Texts),
            ("dns_opt", Texts)),
        .. Warn("services", "call a service of another project as SERVICE.PROJECT", ("external_links", Texts)),
        .. Warn("services", "a pod has one interface, with an address from its node, so call services by name", ("mac_address", Text),
            ("networks.ipv4_address", Text), ("networks.ipv6_address", Text), ("networks.link_local_ips", Texts),
            ("networks.mac_address", Text), ("networks.interface_name", Text), ("networks.driver_opts", Pairs),
            ("networks.priority", Number), ("networks.gw_priority", Number)),
        .. Yes("networks", "NetworkPolicies", ("name", Text), ("external", Flag), ("internal", Flag)),
        .. Yes("networks", "`bridge` and `overlay` both span the cluster", ("driver", Text)),
        .. Warn("networks", "all pods are on the cluster's IPv4 network", ("driver_opts", Pairs), ("ipam", Opaque), ("enable_ipv4", Flag),
            ("enable_ipv6", Flag), ("attachable", Flag)),
    ];

    static ComposeKey[] Storage() =>
    [
        .. Yes("services", "See [volumes and files](#volumes-and-files)", ("volumes", Sections),
            ("volumes.type=bind|volume|tmpfs|cluster|npipe|image", Text), ("volumes.source", Text), ("volumes.target", Text),
            ("volumes.read_only", Flag), ("volumes.bind", Section), ("volumes.bind.create_host_path", Flag),
            ("volumes.bind.propagation=private|rprivate|shared|rshared|slave|rslave", Text), ("volumes.volume", Section),
            ("volumes.volume.nocopy", Flag), ("volumes.volume.subpath", Text), ("volumes_from", Texts)),
        .. Yes("services", "A volume in memory", ("tmpfs", Texts), ("shm_size", Size), ("volumes.tmpfs", Section),
            ("volumes.tmpfs.size", Size), ("volumes.tmpfs.mode", Shape.FileMode)),
        .. Warn("services.volumes", "the mount works, and its files are not relabelled", ("bind.selinux", Text)),
        .. Warn("services.volumes", Engine, ("consistency", Text), ("bind.recursive", Text),
            ("volume.labels", Pairs)),
        .. No("services", "share a named volume instead", ("volumes.image", Opaque)),
        .. Yes("volumes", "A PersistentVolumeClaim", ("name", Text), ("external", Flag)),
        .. Yes("volumes", "The drivers `local` and `replicated`, with `size`, or the `type` `nfs`, `tmpfs` or `none`",
            ("driver", Text), ("driver_opts", Pairs)),
        .. Files("secrets"), .. Files("configs"),
        .. Yes("configs", "A Secret or a ConfigMap", ("content", Text)),
        .. No("secrets", "give the content with `file` or `environment`", ("driver", Text), ("driver_opts", Pairs)),
        .. Warn("", "label the object with `kubectl label`", ("networks.labels", Pairs), ("volumes.labels", Pairs),
            ("secrets.labels", Pairs), ("configs.labels", Pairs)),
    ];

    static ComposeKey[] Files(string kind) =>
    [
        .. Yes(kind, "A Secret or a ConfigMap", ("name", Text), ("file", LocalPath), ("environment", Text), ("external", Flag)),
        .. No(kind, "give the content with `file` or `environment`", ("template_driver", Text)),
        .. Yes("services", "A read-only file", (kind, Sections), ($"{kind}.source", Text), ($"{kind}.target", Text),
            ($"{kind}.mode", Shape.FileMode), ($"{kind}.uid", Text), ($"{kind}.gid", Text)),
    ];

    static ComposeKey[] Deployment() =>
    [
        .. Yes("services", "A Deployment, a DaemonSet or a Job", ("scale", Count), ("deploy", Section), ("deploy.replicas", Count),
            ("deploy.mode=replicated|global|replicated-job|global-job", Text), ("deploy.labels", Pairs)),
        .. Yes("services.deploy", "See [placement and updates](#placement-and-updates)", ("placement", Section),
            ("placement.constraints", Texts), ("placement.preferences", Sections), ("placement.preferences.spread", Text),
            ("placement.max_replicas_per_node", Count), ("update_config", Section), ("update_config.parallelism", Count),
            ("update_config.delay", Duration), ("update_config.order=start-first|stop-first", Text),
            ("update_config.failure_action=pause|rollback|continue", Text)),
        .. Yes("services.deploy", "As `restart`", ("restart_policy", Section), ("restart_policy.condition=none|on-failure|any", Text),
            ("restart_policy.max_attempts", Count)),
        .. Warn("services.deploy", "restarts have a doubling back-off", ("restart_policy.delay", Duration),
            ("restart_policy.window", Duration)),
        .. Warn("services.deploy", "an update fails after ten minutes without progress, and rolls back at the same pace",
            ("update_config.monitor", Duration), ("update_config.max_failure_ratio", Number), ("rollback_config", Opaque)),
    ];

    static IEnumerable<ComposeKey> Yes(string parent, string note, params (string, Shape)[] keys) =>
        Rows(parent, Support.Supported, note, keys);

    static IEnumerable<ComposeKey> Warn(string parent, string note, params (string, Shape)[] keys) =>
        Rows(parent, Support.Warning, note, keys);

    static IEnumerable<ComposeKey> No(string parent, string note, params (string, Shape)[] keys) =>
        Rows(parent, Support.Rejected, note, keys);

    /// <param name="keys">A name may end in its choices: <c>mode=ingress|host</c>.</param>
    static IEnumerable<ComposeKey> Rows(string parent, Support support, string note, (string Name, Shape Shape)[] keys) =>
        from key in keys
        let parts = key.Name.Split('=', '|')
        select new ComposeKey(Join(parent, parts[0]), key.Shape, support, note, parts[1..]);
}
