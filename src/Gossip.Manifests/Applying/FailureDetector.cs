using Gossip.Core.Primitives;

namespace Gossip.Formats.Applying;

/// <summary>
/// Decides when a wait gives up on a container that crashes or is unhealthy. The cause may be another workload that is still starting,
/// such as its database, so only what happens after the others have started counts.
/// </summary>
/// <param name="failWhenUnhealthy">The workloads that a failing probe fails.</param>
sealed class FailureDetector(HashSet<ObjectName> failWhenUnhealthy)
{
    /// <summary>With a short restart delay, three crashes take only seconds.</summary>
    static readonly TimeSpan MinCrashTime = TimeSpan.FromSeconds(10);

    /// <summary>For each workload, when another was last seen starting, and how often its own container had started by then.</summary>
    readonly Dictionary<ObjectName, (TimeSpan At, int Starts)> excused = [];
    readonly Dictionary<ObjectName, TimeSpan> unhealthySince = [];

    /// <summary>The same states, with those failed that waiting will not help.</summary>
    /// <param name="now">Since the wait began.</param>
    public Dictionary<ObjectName, Readiness> Judge(Dictionary<ObjectName, Readiness> states, TimeSpan now)
    {
        foreach (var (name, state) in states)
            if (state.Trouble?.Kind == TroubleKind.Unhealthy) unhealthySince.TryAdd(name, now);
            else unhealthySince.Remove(name);
        var starting = states.Where(each => IsStarting(each.Key, each.Value, now)).Select(each => each.Key).ToArray();
        foreach (var (name, state) in states)
            if (starting.Any(other => other != name)) excused[name] = (now, state.Trouble?.Starts ?? 0);
        return states.ToDictionary(each => each.Key, each => Judge(each.Key, each.Value, now));
    }

    /// <summary>A container that was restarted is no excuse for others, or two that crash would excuse each other for ever.</summary>
    bool IsStarting(ObjectName name, Readiness state, TimeSpan now) => state is { State: ReadyState.Waiting, Trouble: { } trouble }
        && (trouble is { Kind: TroubleKind.Starting, Starts: < 3 }
            || trouble.Kind == TroubleKind.Unhealthy && (now - unhealthySince[name]).TotalSeconds < trouble.GraceSeconds);

    Readiness Judge(ObjectName name, Readiness state, TimeSpan now)
    {
        if (state is not { State: ReadyState.Waiting, Trouble: { } trouble }) return state;
        var (since, starts) = excused.GetValueOrDefault(name);
        // A Job says itself how often it may fail.
        if (trouble.Kind == TroubleKind.Crashing && name.Kind != "Job" && trouble.Starts > starts && now - since >= MinCrashTime)
            return state with { State = ReadyState.Failed, Message = $"keeps crashing; {state.Message}" };
        if (trouble.Kind != TroubleKind.Unhealthy || !failWhenUnhealthy.Contains(name)) return state;
        return (now - (unhealthySince[name] > since ? unhealthySince[name] : since)).TotalSeconds >= trouble.GraceSeconds
            ? state with { State = ReadyState.Failed, Message = $"is unhealthy; {state.Message}" }
            : state;
    }
}
