using Gossip.Core.Ports;
using Gossip.Formats.Compose.Lookup;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>Which image each service runs, and what that image declares.</summary>
sealed class ServiceImages
{
    /// <summary>As many as the runtimes take.</summary>
    const int MaxVolumes = 64;

    readonly Target target;
    readonly Builds builds;

    public ServiceImages(Target target)
    {
        this.target = target;
        builds = new Builds(target);
        foreach (var service in target.Services)
        {
            if (NameOf(service) is not { } name) continue;
            if (target.Needs.Images.GetValueOrDefault(name) != "always") target.Needs.Images[name] = PolicyOf(service);
            target.Report(name, service["image"].Or(service["build"]));
            if (Describe(service) is { } found) target.Application.Record[ProjectFacts.RecordKey(name)] = found.ToJson().ToJsonString();
            if (VolumesOf(service).Any()) target.Application.Record[VolumesKey(service)] = string.Join(':', VolumesOf(service));
        }
    }

    /// <summary>Null while it is not known.</summary>
    public ImageDescription? Describe(Service service) =>
        NameOf(service) is { } name ? target.Context.Facts?.Images.GetValueOrDefault(name) : null;

    /// <summary>The cluster was asked for it, and has never been able to read it.</summary>
    public bool IsUnread(Service service) => target.Context.Facts is not null && NameOf(service) is not null && Describe(service) is null;

    /// <summary>By its digest where nodes can pull that, so a new image under the same tag is a new version. Null if it has none.</summary>
    public string? ImageOf(Service service) => builds.ImageOf(service)
        ?? (IsPinned(service) && NameOf(service)?.Contains('@') == false
            ? $"{NameOf(service)}@{Describe(service)!.Digest}"
            : NameOf(service));

    public string PullPolicyOf(Service service) => builds.ImageOf(service) is not null || IsPinned(service) ? "IfNotPresent"
        : PolicyOf(service) switch { "always" => "Always", "never" => "Never", _ => "IfNotPresent" };

    /// <summary>What tells two images apart when <see cref="ImageOf"/> does not.</summary>
    public string? UnpinnedDigestOf(Service service) => IsPinned(service) ? null : Describe(service)?.Digest;

    /// <summary>An image that cannot be read gets the volumes of the one before it, or a database would start empty.</summary>
    public IEnumerable<string> VolumesOf(Service service) =>
        (Describe(service)?.Volumes ?? [.. target.Context.Facts?.Record?.GetValueOrDefault(VolumesKey(service))?.Split(':') ?? []])
        .Select(path => "/" + string.Join('/', path.Split('/', StringSplitOptions.RemoveEmptyEntries).Where(part => part != ".")))
        .Where(path => path != "/" && !path.AsSpan().ContainsAny(':', '\0') && !path.Split('/').Contains(".."))
        .Distinct().Order(StringComparer.Ordinal).Take(MaxVolumes);

    static string VolumesKey(Service service) => $"volumes.{ObjectMeta.HashOf(service.Key)}";

    bool IsPinned(Service service) => Describe(service)?.Origin is ImageOrigin.Pushed
        || Describe(service)?.Origin is ImageOrigin.Registry && PolicyOf(service) != "never";

    /// <summary>A build has no digest in the first conversion, and must have one name in both.</summary>
    string? NameOf(Service service) =>
        builds.ImageOf(service)?.Split('@')[0] ?? (service["image"].Text is { Length: > 0 } image ? image : null);

    /// <summary>Nothing runs between two applies that could pull daily, so each apply does.</summary>
    static string PolicyOf(Service service) => service["pull_policy"].Text switch
    {
        "never" => "never",
        "always" or "daily" or "weekly" or ['e', 'v', 'e', 'r', 'y', '_', ..] => "always",
        _ => "missing",
    };
}
