using System.Reflection;
using Gossip.Core.Crashes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Microsoft.Extensions.Hosting;

namespace Gossip.Node.Work;

/// <summary>Lets the node's <see cref="CrashGuard"/> decide when a run starts, and tells it of the end.</summary>
sealed class CrashGate(long deployment, Func<Request, CancellationToken, Task<Reply>> ask)
{
    /// <summary>The SDK puts the git commit into this version.</summary>
    readonly ulong build = StableHash.Mix((ulong)deployment, StableHash.Of(
        Assembly.GetEntryAssembly()?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? ""));

    long lastId;

    /// <summary>Null where crashes are not counted. A developer's debugger kills a lone host at every stop, which is no crash.</summary>
    public static CrashGate? For(GossipOptions options, HostApp app, Func<Request, CancellationToken, Task<Reply>> ask)
    {
        var isLoneDefault = options.DataFolder is null && !options.HasSeeds && app.Sandbox is null;
        var isUnderDevelopment = isLoneDefault && app.Environment?.IsDevelopment() == true;
        return options.CountCrashes && !isUnderDevelopment ? new CrashGate(options.Deployment, ask) : null;
    }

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
