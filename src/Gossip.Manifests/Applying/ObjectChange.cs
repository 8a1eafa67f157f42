using Gossip.Core.Primitives;

namespace Gossip;

/// <summary>What applying or deleting does to an object.</summary>
public enum ObjectAction
{
    /// <summary>It did not exist.</summary>
    Created,

    /// <summary>It is updated in place.</summary>
    Replaced,

    /// <summary>It is not written.</summary>
    Unchanged,

    /// <summary>A Job or a Pod cannot be updated, so it is deleted and created again.</summary>
    Recreated,

    /// <summary>It is deleted.</summary>
    Deleted,

    /// <summary>It is no longer wanted, but stays because it holds data or another application uses it.</summary>
    Kept,

    /// <summary>It is unchanged, and its containers that had ended are started again.</summary>
    Restarted,
}

/// <summary>An object, and what happens to it.</summary>
/// <param name="Kind">Such as <c>Deployment</c>.</param>
/// <param name="Namespace">Empty for a cluster-scoped object.</param>
/// <param name="Name">The object's name.</param>
/// <param name="Action">What happens.</param>
public sealed record ObjectChange(string Kind, string Namespace, string Name, ObjectAction Action)
{
    internal ObjectChange(ObjectName name, ObjectAction action) : this(name.Kind, name.Namespace, name.Name, action) { }

    /// <summary>Such as <c>Deployment/shop/web created</c>.</summary>
    public override string ToString() => $"{new ObjectName(Kind, Namespace, Name)} {Action.ToString().ToLowerInvariant()}";
}
