using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>A Score file whose keys and types are valid.</summary>
sealed class Workload
{
    Workload(Field root) => (Root, Resources) = (root, Resource.AllOf(root["resources"], root["metadata"]["name"].Text));

    public Field Root { get; }

    public Resource[] Resources { get; }

    public string Name => Root["metadata"]["name"].Text;

    /// <summary>The numbers of its Service's ports, by name.</summary>
    public Dictionary<string, long> Ports =>
        Root["service"]["ports"].Sorted.ToDictionary(port => port.Name, port => port["port"].Value.AsInteger() ?? 0);

    /// <summary>Null after an error.</summary>
    public static Workload? Read(Field root)
    {
        if (!ScoreKeys.Schema.Check(root)) return null;
        if (root["containers"].Children.Count() is >= 1 and <= ManifestLimits.Containers) return new Workload(root);
        root["containers"].Error($"must have from 1 to {ManifestLimits.Containers} containers");
        return null;
    }
}
