using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Simulation.Tests.Identity;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>What a side that does not lead may write, and what becomes of it. <see cref="RandomCut"/> has the first seconds.</summary>
public class MinorityWriteTests
{
    static readonly ObjectName Map = new("ConfigMap", "default", "map"), Widget = new("Widget.example.com", "default", "widget");

    [Theory]
    [InlineData(0, 2), InlineData(2, 0)]
    public void Between_two_minorities_the_later_write_wins_and_not_the_more_frequent(int first, int last)
    {
        var site = WithMap(3).Cut(..1).Cut(2..).Run(15);
        for (var i = 1; i < 5; i++) Store(site, first, Edit(Map, $"{i}"));
        Store(site.Run(1), last, Edit(Map, "9"));
        var generation = ViewBuilder.View(Stored(site, first, Map)).Generation;
        ExpectAfterHeal(site, Map, "9");
        Assert.True(ViewBuilder.View(Stored(site, first, Map)).Generation > generation);
    }

    [Fact]
    public void A_minority_overwrites_what_a_clock_that_was_ahead_wrote()
    {
        var site = WithMap(3);
        site[0].Clock.Step(TimeSpan.FromDays(1));
        Store(site, 0, Edit(Map, "1"));
        Store(site.Run(1).Cut(2..).Run(15), 2, Edit(Map, "2"));
        ExpectAfterHeal(site, Map, "2");
    }

    [Fact]
    public void The_generation_rises_with_each_write_of_a_minority_and_again_when_that_loses()
    {
        var site = Start(3);
        Store(site, 0, Create(Widget));
        site.Run(1).Cut(2..).Run(15);
        Store(site, 0, Edit(Widget, "9"));
        Assert.Equal([2UL, 3UL, 4UL], ((string[])["1", "2", "3"]).Select(value => Store(site, 2, Edit(Widget, value)).Generation));
        ExpectAfterHeal(site, Widget, "9");
        Assert.True(ViewBuilder.View(Stored(site, 2, Widget)).Generation > 4);
    }

    [Fact]
    public void More_labels_than_are_merged_one_by_one_take_effect_in_a_minority_and_spare_the_majoritys()
    {
        var site = WithMap(3);
        Store(site, 0, Label("old"));
        string[] many = [.. Enumerable.Range(0, ElementMerge.MaxCells + 1).Select(number => $"k{number}")];
        Store(site.Run(1).Cut(2..).Run(15), 2, Label(many));
        Store(site, 0, Label("old", "new"));
        var labels = JsonTexts.TryParse(Stored(site.Heal().Run(45), 1, Map).Json(Fields.Labels))!.Value;
        Assert.Equal(many.Append("new").Order(), labels.EnumerateObject().Select(label => label.Name).Order());

        static ReplaceObject Label(params string[] keys) =>
            new(Map, 0, [new(Fields.Labels, Encoding.UTF8.GetBytes($"{{{string.Join(',', keys.Select(key => $"\"{key}\":\"\""))}}}"))]);
    }

    [Fact]
    public void A_minority_checks_and_deletes_what_only_it_knows()
    {
        var site = Start(3).Cut(2..).Run(15);
        Store(site, 2, Create(Map));
        Assert.IsType<ObjectStored>(WriteIfUnchanged(site, 2));
        Assert.IsType<Deleted>(site.Ask(2, new DeleteObject(Map, null)));
    }

    [Fact]
    public void An_outnumbered_node_checks_preconditions_after_the_grace_and_deletes_once_the_others_are_deleted()
    {
        var site = WithMap(3).Unplug(..2);
        AssertRejected(WriteIfUnchanged(site, 2), "kubectl delete node n00 n01");

        Assert.IsType<ObjectStored>(WriteIfUnchanged(AfterGrace(site), 2));
        AssertRejected(site.Ask(2, new DeleteObject(Map, null)), "reaches 1 of 3 nodes");

        foreach (var lost in (string[])["n00", "n01"]) site.Ask(2, new DeleteObject(NodeBook.NameOf(lost), null));
        Assert.IsType<Deleted>(site.Run(1).Ask(2, new DeleteObject(Map, null)));
    }

    [Fact]
    public void Of_two_machines_the_voter_goes_on_at_once()
    {
        var site = WithMap(2);
        Assert.Equal(["n00"], site.Voters(0).Names);
        Assert.IsType<ObjectStored>(WriteIfUnchanged(site.Unplug(1.., seconds: 0), 0));
        Assert.IsType<Deleted>(site.Run(15).Ask(0, new DeleteObject(Map, null)));
    }

    [Fact]
    public void Of_two_machines_the_other_accepts_plain_writes_at_once_and_the_rest_after_the_grace()
    {
        var site = WithMap(2).Unplug(..1, seconds: 0);
        AssertRejected(WriteIfUnchanged(site, 1), "precondition cannot be checked");
        AssertRejected(site.Ask(1, new DeleteObject(Map, null)), "cannot be deleted");
        Store(site, 1, Edit(Map, "1"));

        Assert.IsType<ObjectStored>(WriteIfUnchanged(AfterGrace(site), 1));
        Assert.IsType<Deleted>(site.Ask(1, new DeleteObject(Map, null)));
    }

    [Fact]
    public void Guests_that_are_apart_lose_to_one_server_however_many_they_are_and_however_long_it_lasts()
    {
        var site = new Site(4, isOneCluster: false).Configure(1.., config => config with { Card = GuestRole.CardOf(config.Card) });
        Store(site.Start(..), 0, Create(Map));
        AssertRejected(WriteIfUnchanged(site.Run(1).Cut(..1), 1), "cannot be checked");
        Assert.IsType<ObjectStored>(WriteIfUnchanged(site, 0));

        AssertRejected(WriteIfUnchanged(AfterGrace(site), 1), "--guest=false");
        foreach (var value in (string[])["1", "2", "3"]) Store(site, 1, Edit(Map, value));
        ExpectAfterHeal(site, Map, "7");
    }

    static Site Start(int nodes) => new Site(nodes, isOneCluster: false).Start(..);

    static Site WithMap(int nodes)
    {
        var site = Start(nodes);
        Store(site, 0, Create(Map));
        return site.Run(1);
    }

    static Site AfterGrace(Site site) => site.Run((site.World.Timings.PartitionGrace + 20.Seconds()).TotalSeconds);

    static CreateObject Create(ObjectName name) => new(name, "v1", [new("spec.v", "0"u8.ToArray())]);

    static ReplaceObject Edit(ObjectName name, string json) => new(name, 0, [new("spec.v", Encoding.UTF8.GetBytes(json))]);

    static CatalogObject Stored(Site site, int node, ObjectName name) => site[node].Machine!.Slots.Objects.Find(name)!;

    static ObjectView Store(Site site, int node, Request write) => Assert.IsType<ObjectStored>(site.Ask(node, write)).Object;

    static Reply WriteIfUnchanged(Site site, int node) =>
        site.Ask(node, Edit(Map, "7") with { IfVersion = Stored(site, node, Map).Version, HasPrecondition = true });

    static void AssertRejected(Reply reply, string part)
    {
        var refused = Assert.IsType<Refused>(reply);
        Assert.Equal(RefusedBecause.Unavailable, refused.Because);
        Assert.Contains(part, refused.Message, StringComparison.Ordinal);
    }

    static void ExpectAfterHeal(Site site, ObjectName name, string json) => Assert.All(site.Heal().Run(45).World.Nodes, node =>
        Assert.Equal(json, Encoding.UTF8.GetString(Stored(site, node.Index, name).Json("spec.v").Span)));
}
