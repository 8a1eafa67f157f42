using System.Buffers.Binary;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>The ports of a workload's pods for which nodes hold connections: a cell in each node's report of its use.</summary>
static class CalledPorts
{
    public const string Field = "ports";

    /// <summary>Stands for a caller that only needs a ready pod.</summary>
    public const ushort Any = 0;

    public static byte[] Write(IEnumerable<ushort> ports) => [.. ports.SelectMany(port => new[] { (byte)(port >> 8), (byte)port })];

    public static ushort[] Of(Uid workload, SlotTable slots) =>
    [
        .. (from report in slots.Garbage.PodsOf(workload, null)
            where report.Pod.IsNodeReport
            from bytes in (report.Facts.Greatest(Field)?.Value.ToArray() ?? []).Chunk(sizeof(ushort))
            where bytes.Length == sizeof(ushort)
            select BinaryPrimitives.ReadUInt16BigEndian(bytes)).Distinct().Take(StartCheckTerms.MaxPorts),
    ];
}
