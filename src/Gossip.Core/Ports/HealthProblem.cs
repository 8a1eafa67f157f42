namespace Gossip.Core.Ports;

/// <summary>A promise that is not being kept right now. Health checks, node conditions, metrics and the dashboard all show these.</summary>
/// <param name="Type">A fixed name such as <c>ScheduleOverdue</c>: the condition's type and the metric's label.</param>
/// <param name="Message">The cause and the remedy. It is replicated, so it must not change while the problem stays the same.</param>
sealed record HealthProblem(string Type, string Message)
{
    /// <summary>Another node would serve requests better, so the readiness check fails.</summary>
    public bool FailsReadiness { get; init; }
}
