using System.Collections.Immutable;
using Gossip.Core.Templates;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables;

/// <summary>The free ports in a placement's status.</summary>
static class FreePorts
{
    const int PortFields = 3;

    /// <summary>Empty until the node has chosen them, which is before the pod starts. They stay in the status after its end.</summary>
    public static ImmutableArray<ChosenPort> Of(Admission admission) => admission.Status.Ports;

    public static void Write(ref MessagePackWriter writer, ImmutableArray<ChosenPort> ports)
    {
        writer.WriteArrayHeader(ports.Length * PortFields);
        foreach (var port in ports)
        {
            Codec.WriteText(ref writer, port.Name, FreePort.MaxNameLength);
            writer.Write(port.Number);
            writer.Write((byte)port.Protocol);
        }
    }

    public static ImmutableArray<ChosenPort> Read(ref MessagePackReader reader)
    {
        var count = Codec.ReadCount(ref reader, FreePort.MaxCount * PortFields, "status.ports") / PortFields;
        var ports = ImmutableArray.CreateBuilder<ChosenPort>(count);
        for (var i = 0; i < count; i++)
        {
            var name = Codec.ReadCommonText(ref reader, FreePort.MaxNameLength, "port.name");
            var number = (ushort)Codec.ReadUpTo(ref reader, ushort.MaxValue, "port.number");
            var protocol = (PortProtocol)Codec.ReadUpTo(ref reader, (ulong)PortProtocol.Udp, "port.protocol");
            ports.Add(new ChosenPort(name, number, protocol));
        }
        return ports.MoveToImmutable();
    }
}
