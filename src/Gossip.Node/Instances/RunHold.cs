using Gossip.Core.Tables.Instances;
using Gossip.Core.Wire;
using Gossip.Node.Links;
using MessagePack;

namespace Gossip.Node.Instances;

/// <summary>
/// Keeps a draining run open for one more call. Two draining runs whose requests call each other would otherwise each wait for the
/// other's successor. The hold lasts as long as its stream.
/// </summary>
static class RunHold
{
    const byte Granted = 1;

    /// <param name="age">Of the request that makes the call. Null if that is unknown.</param>
    /// <returns>Null if the call must wait for the next run.</returns>
    public static async Task<IDisposable?> TryAcquireAsync(Task<CallLink> link, InstanceId id, TimeSpan? age, CancellationToken cancel)
    {
        await ((Task)link).WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!link.IsCompletedSuccessfully || link.Result.TryOpen(LinkService.Hold, Write(id, age)) is not { } stream) return null;
        await stream.WaitAsync().WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stream.TryReceive(out _)) return stream;
        stream.Dispose();
        return null;
    }

    public static async Task ServeAsync(LinkStream stream, byte[] message, LocalInstances instances)
    {
        using var owned = stream;
        var (id, age) = Read(message);
        var request = new InstanceRequest(instances);
        if (!request.TryEnter(id, age is null ? RequestKind.PerhapsNested : RequestKind.Nested, age ?? default)) return;
        stream.Send(Granted);
        await stream.WaitAsync().WaitAsync(request.Run!.Aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        request.Leave();
    }

    static ReadOnlySpan<byte> Write(InstanceId id, TimeSpan? age)
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        writer.Write(id.Set);
        writer.Write(id.Hash);
        if (age is { } known) writer.Write(known.Ticks);
        else writer.WriteNil();
        writer.Flush();
        return buffer.Written;
    }

    static (InstanceId Id, TimeSpan? Age) Read(byte[] message)
    {
        var reader = new MessagePackReader(message);
        var id = InstanceId.Read(ref reader);
        return (id, reader.TryReadNil() ? null : TimeSpan.FromTicks(reader.ReadInt64()));
    }
}
