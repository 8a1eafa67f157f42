namespace Gossip.Core.Tables;

/// <summary>What every node needs to know of every pod's <see cref="AdmissionStatus"/>, in two bytes.</summary>
readonly record struct StatusSummary(PodPhase Phase, StatusFlags Flags)
{
    public static StatusSummary Of(AdmissionStatus status) => AdmissionCodec.ReadSummary(AdmissionCodec.Write(status));
}

[Flags]
enum StatusFlags : byte
{
    None = 0,
    IsReady = 1,
    IsDraining = 2,
    HasAddress = 4,

    /// <summary>It has a <see cref="AdmissionStatus.StartedAt"/>.</summary>
    IsPrepared = 8,
    HasReason = 16,
    HasContainers = 32,
    HasNotes = 64,
    HasUse = 128,
}
