using Gossip.Core.Primitives;
using Gossip.Core.State;
using Gossip.Core.Wire;

namespace Gossip.Core.Tests.Wire;

/// <summary>The calls to partitions, which are optional fields of other messages, and so have no sample of their own.</summary>
public sealed class KeyMessageTests
{
    static readonly StateEntry[] Entries = [new("a", "1"u8.ToArray())];

    [Fact]
    public void A_call_is_frozen()
    {
        KeyOperation[] operations = [new(KeyAction.Write, Number: 3) { Changes = Entries }, new(KeyAction.List, "a", "b") { Replaces = 4 }];
        var call = new KeyRequest("shard/set/7", 5, 2, operations) { IsOwnerSilent = true };

        Assert.Equal(
            """[4, "partition/set/7", 0, 9, 0, 0, 0, 0, 0, 0, [], """
            + """["shard/set/7", 5, 2, [[2, "", nil, 3, ["a", bytes(31)], 0, false], [1, "a", "b", 0, [], 4, false]], true]]""",
            Render(new StateRequest(StateStep.Call, "partition/set/7", 0, 9) { Call = call }));
    }

    [Fact]
    public void Its_response_is_frozen()
    {
        var outcome = new KeyResponse([new StateResult(Entries), new StateFailed(StateFailure.TooLarge, "no")], "why", new NodeId(6));

        Assert.Equal(
            """[9, 7, 3, 0, 0, 0, [], [], [[false, ["a", bytes(31)], 1, "no"], "why", 6]]""",
            Render(new StateResponse(9, 7, StateVerdict.Pending, default) { Outcome = outcome }));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_frame_with_a_deletion_passes_no_other(bool deletes)
    {
        byte[] frame = [.. new byte[Limits.EnvelopeHeader], .. Call(KeyAction.Get), .. Call(deletes ? KeyAction.Delete : KeyAction.Get)];

        Assert.Equal(!deletes, UrgentFrames.IsUrgent(frame));

        static byte[] Call(KeyAction action)
        {
            var call = new KeyRequest("shard/set/7", 5, null, [new KeyOperation(action, "a")]);
            var body = BytesOf(new StateRequest(StateStep.Call, "partition/set/7", 0, 9) { Call = call });
            return [(byte)MessageKind.StateRequest, .. BitConverter.GetBytes(body.Length), .. body];
        }
    }

    static string Render<T>(T message) where T : IWireMessage<T>
    {
        var body = BytesOf(message);
        Assert.Equal(body, BytesOf(Codec.Read<T>(body)));
        return MessagePackText.Of(body);
    }

    static byte[] BytesOf<T>(T message) where T : IWireMessage<T>
    {
        var buffer = new WireBuffer();
        Envelope.Append(buffer, message);
        return buffer.Written[Limits.MessageHeader..].ToArray();
    }
}
