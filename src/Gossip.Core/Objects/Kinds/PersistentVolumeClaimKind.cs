namespace Gossip.Core.Kinds;

/// <summary>A volume that outlives pods, on the node that first ran one with it.</summary>
sealed class PersistentVolumeClaimKind : ObjectKind
{
    public const string Kind = "PersistentVolumeClaim";

    public override KindRole Role => KindRole.Claim;

    public override string Finalizer => "kubernetes.io/pvc-protection";
}
