using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Registers;

// What a node that reads or writes a register and the voters say to each other, directly.

/// <summary>Numbers are the wire.</summary>
enum RegisterStep : byte
{
    /// <summary>Say what you have.</summary>
    Read = 0,
    /// <summary>Promise to heed no earlier ballot, and say what you have.</summary>
    Promise = 1,
    /// <summary>Take this.</summary>
    Accept = 2,
    /// <summary>Every voter has taken that there is nothing: forget the register.</summary>
    Forget = 3,
}

/// <summary>To a voter.</summary>
/// <param name="Number">The asker's own, another for each try.</param>
/// <param name="List">Version of the voters' list that the asker counts by.</param>
/// <param name="State">To take; default in the other steps.</param>
/// <param name="Next">
/// The round of a later ballot of the asker, to promise when the state is taken: its next write then asks for none. 0 for no such ballot.
/// </param>
readonly record struct RegisterAsk(
    ulong Number, RegisterStep Step, uint List, Ballot Ballot, ObjectName Name, RegisterState State, ulong Next)
    : IWireMessage<RegisterAsk>
{
    const int Fields = 10 + RegisterState.Fields;

    public static MessageKind Kind => MessageKind.RegisterAsk;

    public static void Write(ref MessagePackWriter writer, in RegisterAsk message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Number);
        writer.Write((byte)message.Step);
        writer.Write(message.List);
        message.Ballot.Write(ref writer);
        RegisterWire.WriteName(ref writer, message.Name);
        message.State.Write(ref writer);
        writer.Write(message.Next);
    }

    public static RegisterAsk Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "register");
        var ask = new RegisterAsk(
            reader.ReadUInt64(), (RegisterStep)Codec.ReadUpTo(ref reader, (ulong)RegisterStep.Forget, "register.step"), reader.ReadUInt32(),
            Ballot.Read(ref reader), RegisterWire.ReadName(ref reader), RegisterState.Read(ref reader), reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - Fields);
        return ask;
    }
}

/// <summary>From a voter, once what it says is durable.</summary>
/// <param name="Number">That it answers.</param>
/// <param name="Promised">The greatest ballot that it heeds: it agrees when that is the asker's.</param>
/// <param name="Accepted">Of the state that it has; default for none.</param>
/// <param name="Why">For people: why it cannot say yet; else empty.</param>
readonly record struct RegisterReply(
    ulong Number, Ballot Promised, Ballot Accepted, RegisterState State, string Why) : IWireMessage<RegisterReply>
{
    const int Fields = 8 + RegisterState.Fields;

    public static MessageKind Kind => MessageKind.RegisterReply;

    public static void Write(ref MessagePackWriter writer, in RegisterReply message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Number);
        message.Promised.Write(ref writer);
        message.Accepted.Write(ref writer);
        message.State.Write(ref writer);
        Codec.WriteText(ref writer, message.Why, Limits.Why);
    }

    public static RegisterReply Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "register");
        var reply = new RegisterReply(
            reader.ReadUInt64(), Ballot.Read(ref reader), Ballot.Read(ref reader), RegisterState.Read(ref reader),
            Codec.ReadText(ref reader, Limits.Why, "register.why"));
        Codec.SkipRest(ref reader, fields - Fields);
        return reply;
    }
}
