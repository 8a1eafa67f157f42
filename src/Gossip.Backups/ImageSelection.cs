using Gossip.Images.Pushed;

namespace Gossip.Backups;

/// <summary>The pushed images that a restore of some namespaces or of one application brings back.</summary>
/// <param name="Namespaces">All of their repositories come back, and their tags are moved back.</param>
/// <param name="Repositories">Other applications may run these too, so they only get the tags that they lack.</param>
sealed record ImageSelection(string[] Namespaces, string[] Repositories)
{
    /// <summary>If there are any, the restore is of all other namespaces.</summary>
    public string[] Excluded { get; init; } = [];

    /// <summary>The namespaces whose objects name the repositories.</summary>
    public string[] Users { get; init; } = [];

    public bool IsEmpty => Namespaces.Length + Repositories.Length + Excluded.Length == 0;

    /// <summary>Any pod can run the images of the namespace <c>default</c>.</summary>
    public bool Owns(string repository) => ImageOwners.PrefixOf(repository) is { } owner
        && (Excluded.Length > 0 ? !Excluded.Contains(owner) : Namespaces.Contains(owner));

    /// <param name="owners">The namespaces that have private images, including deleted ones.</param>
    public bool Has(string repository, IReadOnlyCollection<string> owners)
    {
        var prefix = ImageOwners.PrefixOf(repository);
        if (Excluded.Length > 0) return prefix is null || !Excluded.Contains(prefix);
        if (Namespaces.Contains(prefix ?? "default")) return true;
        var isForeign = prefix is not null && owners.Contains(prefix) && !Users.Contains(prefix);
        return Repositories.Contains(repository) && !isForeign;
    }
}
