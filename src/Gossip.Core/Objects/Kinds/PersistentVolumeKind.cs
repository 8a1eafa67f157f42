namespace Gossip.Core.Kinds;

/// <summary>A volume that somebody made by hand, for a claim that fits it.</summary>
sealed class PersistentVolumeKind : ObjectKind
{
    public const string Kind = "PersistentVolume";

    public override KindRole Role => KindRole.Volume;

    public override string Finalizer => "kubernetes.io/pv-protection";
}
