namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>What one measurement runs on.</summary>
/// <param name="Programs">Gossip's executable, or the directory with Kubernetes' programs.</param>
sealed record RunSettings(bool IsGossip, string Programs)
{
    /// <summary>The system's name for <c>cluster.sh</c>.</summary>
    public string System => IsGossip ? "gossip" : "kubernetes";

    public bool IsQuick { get; init; }

    /// <summary>Whether all processes of a placement's cluster share one core.</summary>
    public bool IsOnOneCore { get; init; }

    /// <summary>How long a placement may take.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>The file in which <c>perf</c> records a placement, or null.</summary>
    public string? Profile { get; init; }
}

/// <summary>Takes one sample.</summary>
delegate void Recorder(string what, string unit, double value);
