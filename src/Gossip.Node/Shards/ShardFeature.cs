using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using Gossip.Core.Ports;
using Gossip.Core.Shards;
using Gossip.Node.Features;
using Gossip.Node.Locks;
using Gossip.Node.State;

namespace Gossip.Node.Shards;

/// <summary>Starts and stops shard handlers as the node's <see cref="ShardController"/> decides, and keeps its tables of owners.</summary>
sealed class ShardFeature(FeatureContext context, LockFeature locks, StateFeature state) : IHostFeature
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200), ReviewDelay = TimeSpan.FromSeconds(5);

    readonly ConcurrentDictionary<string, ShardOwners> owners = new(StringComparer.Ordinal);
    readonly ConcurrentDictionary<(string Name, int Index), (ShardRun Run, Task Ended)> runs = [];
    readonly ConcurrentDictionary<string, ShardCountCheck> counts = new(StringComparer.Ordinal);
    readonly CancellationTokenSource stopping = new();
    TaskCompletionSource ownersChanged = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes at the next change of any set's owners.</summary>
    public Task OwnersChanged => Volatile.Read(ref ownersChanged).Task;

    public ShardOwners? OwnersOf(string name) => owners.GetValueOrDefault(name);

    public void Start()
    {
        var sets = context.Options.ShardSets.Values;
        if (sets.Count == 0) return;
        context.Meter.Meter.CreateObservableGauge("gossip.shards", CountRuns, "{shard}", "shards that this host owns");
        _ = context.App.Run(async () =>
        {
            await context.App.Ready; // Others keep the shards until this host can run them.
            await RequestAsync(new DeclareShards([.. sets.Select(set => (set.Name, new ShardLayout(set.Count, set.Options.Exclusive)))])
            {
                Rules = sets.ToImmutableDictionary(set => set.Name, set => set.Options.ToRules()),
            });
        });
    }

    public void OnEvent(HostEvent hostEvent)
    {
        switch (hostEvent)
        {
            case ShardOwners { Count: 0 } gone:
                owners.TryRemove(gone.Name, out _);
                break;
            case ShardOwners table:
                owners[table.Name] = table;
                Interlocked.Exchange(ref ownersChanged, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
                break;
            case StartShard start:
                var run = new ShardRun(context, locks, state, CountOf(start.Name), context.Options.ShardSets[start.Name], start.Index);
                runs[(start.Name, start.Index)] = (run, context.App.Run(async () =>
                {
                    await run.RunAsync(stopping.Token);
                    await RequestAsync(new ShardEnded(start.Name, start.Index));
                }));
                break;
            case StopShard stop:
                runs[(stop.Name, stop.Index)].Run.Stop();
                break;
            case ShardCountInDoubt doubt:
                _ = context.App.Run(async () =>
                {
                    while (!await CountOf(doubt.Name).TryReviewAsync() && !stopping.IsCancellationRequested)
                        await Task.Delay(ReviewDelay, context.App.Time);
                });
                break;
        }
    }

    public void BeginStop() => context.App.Cancel(stopping);

    public async Task StopAsync(CancellationToken timeout)
    {
        var ended = Task.WhenAll(runs.Values.Select(one => one.Ended));
        await ended.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var (run, _) in runs.Values.Where(one => !one.Ended.IsCompleted)) run.LogAbandoned();
    }

    public void OnLoopEnded()
    {
        BeginStop();
        owners.Clear();
    }

    ShardCountCheck CountOf(string set) =>
        counts.GetOrAdd(set, name => new ShardCountCheck(name, context.Options.ShardSets[name].Count, context.Loop.AskAsync));

    /// <summary>A node with damaged data rejects requests until it has synced.</summary>
    async Task RequestAsync(Request request)
    {
        while (await context.Loop.AskAsync(request, CancellationToken.None) is Refused && !stopping.IsCancellationRequested)
            await Task.Delay(RetryDelay, context.App.Time);
    }

    IEnumerable<Measurement<int>> CountRuns() => context.Options.ShardSets.Keys.Select(name => new Measurement<int>(
        runs.Count(run => run.Key.Name == name && !run.Value.Ended.IsCompleted), new KeyValuePair<string, object?>("name", name)));
}
