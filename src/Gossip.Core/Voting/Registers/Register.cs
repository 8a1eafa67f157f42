using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Registers;

/// <summary>What a register holds.</summary>
/// <param name="Version">Counts its changes: 1 more with each, the same on every node.</param>
/// <param name="Change">Who made the last one: no two changes have the same.</param>
/// <param name="Value">Empty when there is no object.</param>
readonly record struct RegisterState(uint Version, ulong Change, ReadOnlyMemory<byte> Value)
{
    /// <summary>An object in a register, as bytes: leases have less than 1 kB.</summary>
    public const int ValueMost = 32 << 10;

    /// <summary>Of the array around it.</summary>
    public const int Fields = 3;

    public bool IsEmpty => Value.IsEmpty;

    public void Write(ref MessagePackWriter writer)
    {
        writer.Write(Version);
        writer.Write(Change);
        writer.Write(Value.Span);
    }

    /// <summary>The value is a copy: what is read from is used again.</summary>
    public static RegisterState Read(ref MessagePackReader reader) =>
        new(reader.ReadUInt32(), reader.ReadUInt64(), WireBytes.Read(ref reader, ValueMost).ToArray());
}

/// <summary>One register, as one voter has it.</summary>
/// <param name="Promised">It heeds no earlier ballot.</param>
/// <param name="Accepted">By which <paramref name="State"/> came here; default for none.</param>
readonly record struct Register(ObjectName Name, Ballot Promised, Ballot Accepted, RegisterState State)
{
    const int Fields = 3 + 3 + 3 + RegisterState.Fields;

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        RegisterWire.WriteName(ref writer, Name);
        Promised.Write(ref writer);
        Accepted.Write(ref writer);
        State.Write(ref writer);
    }

    public static Register Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "register");
        var read = new Register(
            RegisterWire.ReadName(ref reader), Ballot.Read(ref reader), Ballot.Read(ref reader), RegisterState.Read(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return read;
    }
}

static class RegisterWire
{
    /// <summary>Three fields of the array around it.</summary>
    public static void WriteName(ref MessagePackWriter writer, in ObjectName name)
    {
        writer.Write(name.Kind);
        writer.Write(name.Namespace);
        writer.Write(name.Name);
    }

    public static ObjectName ReadName(ref MessagePackReader reader) => new(
        Codec.ReadText(ref reader, Limits.Name, "register.kind"), Codec.ReadText(ref reader, Limits.Label, "register.namespace"),
        Codec.ReadText(ref reader, Limits.Name, "register.name"));
}
