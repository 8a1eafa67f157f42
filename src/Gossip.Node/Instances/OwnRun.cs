using Gossip.Core.Tables.Instances;

namespace Gossip.Node.Instances;

/// <summary>The instance that the calling code belongs to, and the stop token that this code was given.</summary>
sealed record OwnRun(InstanceId Id, CancellationToken Stop)
{
    static readonly AsyncLocal<OwnRun?> current = new();

    public static OwnRun? Current { get => current.Value; set => current.Value = value; }
}
