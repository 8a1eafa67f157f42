using System.Text.Json;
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

    /// <summary>Whether the nodes create volumes for its claims. Other claims wait for a PersistentVolume, as in Kubernetes.</summary>
    /// <param name="name">Null for a claim that names no class.</param>
    /// <param name="provisioner">Of the stored class of that name; null if there is none.</param>
    public static bool Provisions(string? name, string? provisioner) =>
        provisioner is null ? name is null or Local or Replicated : provisioner is LocalProvisioner or ReplicatedProvisioner;

    /// <summary>Why it does not, and the remedy. Null if it does, or if the class is meant for PersistentVolumes.</summary>
    /// <inheritdoc cref="Provisions" path="/param"/>
    public static string? WhyUnusable(string? name, string? provisioner)
    {
        const string Provisioners = $"the provisioner {LocalProvisioner} or {ReplicatedProvisioner}";
        if (Provisions(name, provisioner) || name is "" || provisioner is NoProvisioner) return null;
        return provisioner is null
            ? $"storage class \"{name}\" does not exist: use {Local} or {Replicated}, or create that StorageClass with {Provisioners}"
            : $"the provisioner {provisioner} is not supported: give the StorageClass {name} {Provisioners}";
    }

    /// <summary>The class of a claim or a volume; null if it names none. Old manifests name it in an annotation.</summary>
    public static string? NamedBy(Func<string, ReadOnlyMemory<byte>> json)
    {
        if (JsonTexts.TryParse(json("spec.storageClassName")) is { ValueKind: JsonValueKind.String } name) return JsonTexts.Scalar(name);
        var annotations = json(Fields.Annotations);
        if (annotations.Span.IndexOf("storage-class"u8) < 0) return null; // Most have none, and need no parsing.
        return JsonTexts.Text(JsonTexts.TryParse(annotations) ?? default, "volume.beta.kubernetes.io/storage-class");
    }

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
