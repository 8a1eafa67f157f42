using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>A name by which claims ask for volumes, and what its user says of how they get them.</summary>
sealed class StorageClassKind : ObjectKind
{
    public const string Kind = "StorageClass";

    /// <summary>The class that every cluster has, and that of claims which name none.</summary>
    public const string Local = "local";

    public override KindRole Role => KindRole.VolumeClass;

    public static ObjectName NameOf(string storageClass) => new(Kind, "", storageClass);

    /// <summary>Nobody makes volumes for its claims: they wait for those that there are.</summary>
    public static bool MakesNone(Func<string, ReadOnlyMemory<byte>> json) =>
        json("provisioner").Span.SequenceEqual("\"kubernetes.io/no-provisioner\""u8);

    /// <summary>A claim gets its volume once a node is to run a pod with it.</summary>
    public static bool WaitsForPod(Func<string, ReadOnlyMemory<byte>> json) =>
        json("volumeBindingMode").Span.SequenceEqual("\"WaitForFirstConsumer\""u8);

    /// <summary>The files of a deleted claim stay.</summary>
    public static bool Retains(Func<string, ReadOnlyMemory<byte>> json) => json("reclaimPolicy").Span.SequenceEqual("\"Retain\""u8);
}
