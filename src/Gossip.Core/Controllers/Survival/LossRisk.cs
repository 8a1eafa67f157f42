namespace Gossip.Core.Survival;

/// <summary>The names are shown in JSON and as a condition's reason.</summary>
enum LossReason
{
    /// <summary>A volume that is not replicated, or a path of the node.</summary>
    LocalVolume,

    /// <summary>The node has the only current copy of a replicated volume.</summary>
    OneCopy,

    NoMajority,

    /// <summary>The auction's filters reject the replica's node, or every other node.</summary>
    CannotRun,

    ImageUnavailable,

    /// <summary>It starts only after a service that would not survive.</summary>
    Dependency,
}

/// <summary>Why a service would not survive the loss of a node. If that node is down, this is why the service is down.</summary>
sealed record LossRisk(string Node, LossReason Reason, string Message);
