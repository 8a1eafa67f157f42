namespace Gossip.Backups;

/// <summary>The pushed images that a restore of some namespaces or of one application brings back.</summary>
/// <param name="Namespaces">All of their repositories come back, and their tags are moved back.</param>
/// <param name="Repositories">Other applications may run these too, so they only get the tags that they lack.</param>
sealed record ImageSelection(string[] Namespaces, string[] Repositories)
{
    public bool IsEmpty => Namespaces.Length + Repositories.Length == 0;

    /// <summary>Any pod can run the images of the namespace <c>default</c>.</summary>
    public bool Owns(string repository) => repository.Split('/', 2) is [var owner and not "default", _] && Namespaces.Contains(owner);

    public bool Has(string repository) =>
        Repositories.Contains(repository) || Namespaces.Contains(repository.Split('/', 2) is [var owner, _] ? owner : "default");
}
