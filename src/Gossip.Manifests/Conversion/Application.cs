using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Formats.Compose.Lookup;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats;

/// <summary>Objects that are applied, updated and deleted together.</summary>
/// <param name="format">One of <see cref="FileFormats"/>.</param>
/// <param name="name">A DNS label, unique for its format in its namespace. Empty for Kubernetes manifests that were given no name.</param>
sealed class Application(string format, string name, string @namespace)
{
    public string Format => format;

    public string Name => name;

    public string Namespace => @namespace;

    /// <summary>Whether the cluster keeps an <see cref="Inventory"/> of it.</summary>
    public bool IsTracked => name.Length > 0;

    /// <summary>The name of its file, if that format can have several applications in one.</summary>
    public string? FileName { get; set; }

    /// <summary>Whether a component that the namespace's users can change has a part in its objects.</summary>
    public bool HasUserContent { get; init; }

    /// <summary>As <see cref="ConvertContext.TrustsNamespace"/>, for the objects that its inventory lists.</summary>
    public bool TrustsInventory { get; set; }

    /// <summary>Null unless it is a Compose project.</summary>
    public ProjectNeeds? Needs { get; set; }

    /// <summary>The Compose services whose profiles are off. An apply leaves those that run as they are.</summary>
    public HashSet<string> DisabledServices { get; } = new(StringComparer.Ordinal);

    /// <summary>In the order in which they are written.</summary>
    public List<Manifest> Objects { get; } = [];

    /// <summary>What the converter wants to remember, under ConfigMap keys. Never a secret.</summary>
    public SortedDictionary<string, string> Record { get; } = new(StringComparer.Ordinal);

    /// <summary>Adds a converted object. Errors in it are reported at this position of this file.</summary>
    public void Add(JsonObject root, string file, Position at) =>
        Objects.Add(new Manifest(file, 0, root, new Dictionary<JsonNode, Position> { [root] = at }));

    /// <summary>An object without a namespace of its own is in the application's.</summary>
    public ObjectName NameOf(Manifest manifest) => new(
        manifest.Kind, ObjectMeta.IsClusterScoped(manifest.Kind) ? "" : manifest.Namespace is { Length: > 0 } own ? own : @namespace,
        manifest.Name);
}

/// <summary>The values of <see cref="Application.Format"/>. They are stored in the cluster.</summary>
static class FileFormats
{
    public const string Kubernetes = "kubernetes", Unit = "unit", Compose = "compose", Score = "score", Component = "component";

    /// <summary>Of a namespace's component, by an administrator. Like a component, it has a record and no objects.</summary>
    public const string Approval = "approval";
}
