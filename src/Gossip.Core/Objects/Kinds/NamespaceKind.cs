using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>A namespace's labels, by which terms of affinity choose it. A namespace without an object is there all the same.</summary>
sealed class NamespaceKind : ObjectKind
{
    public const string Kind = "Namespace", ContentsFinalizer = "kubernetes";

    public override KindRole Role => KindRole.NamespaceLabels;

    public override string Finalizer => ContentsFinalizer;

    public override Predicate<ObjectName> ContentsOf(ObjectName name, Func<string, ReadOnlyMemory<byte>> json) =>
        other => other.Namespace == name.Name;
}
