using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>The record that an operator deleted the node of this name. It stays for a day, or until that node comes back.</summary>
sealed class DeletedNodeKind : ObjectKind
{
    public const string Kind = "DeletedNode";

    /// <summary>The node's last known boot, as a number.</summary>
    public const string BootField = "spec.boot";

    public static ObjectName NameOf(string node) => new(Kind, "", node);

    public static bool IsOf(ObjectName name, NodeId node) => name.Kind == Kind && NodeId.Of(name.Name) == node;
}
