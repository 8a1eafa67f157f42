using FsCheck.Xunit;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.Tests.Tables;

/// <summary>The small forms in which a node holds every pod say what the full ones say.</summary>
public class CompactPodTests
{
    static readonly Lazy<Slot[]> Slots = new(() =>
    {
        var cluster = new TestCluster();
        cluster.Create("hello", 700);
        return cluster.Wanted;
    });

    [Property(MaxTest = 20)]
    public void The_slots_of_a_workload_stay_in_order_and_can_be_found(int seed)
    {
        var random = new Random(seed);
        SortedSlots sorted = new();
        KeyedSet<PodId, Slot> keyed = new(slot => slot.Id);
        SortedDictionary<PodId, Slot> expected = [];
        for (var step = 0; step < 4000; step++)
        {
            var slot = Slots.Value[random.Next(Slots.Value.Length)];
            // The chunks first fill and split, and then run empty.
            if (random.Next(10) < (step < 1500 ? 9 : 1))
            {
                expected[slot.Id] = slot;
                sorted.Put(slot);
                keyed.Put(slot);
            }
            else
            {
                expected.Remove(slot.Id);
                sorted.Remove(slot);
                keyed.Remove(slot);
            }
            Assert.Same(expected.GetValueOrDefault(slot.Id), keyed.Find(slot.Id));
            Assert.Equal((expected.Count, expected.Count), (sorted.Count, keyed.Count));
            if (step % 100 > 0) continue;
            Assert.Equal(expected.Values, sorted);
            Assert.Equal((expected.Values.FirstOrDefault(), expected.Values.LastOrDefault()), (sorted.Min, sorted.Max));
        }
    }

    [Property]
    public void A_placement_answers_as_its_status_does(bool isReady, bool isDraining, bool hasAddress, bool hasUse, byte phase)
    {
        var status = AdmissionStatus.Admitted with
        {
            Ready = isReady,
            Draining = isDraining,
            Ip = hasAddress ? "10.1.2.3" : "",
            Phase = (PodPhase)(phase % ((int)PodPhase.Failed + 1)),
            Use = hasUse ? new Load(70, 1 << 20) : null,
        };

        var placement = Admission.Read(RowWith(AdmissionCodec.Write(status)))!;

        Assert.Equal(
            (status.Ready, status.Draining, status.Ip, status.Phase, status.HasEnded, status.Use),
            (placement.IsReady, placement.IsDraining, placement.Ip, placement.Phase, placement.HasEnded, placement.Use));
        Assert.True(status.SaysTheSame(placement.Status));
    }

    [Fact]
    public void Peeking_at_a_status_does_not_keep_it()
    {
        var placement = Admission.Read(RowWith(AdmissionCodec.Write(AdmissionStatus.Admitted with { Reason = "Why" })))!;

        Assert.Equal("Why", placement.PeekStatus().Reason);
        Assert.NotSame(placement.PeekStatus(), placement.PeekStatus());
    }

    [Fact]
    public void A_status_with_any_damaged_byte_is_either_rejected_at_once_or_can_be_read_later()
    {
        var whole = AdmissionCodec.Write(AdmissionStatus.Admitted with { Ip = "10.1.2.3", Reason = "Why", Use = new Load(70, 1 << 20) });
        var accepted = 0;
        for (var at = 0; at < whole.Length; at++)
            foreach (var value in (byte[])[0x00, 0x7F, 0x91, 0xA1, 0xC0, 0xC1, 0xFF])
            {
                var damaged = whole.ToArray();
                damaged[at] = value;
                if (Admission.Read(RowWith(damaged)) is not { } placement) continue;
                accepted++;
                Assert.Equal((placement.Ip, placement.Phase), (placement.Status.Ip, placement.Status.Phase));
            }
        Assert.InRange(accepted, 1, 7 * whole.Length - 1);
    }

    [Property]
    public void A_row_gives_back_its_cells(ulong writer, ulong seq, (ulong Writer, ulong Seq, uint Generation, byte[] Value)[] written)
    {
        var birth = new Dot(new WriterId(writer), ~seq);
        Cell[] cells =
        [
            .. written.Select((cell, i) => new Cell(
                new string('é', 40 * i), new Dot(new WriterId(~cell.Writer), cell.Seq), ~cell.Generation,
                new Stamp(~cell.Seq), cell.Value)),
        ];

        var row = new Row(new Uid(birth), RowKind.Summary, cells);

        Assert.Equal(RowKind.Summary, row.Kind);
        Assert.Equal(cells.Select(Describe), row.Cells.Select(Describe));

        static string Describe(Cell cell) => $"{cell with { Value = default }} {Convert.ToHexString(cell.Value.Span)}";
    }

    [Property]
    public void The_placements_of_a_pod_behave_as_a_list(byte[] steps)
    {
        var birth = new AdmissionBirth(NodeId.Of("n1"), default, default, "");
        AdmissionList compact = [];
        List<Admission> expected = [];
        foreach (var step in steps)
        {
            var placement = new Admission(new Uid(1, (ulong)(step % 3) + 1), birth, AdmissionStatus.Admitted);
            compact = compact.Remove(placement.Uid);
            if (expected.RemoveAll(held => held.Uid == placement.Uid) == 0)
            {
                var at = step / 3 % (expected.Count + 1);
                compact = compact.Insert(at, placement);
                expected.Insert(at, placement);
            }
            Assert.Equal(expected, compact);
            Assert.Equal((expected.Count, expected.Count == 0), (compact.Count, compact.IsEmpty));
        }
    }

    static Row RowWith(ReadOnlyMemory<byte> status)
    {
        var cluster = new TestCluster();
        cluster.Create("hello", 1);
        var row = cluster.Tables.Find(cluster.Admit(cluster.Wanted[0], "n1"))!;
        return row with { Cells = [.. row.Cells.Select(cell => cell.Field == Fields.Status ? cell with { Value = status } : cell)] };
    }
}
