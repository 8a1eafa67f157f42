using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Node.Tests.Hosting;

public sealed class OwnCardTests
{
    static readonly Labels Abilities = Labels.Of(
        ("gossip.dev/images", "true"), ("gossip.dev/ingress", "true"), ("gossip.dev/network-policies", "true"),
        ("gossip.dev/replicated-volumes", "true"));

    readonly List<NodeNote> notes = [];

    [Theory]
    [InlineData(2, 0, 0), InlineData(2, 2, 0), InlineData(63, 0, 0), InlineData(63, 256, 0), InlineData(20, 10, 30)]
    public void Labels_and_taints_displace_no_ability_and_are_all_kept(int nameLength, int count, int workloads)
    {
        var labels = Labels.Of([.. Enumerable.Range(0, count).Select(at => ($"example.com/label-{at}", "value"))]).With(Abilities);
        Taint[] taints = [.. Enumerable.Range(0, count).Select(at => new Taint($"example.com/taint-{at}", "", TaintEffect.NoSchedule))];

        var card = HostedWorkloads.Fit(OwnCard.WithLabels(Bare(nameLength, workloads), labels, taints, notes.Add))!;

        CardCodec.Validate(card);
        Assert.True(card.Labels.Contains(Abilities));
        Assert.Equal(labels, card.Labels.With(card.Overflow.Labels));
        Assert.Equal(taints.ToHashSet(), [.. card.Taints, .. card.Overflow.Taints]);
        Assert.Empty(notes);
    }

    [Fact]
    public void An_ability_that_the_workloads_leave_no_space_for_is_reported()
    {
        OwnCard.WithLabels(Bare(2, workloads: 55), Abilities, [], notes.Add);

        Assert.Contains("gossip.dev/replicated-volumes", Assert.Single(notes).ToString(), StringComparison.Ordinal);
    }

    static NodeCard Bare(int nameLength, int workloads) => new(
        new string('n', nameLength), NodeAddress.V4(1, 1), Labels.Empty, [], Resources.Zero,
        workloads == 0 ? ["containers", "oci", "process"] : [.. Enumerable.Range(0, workloads).Select(at => $"in-process/work-{at}")],
        workloads == 0 ? "https://[2001:db8:1111:2222:3333:4444:5555:6666]:6443" : "")
    {
        TunnelKey = Convert.ToBase64String(new byte[32]),
    };
}
