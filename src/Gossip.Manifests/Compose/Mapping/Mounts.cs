using System.Text.Json.Nodes;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Formats.Compose.Lookup;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>Everything that a service mounts.</summary>
sealed class Mounts
{
    /// <summary>Those that protect the files or their users. The others only tune the connection.</summary>
    static readonly string[] StrictNfsOptions = ["sec", "xprtsec", "noexec", "nosuid", "nodev", "sync", "noac", "port"];

    /// <summary>Those that restrict a bind mount, or share the mounts below it. The others tune it at most.</summary>
    static readonly string[] StrictBindOptions =
        ["noexec", "nosuid", "nodev", "nosymfollow", "sync", "dirsync", "shared", "rshared", "slave", "rslave"];

    readonly Service service;
    readonly Target target;
    readonly ProjectStorage storage;
    readonly Diagnostics diagnostics;
    readonly Dictionary<string, string> names = new(StringComparer.Ordinal); // by the volume's source
    readonly HashSet<string> paths = new(StringComparer.Ordinal);
    readonly SortedSet<string> filled = new(StringComparer.Ordinal); // the volumes that start with the image's files
    readonly List<VolumeSeed> seeds = [];
    readonly List<string> devices = [], noExec = [];
    readonly List<VolumeOwner> tmpfses = [], fileOwners = [];
    readonly SortedSet<string> mountPoints = new(StringComparer.Ordinal);

    public Mounts(Service service, IReadOnlyList<Mount> mounts, Target target, ProjectStorage storage)
    {
        (this.service, this.target, this.storage, diagnostics) = (service, target, storage, target.Diagnostics);
        mountPoints.UnionWith(Mount.PathsOf(service, mounts).Select(path => path.TrimEnd('/')));
        foreach (var mount in mounts) AddVolume(mount);
        foreach (var tmpfs in service["tmpfs"].Items) AddTmpfs(tmpfs);
        if (service["shm_size"].Number > 0) Add(service["shm_size"], "/dev/shm", InMemory(service["shm_size"].Number));
        foreach (var use in service["secrets"].Items) AddFile(use, "secrets", "/run/secrets/");
        foreach (var use in service["configs"].Items) AddFile(use, "configs", "/");
        foreach (var device in Devices.ByPath(service, diagnostics))
            devices.Add($"{Add(device.Entry, device.Path, ("hostPath", Map(("path", device.Source))!))}={device.Access}");
    }

    public List<JsonObject> Volumes { get; } = [];

    public List<JsonObject> VolumeMounts { get; } = [];

    /// <summary>Of the files that travel with the application.</summary>
    public List<string> Hashes { get; } = [];

    /// <summary>The local files that reach it as images.</summary>
    public List<LocalFiles> Files { get; } = [];

    /// <summary>It writes to a lasting volume, so an old and a new pod must never run together.</summary>
    public bool HoldsData { get; private set; }

    /// <summary>Those of the services that must run on the same node. Whichever starts first decides the node for all.</summary>
    public IEnumerable<Entry> SharedConstraints => storage.Claims.GroupOf(service).Services.Skip(1).SelectMany(other => other.Constraints);

    public (string, string?)[] Annotations() =>
    [
        (AnnotationReader.Handover, HoldsData ? "stop-first" : null),
        (AnnotationReader.FillVolumes, Joined(filled)),
        (ContainerAnnotations.ImageVolumesKey, "pod"),
        (ContainerAnnotations.SeedsKey, seeds.Count == 0 ? null : string.Join('\n', seeds.Distinct())),
        (ContainerAnnotations.DevicesKey, Joined(devices)),
        (VolumeOwner.TmpfsKey, Joined(tmpfses.Select(owner => owner.ToString()))),
        (VolumeOwner.NoExecKey, Joined(noExec)),
        (VolumeOwner.FilesKey, Joined(fileOwners.Select(owner => owner.ToString()))),
        (ClaimBook.CompanionsAnnotation, Joined(storage.Claims.GroupOf(service).Claims.Except(
            Volumes.Select(volume => volume["persistentVolumeClaim"]?["claimName"]?.ToString() ?? "")))),
    ];

    static (string, JsonObject) InMemory(decimal? bytes) =>
        ("emptyDir", Map(("medium", "Memory"), ("sizeLimit", Container.Amount(bytes, isCpu: false)))!);

    static (string, JsonObject) OfClaim(string claim) => ("persistentVolumeClaim", Map(("claimName", claim))!);

    void AddVolume(Mount mount)
    {
        var entry = mount.Entry;
        if (mount.Type == "tmpfs")
            tmpfses.Add(new VolumeOwner(
                Add(entry, mount.Path, InMemory(entry["tmpfs"]["size"].Number)), 0, 0,
                (int)(entry["tmpfs"]["mode"].Number ?? VolumeOwner.AllModes)));
        else if (mount.IsLocal) AddLocal(mount);
        else if (mount.Type == "bind") Add(entry, mount.Path, OnNode(mount), isReadOnly: mount.IsReadOnly);
        else if (mount.Type != "volume") diagnostics.Error(entry["type"], "is not supported: use volume, bind or tmpfs");
        else if (mount.Volume["driver_opts"]["type"].Text == "tmpfs") AddTmpfsVolume(mount);
        else if (SourceOf(mount) is { } source) AddNamed(mount, source);
    }

    string AddNamed(Mount mount, (string, JsonObject) source)
    {
        var settings = mount.Entry["volume"];
        var name = Add(mount.Entry, mount.Path, source, settings["subpath"].Text, mount.IsReadOnly, sharedAs: mount.Source);
        // The image of the service that lends a volume fills it.
        if (!settings["nocopy"].IsTrue && !settings["subpath"].IsSet && mount.Owner == service) filled.Add(name);
        return name;
    }

    void AddTmpfsVolume(Mount mount)
    {
        var options = mount.Volume["driver_opts"];
        CheckDriver(mount.Volume);
        diagnostics.Warn(options["type"], "gives each pod a volume of its own");
        var (owner, size) = ReadTmpfsOptions(options["o"], mount.Flags);
        var name = AddNamed(mount, InMemory(size));
        if (tmpfses.Exists(known => known.Volume == name)) return;
        tmpfses.Add(owner with { Volume = name });
        if (mount.Flags.Contains("noexec")) noExec.Add(name);
    }

    void CheckDriver(Entry volume)
    {
        var options = volume["driver_opts"];
        if (volume["driver"].Text is not (null or "local" or Claims.ReplicatedDriver))
            diagnostics.Error(volume["driver"],
                "is not supported: use local or replicated, or create a claim of this name and set external: true");
        if (volume["driver"].Text == Claims.ReplicatedDriver && options.Fields.Keys.Any(key => key != "size"))
            diagnostics.Error(options, "of a replicated volume can only give a size");
        else if (options["device"].IsSet && options["size"].IsSet)
            diagnostics.Error(options["size"], "cannot limit a device: remove it. For a tmpfs, write o: size=64m");
    }

    (string, JsonObject)? SourceOf(Mount mount)
    {
        if (mount.IsAnonymous && (mount.Owner.HasReplicas || mount.Owner.IsGlobal))
        {
            diagnostics.Warn(
                mount.Entry, $"gives each replica a volume at {mount.Path}, which ends with its pod: name it to keep its data");
            return ("emptyDir", []);
        }
        if (!mount.IsAnonymous && !mount.Volume.IsSet) return null;
        var options = mount.Volume["driver_opts"];
        CheckDriver(mount.Volume);
        var flags = mount.Flags;
        string? Option(string name) => flags.FirstOrDefault(flag => flag.StartsWith($"{name}=", StringComparison.Ordinal))?.Split('=')[1];
        HoldsData |= !mount.IsReadOnly;
        if (mount.NodePath is not null)
        {
            foreach (var flag in flags.Except(["", "bind", "rbind", "ro", "rw", "defaults", "exec", "suid", "dev", "private", "rprivate"]))
                ReportOption(options["o"], flag, isHint: !StrictBindOptions.Contains(flag), ": remove it");
            return OnNode(mount);
        }
        if (options["type"].Text is "nfs" or "nfs4" && options["device"].Text?.Split(':', 2) is [var host, ['/', ..] export])
        {
            foreach (var flag in flags.Except(["sec=sys"]).Select(flag => flag.Split('=')[0]).Except(["", "ro", "rw", "addr"]))
                ReportOption(options["o"], flag, isHint: !StrictNfsOptions.Contains(flag), ": for mount options, use a PersistentVolume");
            return ("nfs", Map(("server", Option("addr") ?? host), ("path", export), ("readOnly", IfTrue(flags.Contains("ro"))))!);
        }
        return OfClaim(mount.IsAnonymous ? storage.Claims.OfAnonymous(service, mount) : storage.Claims.OfNamed(service, mount));
    }

    void AddLocal(Mount mount)
    {
        var (entry, exists) = (mount.Entry, target.Context.Files.Describe(mount.Source) is not null);
        target.Report(mount.Source, entry);
        if (!exists && entry["bind"]["create_host_path"].Text == "false")
            diagnostics.Error(entry, $"names {mount.Source}, which does not exist: create it, or remove create_host_path");
        else if (storage.Local.Find(mount) is { } volume)
        {
            storage.Local.Check(mount, volume);
            var claim = storage.Claims.OfLocal(service, mount, volume);
            var name = Add(entry, mount.Path, OfClaim(claim), volume.Files.Path, mount.IsReadOnly, sharedAs: $"/{claim}");
            seeds.AddRange(storage.Local.SeedsOf(volume.Files, name));
            Hashes.AddRange(storage.Local.EditsOf(volume.Files));
            Files.Add(volume.Files);
            HoldsData |= !mount.IsReadOnly;
        }
        else if (exists) AddCopy(mount);
        else
        {
            diagnostics.Warn(entry, $"names {mount.Source}, which does not exist, so it is an empty directory: check the path");
            Add(entry, mount.Path, ("emptyDir", []), isReadOnly: true);
        }
    }

    /// <summary>A small copy is a ConfigMap or a Secret. Any other is an image, from which each pod gets its own.</summary>
    void AddCopy(Mount mount)
    {
        if (!mount.IsReadOnly)
            diagnostics.Warn(mount.Entry, "becomes a read-only copy: add :ro, or mount its directory if the service writes to it");
        else if (storage.Local.WrittenAround(mount) is { } directory)
            diagnostics.Warn(mount.Entry, $"is a copy, without what services write to {directory.Name}: mount that directory to see it");
        if (target.Context.Builds is not null && !storage.Carried.Fits(mount.Source))
        {
            var files = new LocalFiles(mount.Source, LocalPath.Of(mount).ToString(), Claim: "", Path: "files");
            var name = Add(mount.Entry, mount.Path, ("emptyDir", []), files.Path, isReadOnly: true);
            if (target.Context.Facts?.ReadOnlyCopies.GetValueOrDefault(files.Source) is { } image) seeds.Add(new(name, image, files.Path));
            Files.Add(files);
        }
        else if (storage.Carried.OfBind(mount.Entry, service, MountPointsIn(mount.Path)) is { } carried)
        {
            Hashes.Add(carried.Hash);
            Add(mount.Entry, mount.Path, carried.Source, carried.SubPath, isReadOnly: true);
        }
    }

    IEnumerable<string> MountPointsIn(string directory)
    {
        var prefix = $"{directory.TrimEnd('/')}/";
        return mountPoints.GetViewBetween(prefix, prefix + char.MaxValue).Select(path => path[prefix.Length..]);
    }

    (string, JsonObject) OnNode(Mount mount)
    {
        var (path, isData) = (mount.NodePath!, NodePaths.IsData(mount));
        foreach (var (claim, tied) in storage.NodePaths.ClaimsOf(service, mount))
            Declare($"/{claim}", OfClaim(storage.Claims.OfNodePath(service, mount, claim, tied)));
        if (!NodePaths.Ties(service, mount) && !service.IsGlobal && !service.NamesItsNode && (isData || !service.IsPinned))
            diagnostics.Warn(mount.Entry, isData
                ? $"gives each replica {path} of its own node, so one that moves finds other files: use mode: global, or one replica"
                : $"mounts {path} of the node that runs the pod, so it must exist on each");
        HoldsData |= isData;
        var mayCreate = isData && mount.Type == "bind" && mount.Entry["bind"]["create_host_path"].Text != "false";
        return ("hostPath", Map(("path", path), ("type", mayCreate && !Path.HasExtension(path) ? "DirectoryOrCreate" : null))!);
    }

    void AddTmpfs(Entry tmpfs)
    {
        var parts = tmpfs.Text!.Split(':', 2);
        string[] options = [.. parts.Skip(1).SelectMany(list => list.Split(','))];
        var (owner, size) = ReadTmpfsOptions(tmpfs, options);
        tmpfses.Add(owner with { Volume = Add(tmpfs, parts[0], InMemory(size), isReadOnly: options.Contains("ro")) });
        if (options.Contains("noexec")) noExec.Add(tmpfses[^1].Volume);
    }

    (VolumeOwner Owner, decimal? Size) ReadTmpfsOptions(Entry tmpfs, string[] options)
    {
        decimal? size = null;
        var owner = new VolumeOwner("", 0, 0, VolumeOwner.AllModes);
        foreach (var option in options.Except(["rw", "ro", "exec", "noexec", "nosuid", "nodev", ""]))
        {
            if (option.Split('=') is ["size", var text] && Scalars.Bytes(text) is { } bytes) size = bytes;
            else if (option.Split('=') is ["mode", var octal] && VolumeOwner.ModeOf(octal) is { } mode) owner = owner with { Mode = mode };
            else if (option.Split('=') is ["uid", var uid] && Scalars.Count(uid) is { } user) owner = owner with { User = user };
            else if (option.Split('=') is ["gid", var gid] && Scalars.Count(gid) is { } group) owner = owner with { Group = group };
            else ReportOption(tmpfs, option, isHint: option.Split('=')[0] is not ("size" or "mode" or "uid" or "gid" or "nr_inodes"), "");
        }
        return (owner, size);
    }

    void ReportOption(Entry at, string option, bool isHint, string remedy)
    {
        if (isHint) diagnostics.Warn(at, $"has the option '{option}', which has no effect{remedy}");
        else diagnostics.Error(at, $"has the option '{option}', which is not supported{remedy}");
    }

    void AddFile(Entry use, string kind, string directory)
    {
        if (storage.Carried.OfUse(use, kind) is not { } file) return;
        var path = use["target"].Or(use["source"]).Text!;
        Hashes.Add(file.Hash);
        var name = Add(use, path is ['/', ..] ? path : directory + path, file.Source, file.SubPath, isReadOnly: true);
        if (use["uid"].IsSet || use["gid"].IsSet) fileOwners.Add(new VolumeOwner(name, IdOf(use["uid"]), IdOf(use["gid"]), Mode: 0));
    }

    int IdOf(Entry id)
    {
        if (Scalars.Count(id.Text ?? "0") is { } number) return number;
        diagnostics.Error(id, "must be a number: run 'id' in the image to find it");
        return 0;
    }

    /// <param name="sharedAs">Mounts with the same one have one volume.</param>
    /// <returns>The volume's name.</returns>
    string Add(
        Entry mount, string path, (string Kind, JsonObject Fields) source, string? subPath = null, bool isReadOnly = false,
        string? sharedAs = null)
    {
        if (path is not ['/', _, ..]) diagnostics.Error(mount, "needs an absolute path in the container, other than /");
        else if (!paths.Add(path)) diagnostics.Error(mount, $"mounts {path} a second time: remove one");
        var name = Declare(string.IsNullOrEmpty(sharedAs) ? path : sharedAs, source);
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

    string Declare(string identity, (string Kind, JsonObject Fields) source)
    {
        if (names.TryGetValue(identity, out var name)) return name;
        // Services that share a pod must not give two volumes one name.
        var suffix = SharedPods.OwnerOf(service, target) == service ? "" : $"-{ObjectMeta.HashOf(service.Key)[..6]}";
        names[identity] = name = $"{Target.LabelOf(identity)}-{Volumes.Count}{suffix}";
        Volumes.Add(Map(("name", name), (source.Kind, source.Fields))!);
        return name;
    }
}
