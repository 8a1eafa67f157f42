using System.Reflection;
using Gossip.Core.Crashes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Node.Work;

/// <summary>Lets the node's <see cref="CrashGuard"/> decide when a run starts, and tells it of the end.</summary>
sealed class CrashGate(long deployment, Func<Request, CancellationToken, Task<Reply>> ask)
{
    /// <summary>The SDK puts the git commit into this version.</summary>
    readonly ulong build = StableHash.Mix((ulong)deployment, StableHash.Of(
        Assembly.GetEntryAssembly()?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? ""));

    long lastId;

    public async Task<WorkResult> RunAsync(WorkRun run, Func<WorkRun, CancellationToken, Task<WorkResult>> start, CancellationToken stop)
    {
        var key = $"{run.KindName} {run.Name}{(run.Part is null ? "" : "/")}{run.Part}";
        var begin = new BeginWork(Interlocked.Increment(ref lastId), key, build)
        {
            IsTick = run.Kind == WorkKind.Schedule,
            Attempt = run.IsRecorded ? run.Attempt : 0,
            Tick = run.OverlappingTick,
        };
        var result = new WorkResult(WorkOutcome.Interrupted);
        try
        {
            if (await ask(begin, stop) is WorkAccepted) result = await start(run, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The work has moved, or the host stops, while it waited.
        }
        finally
        {
            _ = ask(new EndWork(begin, result.Outcome != WorkOutcome.Interrupted && !stop.IsCancellationRequested), CancellationToken.None);
        }
        return result;
    }
}
