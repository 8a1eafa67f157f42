using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>A promise that is not being kept right now. Health checks, metrics and node conditions show these.</summary>
/// <param name="Type">A fixed name such as <c>DiskFull</c>.</param>
/// <param name="Message">The cause and the remedy.</param>
sealed record HealthProblem(string Type, string Message)
{
    /// <summary>Escaped, because it may quote a job's id or a lock's name.</summary>
    public string Message { get; init; } = ShownText.Of(Message);

    /// <summary>Another node would serve requests better, so the readiness check fails.</summary>
    public bool FailsReadiness { get; init; }
}

/// <summary>The response is <see cref="HealthProblems"/>.</summary>
sealed record ReadHealth : DisklessRequest;

sealed record HealthProblems(IReadOnlyList<HealthProblem> All) : Reply
{
    /// <summary>The node has started, joined or returned, and its peers' writes have yet to arrive.</summary>
    public bool IsCatchingUp { get; init; }

    /// <summary>It cannot catch up: it has not joined, has met none of its peers since its start, or is cut off from most.</summary>
    public bool IsCutOff { get; init; }
}
