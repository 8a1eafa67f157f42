namespace Gossip.Core.Templates;

/// <summary>When the containers of a pod start again.</summary>
enum PodRestartPolicy : byte
{
    /// <summary>Whenever they end.</summary>
    Always,

    /// <summary>When they end badly.</summary>
    OnFailure,

    /// <summary>Never.</summary>
    Never,
}
