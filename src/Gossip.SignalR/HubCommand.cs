using Microsoft.AspNetCore.SignalR;

namespace Gossip.SignalR;

/// <summary>The numbers are on the wire. A host ignores those that it does not know.</summary>
enum CommandKind : byte
{
    SendAll, SendConnections, SendGroups, SendUsers, AddToGroup, RemoveFromGroup, Ack, Invoke, CheckInvocation, CancelInvocation, Result,
}

/// <summary>What the hosts of a hub send each other. New fields go at the end.</summary>
sealed record HubCommand(CommandKind Kind)
{
    /// <summary>Pairs a command for one connection with the <see cref="CommandKind.Ack"/> of the host that has it.</summary>
    public string RequestId { get; init; } = "";

    public string ConnectionId { get; init; } = "";
    public string InvocationId { get; init; } = "";

    /// <summary>Connections, groups or users.</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    public IReadOnlyList<string> Excluded { get; init; } = [];

    /// <summary>One message in each protocol. Only its sender has the types to serialize it.</summary>
    public IReadOnlyList<SerializedMessage> Payloads { get; init; } = [];

    public ReadOnlyMemory<byte> Write()
    {
        var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write((byte)Kind);
        writer.Write(RequestId);
        writer.Write(ConnectionId);
        writer.Write(InvocationId);
        WriteList(Names, writer.Write);
        WriteList(Excluded, writer.Write);
        WriteList(Payloads, payload =>
        {
            writer.Write(payload.ProtocolName);
            writer.Write(payload.Serialized.Length);
            writer.Write(payload.Serialized.Span);
        });
        return stream.GetBuffer().AsMemory(0, (int)stream.Length);

        void WriteList<T>(IReadOnlyList<T> list, Action<T> write)
        {
            writer.Write(list.Count);
            foreach (var element in list) write(element);
        }
    }

    public static HubCommand Read(ReadOnlyMemory<byte> bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes.ToArray()));
        return new HubCommand((CommandKind)reader.ReadByte())
        {
            RequestId = reader.ReadString(),
            ConnectionId = reader.ReadString(),
            InvocationId = reader.ReadString(),
            Names = ReadList(reader.ReadString),
            Excluded = ReadList(reader.ReadString),
            Payloads = ReadList(() => new SerializedMessage(reader.ReadString(), reader.ReadBytes(ReadCount()))),
        };

        T[] ReadList<T>(Func<T> read) => [.. Enumerable.Range(0, ReadCount()).Select(_ => read())];

        int ReadCount() => reader.ReadInt32() is >= 0 and var count && count <= bytes.Length - reader.BaseStream.Position
            ? count
            : throw new EndOfStreamException();
    }
}
