using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace Gossip.SignalR;

/// <summary>
/// Calls to clients that return a result. The client's host forwards the result unparsed, because only the caller knows its type.
/// </summary>
sealed class ClientResults(Backplane backplane, IReadOnlyList<IHubProtocol> protocols, TimeProvider time)
{
    /// <summary>A client may take any time, so the caller checks this often that some host still waits for it.</summary>
    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    readonly ConcurrentDictionary<string, Invocation> pending = [];

    public Type? TypeOf(string invocationId) => pending.GetValueOrDefault(invocationId)?.ResultType;

    public void Complete(string connectionId, CompletionMessage result)
    {
        if (!pending.TryGetValue(result.InvocationId!, out var invocation)) return;
        if (invocation.ConnectionId != connectionId)
            throw new InvalidOperationException($"Invocation '{result.InvocationId}' was not sent to connection '{connectionId}'.");
        invocation.Result.TrySetResult(result);
    }

    /// <param name="client">Null if it is not on this host.</param>
    public async Task<T> InvokeAsync<T>(LocalClient? client, HubCommand command, CancellationToken cancel)
    {
        var invocation = pending[command.InvocationId] = new Invocation(command.InvocationId, command.ConnectionId, typeof(T));
        try
        {
            var call = client is null ? CallRemoteAsync(invocation, command, cancel) : CallLocalAsync(invocation, client, command, cancel);
            var result = await call.ConfigureAwait(false);
            if (!result.HasResult) throw new HubException(result.Error ?? "The client returned no result.");
            return (T)result.Result!;
        }
        catch (OperationCanceledException error) when (cancel.IsCancellationRequested)
        {
            if (client is null) _ = backplane.PostAsync(invocation.Command(CommandKind.CancelInvocation));
            throw new HubException("Invocation canceled by the server.", error); // What SignalR's own managers throw.
        }
        finally
        {
            pending.TryRemove(invocation.Id, out _);
        }
    }

    /// <summary>Handles another host's command. Returns true to confirm it.</summary>
    public bool Handle(HubCommand command, LocalClient? client)
    {
        var invocation = pending.GetValueOrDefault(command.InvocationId);
        switch (command.Kind)
        {
            case CommandKind.Invoke when client is not null:
                _ = ForwardAsync(client, command);
                return true;
            case CommandKind.CheckInvocation:
                return invocation is not null;
            case CommandKind.CancelInvocation:
                invocation?.Result.TrySetCanceled();
                break;
            case CommandKind.Result:
                invocation?.Result.TrySetResult(Parse(command.Payloads[0], invocation));
                break;
        }
        return false;
    }

    static async Task<CompletionMessage> CallLocalAsync(
        Invocation invocation, LocalClient client, HubCommand command, CancellationToken cancel)
    {
        using var disconnect = client.Connection.ConnectionAborted.Register(
            () => invocation.Result.TrySetException(new IOException($"Connection '{invocation.ConnectionId}' disconnected.")));
        await LocalClient.WriteAsync([client], command.Payloads, cancel).ConfigureAwait(false);
        return await invocation.Result.Task.WaitAsync(cancel).ConfigureAwait(false);
    }

    async Task<CompletionMessage> CallRemoteAsync(Invocation invocation, HubCommand command, CancellationToken cancel)
    {
        Task ended = invocation.Result.Task;
        for (; !ended.IsCompleted; command = invocation.Command(CommandKind.CheckInvocation))
        {
            var confirmed = backplane.RequestAsync(command, cancel);
            if (await Task.WhenAny(ended, confirmed).ConfigureAwait(false) == ended) break;
            if (!await confirmed.ConfigureAwait(false))
                throw new IOException($"Connection '{invocation.ConnectionId}' does not exist, or its host does not respond.");
            await ended.WaitAsync(CheckInterval, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return await invocation.Result.Task.ConfigureAwait(false);
    }

    async Task ForwardAsync(LocalClient client, HubCommand command)
    {
        var invocation = pending[command.InvocationId] = new Invocation(command.InvocationId, command.ConnectionId, typeof(RawResult));
        var protocol = client.Connection.Protocol;
        try
        {
            var result = await CallLocalAsync(invocation, client, command, CancellationToken.None).ConfigureAwait(false);
            await backplane.SendAsync(Response(result), CancellationToken.None).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The caller has given up.
        }
        catch (Exception error)
        {
            await backplane.PostAsync(Response(CompletionMessage.WithError(invocation.Id, error.Message))).ConfigureAwait(false);
        }
        finally
        {
            pending.TryRemove(invocation.Id, out _);
        }

        HubCommand Response(CompletionMessage result) =>
            invocation.Command(CommandKind.Result) with { Payloads = [new(protocol.Name, protocol.GetMessageBytes(result))] };
    }

    CompletionMessage Parse(SerializedMessage payload, Invocation invocation)
    {
        try
        {
            var bytes = new ReadOnlySequence<byte>(payload.Serialized);
            protocols.First(protocol => protocol.Name == payload.ProtocolName).TryParseMessage(ref bytes, invocation, out var message);
            return message as CompletionMessage ?? throw new InvalidDataException("It is incomplete.");
        }
        catch (Exception error)
        {
            return CompletionMessage.WithError(invocation.Id, $"The result is not a {invocation.ResultType.Name}: {error.Message}");
        }
    }

    sealed record Invocation(string Id, string ConnectionId, Type ResultType) : IInvocationBinder
    {
        public TaskCompletionSource<CompletionMessage> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public HubCommand Command(CommandKind kind) => new(kind) { InvocationId = Id };

        public Type GetReturnType(string invocationId) => ResultType;

        public IReadOnlyList<Type> GetParameterTypes(string methodName) => throw new InvalidDataException("It is an invocation.");

        public Type GetStreamItemType(string streamId) => throw new InvalidDataException("It is a stream item.");
    }
}
