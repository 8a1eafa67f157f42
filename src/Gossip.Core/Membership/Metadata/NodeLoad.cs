using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Membership;

/// <summary>What a node carries beside its pods' requests. The default value leaves the requests to decide.</summary>
/// <param name="Unrequested">What its pods are expected to use beyond their requests, and what other programs take of its offer.</param>
/// <param name="Used">What pods and other programs use now, whatever was requested. Null if the node does not measure.</param>
readonly record struct NodeLoad(Load Unrequested, Load? Used)
{
    const int Fields = 2, MeasuredFields = 4, KiB = 10;

    public NodeLoad With(Load use, in Resources requests) => new(Unrequested + use.Above(Load.Of(requests)), Used + use);

    public NodeLoad Without(Load use, in Resources requests) => new(Unrequested.Above(use.Above(Load.Of(requests))), Used?.Above(use));

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Used is null ? Fields : MeasuredFields);
        WriteLoad(ref writer, Unrequested);
        if (Used is { } used) WriteLoad(ref writer, used);
    }

    public static NodeLoad Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "load");
        var load = new NodeLoad(ReadLoad(ref reader), fields >= MeasuredFields ? ReadLoad(ref reader) : null);
        Codec.SkipRest(ref reader, fields - (load.Used is null ? Fields : MeasuredFields));
        return load;
    }

    /// <summary>Two fields of the array around it.</summary>
    public static void WriteLoad(ref MessagePackWriter writer, Load load)
    {
        writer.Write(Math.Clamp(load.Cpu, 0, uint.MaxValue));
        writer.Write(Math.Clamp(load.Memory, 0, Resources.Greatest) >> KiB);
    }

    public static Load ReadLoad(ref MessagePackReader reader) =>
        new(reader.ReadUInt32(), (long)Codec.ReadUpTo(ref reader, Resources.Greatest >> KiB, "load.memory") << KiB);
}
