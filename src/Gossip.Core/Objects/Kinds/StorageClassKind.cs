using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Kinds;

/// <summary>A name by which claims ask for volumes, and what its user says of how they get them.</summary>
sealed class StorageClassKind : ObjectKind
{
    public const string Kind = "StorageClass";

    /// <summary>The class that every cluster has. It is the default unless another is marked so.</summary>
    public const string Local = "local";

    public const string LocalProvisioner = "gossip.dev/local", NoProvisioner = "kubernetes.io/no-provisioner";

    /// <summary>The other class that every cluster has.</summary>
    public const string Replicated = "replicated", ReplicatedProvisioner = "gossip.dev/replicated";

    public const string DefaultAnnotation = "storageclass.kubernetes.io/is-default-class";

    public override KindRole Role => KindRole.VolumeClass;

    public static ObjectName NameOf(string storageClass) => new(Kind, "", storageClass);

    /// <summary>Nobody makes volumes for its claims: they wait for those that there are.</summary>
    public static bool MakesNone(Func<string, ReadOnlyMemory<byte>> json) => ProvisionerOf(json) == NoProvisioner;

    /// <param name="provisioner">Of the stored class of that name; null if there is none.</param>
    public static bool Replicates(string? name, string? provisioner) =>
        provisioner is null ? name == Replicated : provisioner == ReplicatedProvisioner;

    public static string ProvisionerOf(Func<string, ReadOnlyMemory<byte>> json) =>
        JsonTexts.TryParse(json("provisioner")) is { } name ? JsonTexts.Scalar(name) : "";

    public static bool IsDefault(Func<string, ReadOnlyMemory<byte>> json) =>
        JsonTexts.Text(JsonTexts.TryParse(json(Fields.Annotations)) ?? default, DefaultAnnotation) == "true";

    /// <summary>A claim gets its volume once a node is to run a pod with it.</summary>
    public static bool WaitsForPod(Func<string, ReadOnlyMemory<byte>> json) =>
        json("volumeBindingMode").Span.SequenceEqual("\"WaitForFirstConsumer\""u8);

    /// <summary>The files of a deleted claim stay.</summary>
    public static bool Retains(Func<string, ReadOnlyMemory<byte>> json) => json("reclaimPolicy").Span.SequenceEqual("\"Retain\""u8);
}
