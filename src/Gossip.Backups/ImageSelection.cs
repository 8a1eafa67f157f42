namespace Gossip.Backups;

/// <summary>The pushed images that a restore of some namespaces or of one application brings back.</summary>
/// <param name="Namespaces">All of their repositories come back, and their tags are moved back.</param>
/// <param name="Repositories">Other applications may run these too, so they only get the tags that they lack.</param>
sealed record ImageSelection(string[] Namespaces, string[] Repositories)
{
    /// <summary>If there are any, the restore is of all other namespaces.</summary>
    public string[] Excluded { get; init; } = [];

    public bool IsEmpty => Namespaces.Length + Repositories.Length + Excluded.Length == 0;

    /// <summary>Any pod can run the images of the namespace <c>default</c>.</summary>
    public bool Owns(string repository) => repository.Split('/', 2) is [var owner and not "default", _]
        && (Excluded.Length > 0 ? !Excluded.Contains(owner) : Namespaces.Contains(owner));

    public bool Has(string repository) => Excluded.Length > 0
        || Repositories.Contains(repository) || Namespaces.Contains(repository.Split('/', 2) is [var owner, _] ? owner : "default");
}
