using System.Collections.Concurrent;
using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Features;

namespace Gossip.Node.Instances;

/// <summary>A key as a request spells it.</summary>
readonly record struct InstanceKey(string Set, string Text, KeyFormat Format);

/// <summary>
/// Remembers where running instances are until Core signals a change, so that a request needs no turn of the loop however rarely its key is
/// called. Thread-safe.
/// </summary>
sealed class InstanceLocations : IHostFeature
{
    /// <summary>Clients choose the spellings, so further ones are looked up each time.</summary>
    const int MaxSpellings = 4;

    readonly ConcurrentDictionary<InstanceKey, InstanceLocation> running = [];
    readonly ConcurrentDictionary<InstanceId, TaskCompletionSource> changes = [];
    readonly Dictionary<InstanceId, InstanceKey[]> spellings = []; // only for the loop

    public InstanceLocation? FindRunning(InstanceKey key) => running.TryGetValue(key, out var location) ? location : null;

    /// <summary>Returns when a located instance changes, or after the timeout. A change just before the call is missed.</summary>
    public async Task WaitAsync(InstanceId id, TimeSpan timeout, TimeProvider time, CancellationToken cancel)
    {
        var changed = changes.GetOrAdd(id, static _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
        await changed.Task.WaitAsync(timeout, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        changes.TryRemove(KeyValuePair.Create(id, changed));
    }

    public void OnEvent(HostEvent hostEvent)
    {
        if (hostEvent is InstanceLocated(var request, var location)) Add(new(request.Set, request.Key, request.Format), location);
        else if (hostEvent is LocationChanged change) Remove(change.Id);
    }

    public void OnLoopEnded() => running.Clear();

    void Add(InstanceKey key, InstanceLocation location)
    {
        var known = spellings.GetValueOrDefault(location.Id, []);
        if (known.Length < MaxSpellings && running.TryAdd(key, location)) spellings[location.Id] = [.. known, key];
    }

    void Remove(InstanceId id)
    {
        if (spellings.Remove(id, out var keys))
            foreach (var key in keys) running.TryRemove(key, out _);
        if (changes.TryRemove(id, out var changed)) changed.SetResult();
    }
}
