using System.Text.Json.Nodes;
using Gossip.Core.Tables.Claims;
using Gossip.Formats.Compose.Lookup;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>The project's claims, and which services must run together because of them.</summary>
sealed class Claims(Target target)
{
    public const string ReplicatedDriver = "replicated";

    /// <summary>A replicated volume needs a size, and takes all of it on two disks.</summary>
    const decimal ReplicatedSize = 2L << 30, MinReplicatedSize = 8 << 20;

    readonly Dictionary<string, List<Service>> users = new(StringComparer.Ordinal);

    /// <summary>The size of each replicated volume that has none of its own; null unless the project replicates all its volumes.</summary>
    readonly decimal? projectSize = ReadProjectSize(target.Project.Root[ComposeKeys.Replicated], target.Diagnostics);

    public string OfNamed(Service service, Mount mount)
    {
        var volume = mount.Volume;
        var (name, options) = (Target.LabelOf(volume["name"].Text!), volume["driver_opts"]);
        var size = Scalars.Bytes(options["size"].Text ?? "0");
        if (size is null || options.Fields.Keys.Any(key => key != "size"))
            target.Diagnostics.Error(
                options, "is not supported: give a size such as 10g, an NFS share, a tmpfs or a bind of an absolute path");
        if (volume["external"].IsTrue)
        {
            // It may be a share that every node reaches, so it ties nobody together.
            target.Diagnostics.Warn(volume["external"], $"needs the PersistentVolumeClaim {name}: Docker's own volumes are not used");
            return name;
        }
        var isReplicated = volume["driver"].Text == ReplicatedDriver || projectSize is not null && !volume["driver"].IsSet;
        if (isReplicated && size == 0 && projectSize is null)
            target.Diagnostics.Warn(volume["driver"], "gives the volume 2 GiB. For another size, add driver_opts: {size: 20g}");
        var claim = isReplicated ? NewReplicated(name, size is > 0 and { } own ? own : projectSize ?? ReplicatedSize) : New(name, size);
        if (volume["name"].Text != $"{target.Project.Name}_{mount.Source}") claim.WithAnnotation(ObjectMeta.Shared, "true");
        target.Add(claim, volume);
        return Use(name, service, mount);
    }

    /// <summary>Like Docker's, it passes from one version of the service to the next, and no later project gets it.</summary>
    public string OfAnonymous(Service service, Mount mount)
    {
        var path = mount.Path.TrimEnd('/');
        var name = Target.UniqueLabelOf(
            $"{target.Application.Name}-{mount.Owner.Name}-{Target.LabelOf(path)}", $"{mount.Owner.Name}{path}");
        var claim = NewUnnamed(name).WithAnnotation(ReleasedVolume.AnonymousAnnotation, "true");
        AddOnce(claim, mount, $"{path} of {mount.Owner.Key} is in the volume {name}, on");
        return Use(name, service, mount);
    }

    public string OfLocal(Service service, Mount mount, LocalVolume volume)
    {
        var name = volume.Files.Claim;
        var claim = NewUnnamed(name).WithAnnotation(ObjectMeta.BindMount, "true");
        if (projectSize is { } size) target.Needs.Sizes[name] = (long)Math.Min(size, long.MaxValue);
        if (target.Context.Facts?.Copies.GetValueOrDefault(name) is { Count: > 0 } copies)
            claim.WithAnnotation(CopyRecord.Annotation, CopyRecord.Write(copies));
        AddOnce(claim, mount, $"the data of {volume.Top} is not on this machine, but in the volume {name}, on");
        return Use(name, service, mount);
    }

    /// <summary>See <see cref="NodePaths"/>.</summary>
    public string OfNodePath(Service service, Mount mount, string name, string path)
    {
        var claim = New(name).WithAnnotation(ObjectMeta.BindMount, "true").WithAnnotation(ObjectMeta.NodePath, "true");
        if (target.Context.Facts?.FirstNodes.GetValueOrDefault(name) is { } node)
            claim.WithAnnotation(ProjectFacts.FirstNode, node).WithAnnotation(ClaimBinding.NodeAnnotation, node);
        AddOnce(claim, mount, $"the services that mount {path} stay with its files, on");
        target.Needs.NodeClaims.TryAdd(name, []);
        target.Needs.NodeClaims[name].Add(service.Name);
        return Use(name, service, mount);
    }

    /// <summary>The services that share a claim with this one, directly or not, and all their claims. Call it after all uses.</summary>
    public (List<Service> Services, SortedSet<string> Claims) GroupOf(Service service)
    {
        List<Service> group = [service];
        var claims = new SortedSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < group.Count; i++)
            foreach (var (claim, sharers) in users)
                if (sharers.Contains(group[i]) && claims.Add(claim)) group.AddRange([.. sharers.Except(group)]);
        return (group, claims);
    }

    void AddOnce(JsonObject claim, Mount mount, string place)
    {
        if (target.Needs.Places.TryAdd(claim["metadata"]!["name"]!.ToString(), place)) target.Add(claim, mount.Entry);
    }

    string Use(string claim, Service service, Mount mount)
    {
        if (service.IsGlobal)
            target.Diagnostics.Error(
                mount.Entry, "is on one node, and the service is global: mount an absolute path, which each node has for itself");
        else if (service.HasReplicas) target.Diagnostics.Warn(mount.Entry, "is on one node, so all replicas run there");
        users.TryAdd(claim, []);
        users[claim].Add(service);
        return claim;
    }

    static decimal? ReadProjectSize(Entry line, Diagnostics diagnostics)
    {
        if (line.Text is not { } text || Scalars.Flag(text) == false) return null;
        if (Scalars.Flag(text) == true)
        {
            diagnostics.Warn(line, "gives each volume 2 GiB, on two nodes. For another size, write that in place of true, such as 20g");
            return ReplicatedSize;
        }
        if (Scalars.Bytes(text) is >= MinReplicatedSize and var size) return size;
        diagnostics.Error(line, "must be true, false, or a size of at least 8m for each volume, such as 20g");
        return null;
    }

    JsonObject NewUnnamed(string name) => projectSize is { } size ? NewReplicated(name, size) : New(name);

    static JsonObject NewReplicated(string name, decimal size)
    {
        var claim = New(name, size);
        claim["spec"]!["storageClassName"] = Core.Kinds.StorageClassKind.Replicated;
        return claim;
    }

    static JsonObject New(string name, decimal? size = null) => ObjectMeta.New("v1", "PersistentVolumeClaim", name).Set("spec", Map(
        ("accessModes", TextList(["ReadWriteOnce"])),
        ("resources", Map(("requests", Map(("storage", Container.Amount(size, isCpu: false))))))));
}
