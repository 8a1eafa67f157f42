using Gossip.Core.Templates;
using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>An entry of <c>volumes</c>, or a <c>VOLUME</c> of an image, as one service has it.</summary>
/// <param name="Owner">The service that declares it, which is another with <c>volumes_from</c>.</param>
sealed record Mount(Service Owner, Entry Entry, bool IsReadOnly)
{
    public string Type => Entry["type"].Text!;

    /// <summary>Empty for an anonymous volume.</summary>
    public string Source => Entry["source"].Text ?? "";

    public string Path => Entry["target"].Text!;

    public bool IsAnonymous => Type == "volume" && Source.Length == 0;

    /// <summary>A bind mount of the machine that has the project's files, and not of a node.</summary>
    public bool IsLocal => Type == "bind"
        && (Entry["source"].WasRelative || Owner.Project.Directory != "/" && LocalPath.IsBelow(Source, Owner.Project.Directory));

    /// <summary>The top-level volume that it names.</summary>
    public Entry Volume => Owner.Project.Root["volumes"][Type == "volume" ? Source : ""];

    /// <summary>The path of a node that it mounts, also by way of a named volume. Null for any other mount.</summary>
    public string? NodePath => Type == "bind" ? IsLocal ? null : Source
        : Volume["driver_opts"]["device"].Text is ['/', ..] device && Flags.Contains("bind") ? device
        : null;

    /// <summary>The mount options of a named volume.</summary>
    public string[] Flags => (Volume["driver_opts"]["o"].Text ?? "").Split(',', StringSplitOptions.TrimEntries);

    /// <summary>Every service's mounts, by its key.</summary>
    public static Dictionary<string, List<Mount>> Of(Target target, ServiceImages images)
    {
        var all = new Dictionary<string, List<Mount>>(StringComparer.Ordinal);
        var lenders = target.Services.SelectMany(service => service["volumes_from"].Texts).Select(text => text.Split(':')[0]).ToHashSet();
        foreach (var service in target.Services) Find(service);
        return all;

        List<Mount> Find(Service service)
        {
            if (all.TryGetValue(service.Key, out var mounts)) return mounts;
            all[service.Key] = mounts = [.. service["volumes"].Items.Select(entry => Declared(service, entry))];
            foreach (var from in service["volumes_from"].Items.Reverse())
            {
                var parts = from.Text!.Split(':');
                if (parts is not ([_] or [_, "ro" or "rw"])
                    || target.Services.FirstOrDefault(each => each.Key == parts[0]) is not { } other)
                    target.Diagnostics.Error(from, "must be a service of this project, with :ro or :rw at most");
                else
                    mounts.AddRange([.. Find(other).Where(lent => lent.Type != "tmpfs" && !mounts.Exists(own => own.IsAt(lent.Path)))
                        .Select(lent => lent with { IsReadOnly = lent.IsReadOnly || parts is [_, "ro"] })]);
            }
            // A VOLUME below a mount would hide a part of the volume that is meant to keep the data.
            var covered = PathsOf(service, mounts);
            mounts.AddRange(
                from path in images.VolumesOf(service)
                where !covered.Any(other => LocalPath.IsBelow(path, other))
                where lenders.Contains(service.Key) || !UnreadImage.IsScratch(path)
                select new Mount(service, service["image"].Or(service["build"]).AsMap(("type", "volume"), ("target", path)), false));
            return mounts;
        }
    }

    /// <summary>In the container, of these mounts and of the service's <c>tmpfs</c>.</summary>
    public static string[] PathsOf(Service service, IEnumerable<Mount> mounts) =>
        [.. mounts.Select(mount => mount.Path), .. service["tmpfs"].Texts.Select(text => text.Split(':')[0])];

    /// <summary>A named volume's own options can make it read-only for every service.</summary>
    static Mount Declared(Service service, Entry entry)
    {
        var mount = new Mount(service, entry, entry["read_only"].IsTrue);
        return mount.Flags.LastOrDefault(flag => flag is "ro" or "rw") == "ro" ? mount with { IsReadOnly = true } : mount;
    }

    bool IsAt(string path) => Path.TrimEnd('/') == path.TrimEnd('/');
}
