using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.Tests.Tables;

namespace Gossip.Core.Tests.Scheduling;

public class CandidatesTests
{
    const int Nodes = 256, Width = 8; // ceil(log2 256)

    static readonly PodTemplate Half = Some.Template with { Device = new DeviceRequest("gpu", 1, 500, []) };

    readonly Ring ring = new();
    readonly SlotTable slots;
    readonly TypicalPods typical = new();
    readonly Candidates candidates;

    public CandidatesTests()
    {
        slots = new SlotTable(new TestTables(), ring, NodeTimings.Lan).Load(typical);
        candidates = new Candidates(ring, new Hearsay(slots, typical, ring), SchedulingRules.Default);
    }

    Resources[] Invited(Search search) => [.. candidates.Choose(search).Nodes.Distinct().Select(node => ring.Find(node)!.Capacity.Free)];

    [Fact]
    public void Without_devices_a_width_of_nodes_is_asked() =>
        Assert.Equal(Width, Invited(new Search(Some.Template, Some.Run(0), Width)).Length);

    [Fact]
    public void With_devices_more_are_looked_at_and_those_asked_that_would_fragment_least()
    {
        typical.Count(Half with { Device = Half.Device! with { Milli = DeviceRequest.Whole } }, 1);
        ring.Give(node => node % 4 == 0 ? 500 : 1000); // the rest of a device, or a whole one to break up
        var invited = Enumerable.Range(0, 20).SelectMany(ordinal => Invited(new Search(Half, Some.Run(ordinal), Width))).ToArray();
        Assert.Equal(80, invited.Length);
        Assert.InRange(invited.Count(free => free.Devices.Free == 500), 41, 80); // by chance it would be 20
    }

    [Fact]
    public void For_several_pods_two_nodes_each_are_asked_and_the_emptiest_of_a_larger_sample()
    {
        ring.Load(node => node % 2 == 0 ? 4000 : 2000);
        var invited = Invited(new Search(Some.Template, Some.Run(0), Candidates.Width(Nodes, emptyRounds: 0, pods: 16)) { Pods = 16 });
        Assert.Equal(32, invited.Length);
        Assert.InRange(invited.Count(free => free.Cpu.Value == 4000), 24, 32); // by chance it would be 16
    }

    [Fact]
    public void Few_feasible_nodes_are_looked_for_further()
    {
        typical.Count(Half, 1);
        ring.Give(node => node % 64 == 0 ? 500 : 0);
        Assert.Equal([500, 500, 500, 500], Invited(new Search(Half, Some.Run(0), Width)).Select(free => free.Devices.Free));
    }

    [Theory, InlineData(false, 0), InlineData(true, 4)]
    public void Where_nothing_looks_feasible_nobody_is_asked_at_first_and_a_few_after_that_for_their_reasons(bool isRepeated, int asked)
    {
        typical.Count(Half, 1);
        ring.Give(_ => 499);
        var invitation = candidates.Choose(new Search(Half, Some.Run(0), Width) { IsRepeated = isRepeated });
        Assert.Equal((false, asked), (invitation.LooksFeasible, invitation.Nodes.Length));
        Assert.Contains("needs 500/1000 of one gpu, at most 499/1000 free on one", invitation.PassedOver[0].Why, StringComparison.Ordinal);
    }

    [Fact]
    public void An_award_is_counted_device_by_device_until_its_node_tells()
    {
        ring.Give(_ => 1000);
        var hearsay = new Hearsay(slots, typical, ring);
        var node = ring.Live[0];
        hearsay.Deduct(node.Id, Half);
        hearsay.Deduct(node.Id, Half);
        Assert.Equal(0, hearsay.Of(node, default).Free.Devices.Free);
        ring.Give(_ => 700);
        Assert.Equal(700, hearsay.Of(ring.Live[0], default).Free.Devices.Free);
    }

    sealed class Ring : IMemberList
    {
        Member[] members = [.. Enumerable.Range(0, Nodes).Select(Of).OrderBy(member => member.Id.Value)];
        ulong version = 1;

        public NodeId Self => members[0].Id;
        public ReadOnlySpan<Member> All => members;
        public ReadOnlySpan<Member> Live => members;
        public Member? Find(NodeId node) => Array.Find(members, member => member.Id == node);

        /// <summary>Every node tells how much of its one device is free, by its place on the ring.</summary>
        public void Give(Func<int, int> milli)
        {
            version++;
            members = [.. members.Select((member, at) => member with { Capacity = new Capacity(1, version, With(milli(at)), "") })];
        }

        /// <summary>Every node tells how many milli-CPUs it has free, by its place on the ring.</summary>
        public void Load(Func<int, int> free)
        {
            version++;
            members = [
                .. members.Select(
                    (member, at) =>
                        member with { Capacity = new Capacity(1, version, With(DeviceRequest.Whole) with { Cpu = new MilliCpu(free(at)) },
                            "") })];
        }

        static Member Of(int number) => new(
            new NodeCard(
                $"n{number}", NodeAddress.V4((uint)number + 1, 1), Labels.Empty, [], With(DeviceRequest.Whole), [RuntimeNames.Process], ""),
            new Incarnation(1, 0), MemberState.Alive, default, new Capacity(1, 1, With(DeviceRequest.Whole), ""));

        static Resources With(int milli) => Some.Room(4000, 4096, 10) with
        {
            Devices = new Devices([new DeviceGroup("gpu", "T4", ImmutableArray.Create(milli))]),
        };
    }
}
