using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.State;
using Gossip.Node.Queues;

namespace Gossip.Node.State;

/// <summary>Checks and serializes the calls of one run, and passes them on.</summary>
/// <param name="group">The name of the run's lock.</param>
sealed class DurableState(string group, long token, Lazy<QueueJson> json, Func<Request, CancellationToken, Task<Reply>> ask) : IDurableState
{
    static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
    static readonly Lazy<QueueJson> DefaultJson = new(() => new QueueJson(null));

    /// <summary>For a context that a test has created.</summary>
    public static DurableState InMemory()
    {
        var entries = new SortedDictionary<string, StateEntry>(StringComparer.Ordinal);
        return new DurableState("test", 0, DefaultJson, (request, _) =>
        {
            lock (entries)
            {
                foreach (var change in (request as WriteState)?.Changes ?? [])
                    if (change.Value.IsEmpty) entries.Remove(change.Key);
                    else entries[change.Key] = change;
                return Task.FromResult<Reply>(new StateResult(request switch
                {
                    GetState get when entries.TryGetValue(get.Key, out var entry) => [entry],
                    ListState list => [.. entries.Values.Where(entry => entry.Key.StartsWith(list.Prefix, StringComparison.Ordinal))],
                    _ => [],
                }));
            }
        });
    }

    /// <summary>For a shard or instance that can run on two hosts at once.</summary>
    public static DurableState NotExclusive(string set, string kind = "shards") => new(set, 0, DefaultJson, (_, _) =>
        throw new InvalidOperationException($"Only exclusive {kind} have state. Set {nameof(ShardOptions.Exclusive)} for '{set}'."));

    public async Task<T?> GetAsync<T>(string key, CancellationToken cancel = default) =>
        await CallAsync(new GetState(group, token, Checked(key)), cancel).ConfigureAwait(false) is { Entries: [var entry] }
            ? json.Value.Read<T>(entry.Value)
            : default;

    public Task SetAsync<T>(string key, T value, CancellationToken cancel = default) =>
        WriteAsync(new StateBatch().Set(key, value), cancel);

    public Task DeleteAsync(string key, CancellationToken cancel = default) => WriteAsync(new StateBatch().Delete(key), cancel);

    public async IAsyncEnumerable<KeyValuePair<string, T>> ListAsync<T>(
        string prefix, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        for (var request = new ListState(group, token, Checked(prefix), After: null); ;)
        {
            var page = await CallAsync(request, cancel).ConfigureAwait(false);
            foreach (var (key, value) in page.Entries) yield return KeyValuePair.Create(key, json.Value.Read<T>(value));
            if (!page.HasMore) yield break;
            request = request with { After = page.Entries[^1].Key };
        }
    }

    public async Task WriteAsync(StateBatch batch, CancellationToken cancel = default)
    {
        ArgumentNullException.ThrowIfNull(batch);
        var changes = new StateEntry[batch.Changes.Count];
        var bytes = 0L;
        foreach (var (index, (key, serialize)) in batch.Changes.Index())
        {
            var change = changes[index] = new StateEntry(Checked(key), serialize(json.Value));
            if (change.Value.Length > StateLimits.ValueBytes)
                throw Error(StateError.TooLarge,
                $"the value of '{ShownText.Of(key)}' takes {change.Value.Length} bytes as JSON, and the limit is "
                    + $"{StateLimits.ValueBytes >> 10} KiB. Split it over several keys");
            if ((bytes += change.Size) > StateLimits.BatchBytes)
                throw Error(StateError.TooLarge, $"a batch may take {StateLimits.BatchBytes >> 10} KiB, counting its keys, its values and "
                    + $"{StateLimits.EntryBytes} bytes for each change. Write several");
        }
        await CallAsync(new WriteState(group, token, changes), cancel).ConfigureAwait(false);
    }

    async Task<StateResult> CallAsync(StateCall call, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        return await ask(call, cancel).ConfigureAwait(false) switch
        {
            StateResult result => result,
            StateFailed failed => throw Error(failed.Failure switch
            {
                StateFailure.NotOwner => StateError.NotOwner,
                StateFailure.TooLarge => StateError.TooLarge,
                StateFailure.Lost => StateError.Lost,
                _ => StateError.Unavailable,
            }, failed.Message),
            var other => throw Error(StateError.Unavailable, ((Refused)other).Message),
        };
    }

    /// <summary>Half a surrogate pair is rejected as well: two such keys could become one in UTF-8.</summary>
    string Checked(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return StrictUtf8.GetByteCount(key) <= StateLimits.KeyBytes
            ? key
            : throw Error(StateError.TooLarge, $"a key may take {StateLimits.KeyBytes} bytes of UTF-8. Use a hash of a longer one");
    }

    StateException Error(StateError error, string what) => new(error, $"state of {ShownText.Of(group)}: {what}");
}
