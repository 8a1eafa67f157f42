using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>Everything that a service mounts.</summary>
sealed class Mounts
{
    /// <summary>What a service wants from these is its own node's, wherever it runs.</summary>
    static readonly string[] MachinePaths =
        ["/dev", "/proc", "/sys", "/run", "/tmp", "/var/run", "/var/log", "/lib/modules", "/etc/localtime", "/etc/timezone"];

    readonly Service service;
    readonly Target target;
    readonly CarriedFiles carried;
    readonly Diagnostics diagnostics;
    readonly Dictionary<string, string> names = new(StringComparer.Ordinal); // by the volume's source
    readonly HashSet<string> paths = new(StringComparer.Ordinal);

    public Mounts(Service service, Target target, CarriedFiles carried)
    {
        (this.service, this.target, this.carried, diagnostics) = (service, target, carried, target.Diagnostics);
        foreach (var mount in service["volumes"].Items) AddVolume(mount);
        foreach (var tmpfs in service["tmpfs"].Items) AddTmpfs(tmpfs);
        if (service["shm_size"].Number > 0) Add(service["shm_size"], "/dev/shm", InMemory(service["shm_size"].Number));
        foreach (var use in service["secrets"].Items) AddFile(use, "secrets", "/run/secrets/");
        foreach (var use in service["configs"].Items) AddFile(use, "configs", "/");
        WarnOfScatteredVolumes();
    }

    public List<JsonObject> Volumes { get; } = [];

    public List<JsonObject> VolumeMounts { get; } = [];

    /// <summary>The volumes that start with the image's files.</summary>
    public SortedSet<string> Filled { get; } = new(StringComparer.Ordinal);

    /// <summary>Of the files that travel with the application.</summary>
    public List<string> Hashes { get; } = [];

    /// <summary>It writes to a lasting volume, so an old and a new pod must never run together.</summary>
    public bool HoldsData { get; private set; }

    static bool IsBelow(string path, string directory) =>
        $"{path}/".StartsWith($"{directory.TrimEnd('/')}/", StringComparison.Ordinal);

    static (string, JsonObject) InMemory(decimal? bytes) =>
        ("emptyDir", Map(("medium", "Memory"), ("sizeLimit", Container.Amount(bytes, isCpu: false)))!);

    /// <summary>The first pod that uses a claim decides its node, so claims that others use separately can end up apart.</summary>
    void WarnOfScatteredVolumes()
    {
        var own = service.Volumes.ToHashSet(StringComparer.Ordinal);
        var parts = target.Services.Where(other => !other.IsPinned).Select(other => other.Volumes.Where(own.Contains).ToList())
            .Where(part => part.Count > 0).ToList();
        if (parts.Any(one => parts.Any(other => !one.Intersect(other).Any())))
            diagnostics.Warn(service["volumes"], "needs volumes on one node that other services may put on several: "
                + "give those services the same constraint node.hostname == NAME");
    }

    void AddVolume(Entry mount)
    {
        var path = mount["target"].Text!;
        switch (mount["type"].Text)
        {
            case "tmpfs":
                Add(mount, path, InMemory(mount["tmpfs"]["size"].Number));
                break;
            case "bind":
                AddBind(mount, path);
                break;
            case "volume":
                if (SourceOf(mount) is not { } source) break;
                var name = Add(mount, path, source, mount["volume"]["subpath"].Text, sharedAs: mount["source"].Text);
                if (!mount["volume"]["nocopy"].IsTrue && !mount["volume"]["subpath"].IsSet) Filled.Add(name);
                break;
            default:
                diagnostics.Error(mount["type"], "is not supported: use volume, bind or tmpfs");
                break;
        }
    }

    (string, JsonObject)? SourceOf(Entry mount)
    {
        if (mount["source"].Text is not { Length: > 0 } key)
        {
            diagnostics.Warn(mount, "is an anonymous volume, which ends with its pod: name it to keep its data");
            return ("emptyDir", []);
        }
        if (target.Project.Root["volumes"][key] is not { IsSet: true } volume) return null;
        var options = volume["driver_opts"];
        if (volume["driver"].Text is not (null or "local"))
            diagnostics.Error(volume["driver"], "is not supported: remove it, or create a claim of this name and set external: true");
        var flags = (options["o"].Text ?? "").Split(',');
        string? Option(string name) => flags.FirstOrDefault(flag => flag.StartsWith($"{name}=", StringComparison.Ordinal))?.Split('=')[1];
        if (options["type"].Text == "tmpfs")
        {
            diagnostics.Warn(options["type"], "gives each pod a volume of its own");
            return InMemory(Scalars.Bytes(Option("size") ?? ""));
        }
        HoldsData |= !mount["read_only"].IsTrue;
        if (options["device"].Text is ['/', ..] device && flags.Contains("bind")) return OnNode(mount, device, mayCreate: false);
        if (options["type"].Text is "nfs" or "nfs4" && options["device"].Text?.Split(':', 2) is [var host, ['/', ..] export])
        {
            if (flags.Any(flag => flag is not ("" or "ro" or "rw") && !flag.StartsWith("addr=", StringComparison.Ordinal)))
                diagnostics.Warn(options["o"], "has no effect but for addr and ro: for mount options, use a PersistentVolume");
            return ("nfs", Map(("server", Option("addr") ?? host), ("path", export), ("readOnly", IfTrue(flags.Contains("ro"))))!);
        }
        return ("persistentVolumeClaim", Map(("claimName", Claim(mount, volume)))!);
    }

    string Claim(Entry mount, Entry volume)
    {
        var (name, options) = (Target.LabelOf(volume["name"].Text!), volume["driver_opts"]);
        var size = Scalars.Bytes(options["size"].Text ?? "0");
        if (size is null || options.Fields.Keys.Any(key => key != "size"))
            diagnostics.Error(options, "is not supported: give a size such as 10g, an NFS share, a tmpfs or a bind of an absolute path");
        if (volume["external"].IsTrue)
        {
            diagnostics.Warn(volume["external"], $"needs the PersistentVolumeClaim {name}: Docker's own volumes are not used");
            return name;
        }
        if (service.IsGlobal)
            diagnostics.Error(mount, "is on one node, and the service is global: mount an absolute path, which each node has for itself");
        else if (service.Replicas.Number > 1) diagnostics.Warn(mount, "is on one node, so all replicas run there");
        var claim = ObjectMeta.New("v1", "PersistentVolumeClaim", name).Set("spec", Map(
            ("accessModes", TextList(["ReadWriteOnce"])),
            ("resources", Map(("requests", Map(("storage", Container.Amount(size, isCpu: false))))))));
        if (volume["name"].Text != $"{target.Project.Name}_{mount["source"].Text}") claim.WithAnnotation(ObjectMeta.Shared, "true");
        target.Add(claim, volume);
        return name;
    }

    void AddBind(Entry mount, string path)
    {
        var source = mount["source"].Text!;
        if (mount["source"].WasRelative || target.Project.Directory != "/" && IsBelow(source, target.Project.Directory))
        {
            if (carried.OfBind(mount, service) is not { } files) return;
            Hashes.Add(files.Hash);
            Add(mount, path, files.Source, files.SubPath, isReadOnly: true);
        }
        else Add(mount, path, OnNode(mount, source, mayCreate: mount["bind"]["create_host_path"].Text != "false"));
    }

    (string, JsonObject) OnNode(Entry mount, string path, bool mayCreate)
    {
        var isData = !mount["read_only"].IsTrue && !MachinePaths.Any(directory => IsBelow(path, directory));
        if (isData && !service.IsPinned)
            diagnostics.Error(mount, $"would leave its data in {path} of whichever node it ran on: use a named volume, add :ro, "
                + "or add the constraint node.hostname == NAME under deploy.placement.constraints");
        else if (!service.IsPinned) diagnostics.Warn(mount, $"mounts {path} of the node that runs the pod, so it must exist on each");
        HoldsData |= isData;
        return ("hostPath", Map(("path", path), ("type", isData && mayCreate && !Path.HasExtension(path) ? "DirectoryOrCreate" : null))!);
    }

    void AddTmpfs(Entry tmpfs)
    {
        var parts = tmpfs.Text!.Split(':', 2);
        decimal? size = null;
        foreach (var option in parts.Skip(1).SelectMany(options => options.Split(',')).Except(["rw", "exec", ""]))
        {
            if (option.Split('=') is ["size", var text] && Scalars.Bytes(text) is { } bytes) size = bytes;
            else diagnostics.Warn(tmpfs, $"has the option '{option}', which has no effect");
        }
        Add(tmpfs, parts[0], InMemory(size));
    }

    void AddFile(Entry use, string kind, string directory)
    {
        if (carried.OfUse(use, kind) is not { } file) return;
        var path = use["target"].Or(use["source"]).Text!;
        Hashes.Add(file.Hash);
        Add(use, path is ['/', ..] ? path : directory + path, file.Source, file.SubPath, isReadOnly: true);
    }

    /// <param name="sharedAs">Mounts with the same one have one volume.</param>
    /// <returns>The volume's name.</returns>
    string Add(
        Entry mount, string path, (string Kind, JsonObject Fields) source, string? subPath = null, bool isReadOnly = false,
        string? sharedAs = null)
    {
        if (path is not ['/', _, ..]) diagnostics.Error(mount, "needs an absolute path in the container, other than /");
        else if (!paths.Add(path)) diagnostics.Error(mount, $"mounts {path} a second time: remove one");
        var identity = string.IsNullOrEmpty(sharedAs) ? path : sharedAs;
        if (!names.TryGetValue(identity, out var name))
        {
            names[identity] = name = $"{Target.LabelOf(identity)}-{Volumes.Count}";
            Volumes.Add(Map(("name", name), (source.Kind, source.Fields))!);
        }
        var propagation = mount["bind"]["propagation"].Text?.TrimStart('r') switch
        {
            "shared" => "Bidirectional",
            "slave" => "HostToContainer",
            _ => null,
        };
        VolumeMounts.Add(Map(
            ("name", name), ("mountPath", path), ("subPath", subPath), ("readOnly", IfTrue(isReadOnly || mount["read_only"].IsTrue)),
            ("mountPropagation", propagation))!);
        return name;
    }
}
