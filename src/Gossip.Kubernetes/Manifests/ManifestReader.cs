using System.Text;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests;

/// <summary>Reads documents with <see cref="DocumentReader"/>, and converts those of removed API versions.</summary>
static class ManifestReader
{
    public static ManifestSet Read(string source, string text) => Read(source, Encoding.UTF8.GetBytes(text), new ExpansionBudget());

    public static ManifestSet Read(string source, ReadOnlySpan<byte> utf8, ExpansionBudget? budget = null)
    {
        var set = DocumentReader.Read(source, utf8, budget);
        foreach (var manifest in set.Manifests) FormerVersions.Upgrade(manifest.Root);
        return set;
    }
}
