using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Templates;
using Gossip.Node.Queues;

namespace Gossip.Node.Instances;

/// <summary><see cref="IGossipInstances"/> by this process's node.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore's wait handle is never used.")]
sealed class GossipInstances(GossipNode node) : IGossipInstances
{
    static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>A burst waits here, where it can be cancelled, and does not delay the wakes of other instances.</summary>
    readonly SemaphoreSlim writes = new(InstanceWriter.MaxConcurrent);

    /// <summary>These wait for runs to end, and must not hold up the other writes.</summary>
    readonly SemaphoreSlim deletions = new(InstanceWriter.MaxConcurrent);

    /// <summary>Each write of a burst may look for an alias first.</summary>
    readonly SemaphoreSlim lookups = new(InstanceWriter.MaxConcurrent);

    public Task StartAsync<T>(string name, string key, T argument, CancellationToken cancel = default) =>
        StartAsync(name, key, spelling: null, argument, cancel);

    /// <summary>Starts it on this node if it can. An instance that exists under either spelling stays, so locate it again.</summary>
    /// <param name="key">That of its <see cref="InstanceLocation"/>.</param>
    /// <param name="spelling">The key as the client wrote it.</param>
    public async Task StartHereAsync<T>(string name, string key, string spelling, T argument, CancellationToken cancel)
    {
        if (spelling != key && await FindAsync(InstanceId.Of(name, spelling), cancel).ConfigureAwait(false) is { Status: not null }) return;
        await StartAsync(name, key, spelling, argument, cancel).ConfigureAwait(false);
    }

    /// <param name="spelling">Null unless a routed request starts it.</param>
    async Task StartAsync<T>(string name, string key, string? spelling, T argument, CancellationToken cancel)
    {
        var isRouted = spelling is not null;
        var id = IdOf(name, key);
        var running = await node.StartNowAsync(cancel).ConfigureAwait(false);
        var serializer = running.Features.Get<InstanceFeature>().Json;
        var handler = InstanceHandler.Find(node.Options, name);
        var json = serializer.Write(argument, handler?.Argument);
        if (json.Length > Instance.MaxArgumentBytes)
            throw new ArgumentException(
                $"The argument takes {json.Length} bytes as JSON, and the limit is {Instance.MaxArgumentBytes}. Pass an id of the data.",
                nameof(argument));

        (id, key) = await ResolveAsync(id, key, cancel).ConfigureAwait(false);

        // Comparing values runs the app's constructors and converters, which the loop must not do.
        var start = new StartInstance(id, key, json) { PrefersSelf = isRouted, Spelling = spelling };
        var first = await WriteAsync(start with { KeepsExisting = true }, writes, cancel).ConfigureAwait(false);
        if (isRouted || first.Existing is not { } stored || HasSameValues<T>(stored.Argument, json, serializer, handler)) return;
        await WriteAsync(start, writes, cancel).ConfigureAwait(false);
    }

    public Task AliasAsync(InstanceId id, string spelling, CancellationToken cancel) =>
        WriteAsync(new AliasInstance(id, spelling), writes, cancel);

    public Task<bool> StopAsync(string name, string key, CancellationToken cancel = default) =>
        RemoveAsync(IdOf(name, key), key, id => new StopInstance(id), writes, cancel);

    public Task<bool> DeleteAsync(string name, string key, CancellationToken cancel = default) =>
        RemoveAsync(IdOf(name, key), key, id => new DeleteInstance(id), deletions, cancel);

    public async Task<InstanceInfo?> FindAsync(string name, string key, CancellationToken cancel = default)
    {
        var (id, _) = await ResolveAsync(IdOf(name, key), key, cancel).ConfigureAwait(false);
        return await FindAsync(id, cancel).ConfigureAwait(false) is { Status: { } status } ? InfoOf(status) : null;
    }

    /// <summary>Follows an alias, including one that another host has stored just now. Any other key is returned as it is.</summary>
    public async ValueTask<(InstanceId Id, string Key)> ResolveAsync(InstanceId id, string key, CancellationToken cancel)
    {
        if (!KeySpellings.Canonicals(key).Any()) return (id, key);
        var locate = new LocateInstance(id.Set, key, KeyFormat.Text);
        var location = await AskAsync<InstanceLocation>(locate, lookups, cancel).ConfigureAwait(false);
        if (location.Kind != LocationKind.Unknown || !KeySpellings.OtherCanonicals(key).Any()) return (location.Id, location.Key);

        foreach (var canonical in KeySpellings.OtherCanonicals(key))
            await AskAsync<Reply>(new RefreshObject(InstanceId.Of(id.Set, canonical).Name), writes, cancel).ConfigureAwait(false);
        location = await AskAsync<InstanceLocation>(locate, lookups, cancel).ConfigureAwait(false);
        return (location.Id, location.Key);
    }

    public async IAsyncEnumerable<InstanceInfo> ListAsync(string name, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        var request = new ListInstances(Checked(name));
        await node.CaughtUpAsync(cancel).ConfigureAwait(false);
        while (await AskAsync<InstancePage>(request, cancel).ConfigureAwait(false) is { Items: [.., var last] items })
        {
            foreach (var status in items) yield return InfoOf(status);
            request = request with { After = last.Instance.Id.Hash };
        }
    }

    public async Task<InstanceFound> FindAsync(InstanceId id, CancellationToken cancel)
    {
        if (await AskAsync<InstanceFound>(new FindInstance(id), cancel).ConfigureAwait(false) is { Status: not null } found) return found;
        // Another host may have started it just now.
        await AskAsync<Reply>(new RefreshObject(id.Name), cancel).ConfigureAwait(false);
        return await AskAsync<InstanceFound>(new FindInstance(id), cancel).ConfigureAwait(false);
    }

    public async Task<bool> IsSetAsync(string name, CancellationToken cancel) => InstanceHandler.Find(node.Options, name) is not null
        || await AskAsync<Reply>(new FindInstance(new(name, "")), cancel).ConfigureAwait(false) is InstanceFound { IsKnownSet: true };

    public async Task<TReply> AskAsync<TReply>(Request request, CancellationToken cancel) where TReply : Reply
    {
        var running = await node.SyncedAsync(cancel).ConfigureAwait(false);
        var reply = await running.Loop.AskAsync(request, cancel).ConfigureAwait(false);
        return reply as TReply ?? throw new GossipRefusedException(((Refused)reply).Message);
    }

    /// <summary>Another release may order, spell or omit members differently, so both are compared as a run would read them.</summary>
    static bool HasSameValues<T>(ReadOnlyMemory<byte> stored, byte[] json, QueueJson serializer, InstanceHandler? handler)
    {
        if (stored.Span.SequenceEqual(json)) return true;
        try
        {
            if (AreEqual(stored.Span, json)) return true;
            // An anonymous type says nothing about the defaults of the handler's type.
            if (handler is null && typeof(T).Name.Contains("AnonymousType", StringComparison.Ordinal)) return false;
            var normalize = handler?.Normalize ?? InstanceHandler.NormalizeAs<T>;
            return AreEqual(normalize(serializer, stored), normalize(serializer, json));
        }
        catch (Exception error) when (error is not OutOfMemoryException) // It does not fit the type, whose code can throw anything.
        {
            return false;
        }
    }

    static bool AreEqual(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) =>
        JsonElement.DeepEquals(JsonElement.Parse(one), JsonElement.Parse(other));

    async Task<bool> RemoveAsync(
        InstanceId id, string key, Func<InstanceId, Request> request, SemaphoreSlim limit, CancellationToken cancel)
    {
        var resolved = await ResolveAsync(id, key, cancel).ConfigureAwait(false);
        await limit.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            // When an instance removes itself, the removal cancels its stop token before the reply comes.
            var cancelsItself = OwnRun.Current is { } own && own.Id == resolved.Id && own.Stop == cancel;
            var cancelReply = cancelsItself ? CancellationToken.None : cancel;
            return (await AskAsync<InstanceWritten>(request(resolved.Id), cancelReply).ConfigureAwait(false)).HasChanged;
        }
        finally
        {
            limit.Release();
        }
    }

    Task<InstanceWritten> WriteAsync(Request request, SemaphoreSlim limit, CancellationToken cancel) =>
        AskAsync<InstanceWritten>(request, limit, cancel);

    async Task<TReply> AskAsync<TReply>(Request request, SemaphoreSlim limit, CancellationToken cancel) where TReply : Reply
    {
        await limit.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            return await AskAsync<TReply>(request, cancel).ConfigureAwait(false);
        }
        finally
        {
            limit.Release();
        }
    }

    /// <summary>Half a surrogate pair is rejected too: two such keys could become one in UTF-8.</summary>
    static InstanceId IdOf(string name, string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return StrictUtf8.GetByteCount(key) <= Instance.MaxKeyBytes ? InstanceId.Of(Checked(name), key)
            : throw new ArgumentException($"A key may take {Instance.MaxKeyBytes} bytes of UTF-8. Hash a longer one.", nameof(key));
    }

    public static string Checked(string name) => name is not null && NameGrammar.IsDnsLabel(name) ? name
        : throw new ArgumentException($"'{name}' is not a DNS label (a-z, 0-9 and '-', at most 63).", nameof(name));

    static InstanceInfo InfoOf(InstanceStatus status) => new()
    {
        Key = status.Instance.Key,
        State = (InstanceState)status.Phase,
        Host = status.Host?.Name,
        Reason = status.Reason,
        PodName = status.Instance.PodName,
    };
}
