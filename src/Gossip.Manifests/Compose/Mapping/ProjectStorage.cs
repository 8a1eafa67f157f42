using Gossip.Formats.Compose.Lookup;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>The mounts of all services. A volume depends on who else uses it, so they are decided before any workload.</summary>
sealed class ProjectStorage
{
    readonly Dictionary<string, Mounts> byService = new(StringComparer.Ordinal);

    public ProjectStorage(Target target, ServiceImages images)
    {
        var declared = Mount.Of(target, images);
        (Service, Mount)[] all = [.. target.Services.SelectMany(service => declared[service.Key], (service, mount) => (service, mount))];
        Carried = new CarriedFiles(target);
        Claims = new Claims(target);
        Local = new LocalMounts(target, all);
        NodePaths = new NodePaths(target, all);
        foreach (var service in target.Services) byService[service.Key] = new Mounts(service, declared[service.Key], target, this);
        LocalFiles[] files = [.. byService.Values.SelectMany(mounts => mounts.Files)];
        target.Needs.Edits.AddRange(target.Context.Facts?.Edits ?? []);
        target.Needs.ReadOnlyMounts.UnionWith(Local.ReadOnly(declared.Values.SelectMany(mounts => mounts)));
        target.Needs.Files.AddRange(files.Where(each => each.IsReadOnly).Distinct());
        target.Needs.Files.AddRange(LocalMounts.Outermost([.. files.Where(each => !each.IsReadOnly)]));
    }

    public CarriedFiles Carried { get; }

    public Claims Claims { get; }

    public LocalMounts Local { get; }

    public NodePaths NodePaths { get; }

    public Mounts Of(Service service) => byService[service.Key];
}
