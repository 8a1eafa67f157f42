namespace Gossip.Kubernetes.Tests;

/// <summary>The manifests of real projects.</summary>
static class Corpus
{
    public static string Absent => ThirdPartyData.Manifests.Absent;

    public static string? Folder { get; } = ThirdPartyData.Manifests.Find();

    public static IReadOnlyList<string> Files { get; } = Folder is null ? [] :
    [
        .. Directory.EnumerateFiles(Folder, "*.yaml", SearchOption.AllDirectories)
            .Concat(Directory.EnumerateFiles(Folder, "*.json", SearchOption.AllDirectories)).Order(StringComparer.Ordinal),
    ];
}
