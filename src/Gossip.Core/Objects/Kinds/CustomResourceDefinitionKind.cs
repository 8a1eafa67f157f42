using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>Adds a kind, whose objects are stored as <c>Kind.group</c> and are deleted before their definition.</summary>
sealed class CustomResourceDefinitionKind : ObjectKind
{
    public const string Kind = "CustomResourceDefinition";

    public override string Finalizer => "customresourcecleanup.apiextensions.k8s.io";

    public override Predicate<ObjectName> ContentsOf(ObjectName name, Func<string, ReadOnlyMemory<byte>> json)
    {
        var group = JsonTexts.TryParse(json("spec.group")) is { } text ? JsonTexts.Scalar(text) : "";
        var kind = $"{JsonTexts.Text(JsonTexts.TryParse(json("spec.names")) ?? default, "kind")}.{group}";
        return other => other.Kind == kind;
    }
}
