using System.Buffers;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Moves;

/// <summary>The response is this node's <see cref="PresentUse"/>.</summary>
sealed record ReadPresentUse : DisklessRequest;

/// <summary>What a node and its pods use now. Gossip has the first only to within 5 %, and of pods only their forecasts.</summary>
/// <param name="Estimated">What its new pods are expected to use beyond that.</param>
sealed record PresentUse(NodeLoad Node, Load Estimated, IReadOnlyDictionary<PodRun, Load> Pods) : Reply
{
    public const int MaxPods = 16_384, MaxBytes = 2 << 20;

    const int Fields = 4, PodFields = 3;

    public byte[] Write()
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(Fields);
        Node.Write(ref writer);
        NodeLoad.WriteLoad(ref writer, Estimated);
        writer.WriteArrayHeader(Pods.Count);
        foreach (var (run, use) in Pods)
        {
            writer.WriteArrayHeader(PodFields);
            PodCodec.Write(ref writer, run);
            NodeLoad.WriteLoad(ref writer, use);
        }

        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    /// <exception cref="MessagePackSerializationException">It is malformed.</exception>
    public static PresentUse Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new MessagePackReader(bytes);
        try
        {
            Codec.ReadArray(ref reader, Fields, "use");
            var node = NodeLoad.Read(ref reader);
            var estimated = NodeLoad.ReadLoad(ref reader);
            Dictionary<PodRun, Load> pods = [];
            for (var left = Codec.ReadCount(ref reader, MaxPods, "use.pods"); left > 0; left--)
            {
                var fields = Codec.ReadArray(ref reader, PodFields, "use.pod");
                var run = PodCodec.ReadRun(ref reader);
                pods[run] = NodeLoad.ReadLoad(ref reader);
                Codec.SkipRest(ref reader, fields - PodFields);
            }

            return new PresentUse(node, estimated, pods);
        }
        catch (Exception failed) when (failed is EndOfStreamException or OverflowException)
        {
            throw Codec.Bad("use", "is truncated, or has a number out of range");
        }
    }
}
