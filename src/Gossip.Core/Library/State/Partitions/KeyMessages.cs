using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.State;

/// <summary>The numbers are on the wire.</summary>
enum KeyAction : byte
{
    Get,
    List,
    Write,

    /// <summary>Removes the state. The result has its header, if there was one.</summary>
    Delete,

    /// <summary>Reads the header, and needs no lock.</summary>
    Find,

    /// <summary>A page of a restore. The first is empty, and reads the header.</summary>
    Stage,

    /// <summary>The last page of a restore, which replaces the state. If it keeps the state instead, the result has its header.</summary>
    Restore,
}

/// <param name="Key">Or the prefix of a list.</param>
/// <param name="After">See <see cref="ListState"/>.</param>
/// <param name="Number">Of a write, among those of its run. Of a restore's page, its offset.</param>
sealed record KeyOperation(KeyAction Action, string Key = "", string? After = null, long Number = 0)
{
    const int Fields = 7;

    public StateEntry[] Changes { get; init; } = [];

    /// <summary>Of a restore's page: the <see cref="KeyHeader.RestoreId"/> that its first has found.</summary>
    public long Replaces { get; init; }

    /// <inheritdoc cref="ImportState.KeepsExisting"/>
    public bool KeepsExisting { get; init; }

    public int Size => StateLimits.EntryBytes + (3 * (Key.Length + (After?.Length ?? 0))) + Changes.Sum(change => change.Size);

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write((byte)Action);
        writer.Write(Key);
        writer.Write(After);
        writer.Write(Number);
        StateEntry.WriteList(ref writer, Changes);
        writer.Write(Replaces);
        writer.Write(KeepsExisting);
    }

    public static KeyOperation Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(KeyOperation));
        var action = (KeyAction)Codec.ReadUpTo(ref reader, (ulong)KeyAction.Restore, "key.action");
        var key = Codec.ReadText(ref reader, StateLimits.KeyBytes, "key.key");
        var after = reader.TryReadNil() ? null : Codec.ReadText(ref reader, StateLimits.KeyBytes, "key.after");
        var operation = new KeyOperation(action, key, after, LogPoint.ReadNumber(ref reader))
        {
            Changes = StateEntry.ReadList(ref reader),
            Replaces = LogPoint.ReadNumber(ref reader),
            KeepsExisting = reader.ReadBoolean(),
        };
        Codec.SkipRest(ref reader, fields - Fields);
        return operation;
    }
}

/// <summary>One caller's next operations on one state, for the owner of its partition.</summary>
/// <param name="Token">The caller's fencing token, or the random id of a restore.</param>
/// <param name="Acknowledged">The last write that the caller knows to be stored. Null until it has had a result.</param>
sealed record KeyRequest(string Group, long Token, long? Acknowledged, KeyOperation[] Operations)
{
    public const int MaxOperations = 256;
    const int Fields = 5;

    /// <summary>The caller has had no response from the partition's owner, and asks the receiver to take over.</summary>
    public bool IsOwnerSilent { get; init; }

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(Group);
        writer.Write(Token);
        if (Acknowledged is { } number) writer.Write(number);
        else writer.WriteNil();
        writer.WriteArrayHeader(Operations.Length);
        foreach (var operation in Operations) operation.Write(ref writer);
        writer.Write(IsOwnerSilent);
    }

    public static KeyRequest Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(KeyRequest));
        var group = Codec.ReadText(ref reader, StateRequest.GroupBytes, "key.group");
        if (!Partitions.Includes(group)) throw Codec.Bad("key.group", "is no instance or shard");

        var token = LogPoint.ReadNumber(ref reader);
        long? acknowledged = reader.TryReadNil() ? null : LogPoint.ReadNumber(ref reader);
        var operations = new KeyOperation[Codec.ReadCount(ref reader, MaxOperations, "key.operations")];
        for (var i = 0; i < operations.Length; i++) operations[i] = KeyOperation.Read(ref reader);
        var request = new KeyRequest(group, token, acknowledged, operations) { IsOwnerSilent = reader.ReadBoolean() };
        Codec.SkipRest(ref reader, fields - Fields);
        return request;
    }
}

/// <param name="Results">
/// Of the first operations, each a <see cref="StateResult"/> or a <see cref="StateFailed"/>. The caller sends the others again.
/// </param>
/// <param name="Why">For people: why there are none.</param>
/// <param name="Owner">The host that the caller should try instead, if the sender knows one.</param>
sealed record KeyResponse(Reply[] Results, string Why = "", NodeId Owner = default) : Reply
{
    const int Fields = 3, MaxMessageBytes = 4 << 10;

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        writer.WriteArrayHeader(2 * Results.Length);
        foreach (var result in Results)
        {
            if (result is StateFailed failed)
            {
                writer.Write((byte)failed.Failure);
                Codec.WriteText(ref writer, failed.Message, MaxMessageBytes);
                continue;
            }

            var page = (StateResult)result;
            writer.Write(page.HasMore);
            StateEntry.WriteList(ref writer, page.Entries);
        }

        Codec.WriteText(ref writer, Why, MaxMessageBytes);
        writer.Write(Owner.Value);
    }

    public static KeyResponse Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(KeyResponse));
        var count = Codec.ReadCount(ref reader, 2 * KeyRequest.MaxOperations, "key.results");
        if (count % 2 != 0) throw Codec.Bad("key.results", "has half a result");

        var results = new Reply[count / 2];
        for (var i = 0; i < results.Length; i++) results[i] = ReadResult(ref reader);
        var response = new KeyResponse(results, Codec.ReadText(ref reader, MaxMessageBytes, "key.why"), new NodeId(reader.ReadUInt64()));
        Codec.SkipRest(ref reader, fields - Fields);
        return response;
    }

    static Reply ReadResult(ref MessagePackReader reader)
    {
        if (reader.NextMessagePackType == MessagePackType.Boolean)
        {
            var hasMore = reader.ReadBoolean();
            return new StateResult(StateEntry.ReadList(ref reader), hasMore);
        }

        var failure = (StateFailure)Codec.ReadUpTo(ref reader, (ulong)StateFailure.Lost, "key.failure");
        return new StateFailed(failure, Codec.ReadText(ref reader, MaxMessageBytes, "key.message"));
    }
}
