using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Clients that add and remove labels of one object through any node, also during faults. No key is added twice.
/// ELEMENTS: in the end each acknowledged label is there unless a client removed it, and no acknowledged removal is undone.
/// </summary>
internal sealed class Labellers(World world, RandomStream random)
{
    public const string Rule = "ELEMENTS";

    static readonly ObjectName Name = new("ConfigMap", "default", "labelled");

    /// <param name="Disk">The acknowledgement holds for as long as the node keeps this disk.</param>
    sealed record Change(Uid Object, string Key, bool IsRemoval, SimNode By, int Disk)
    {
        public bool IsAcknowledged { get; set; }
    }

    readonly List<Change> changes = [];

    public void Begin(TimeSpan from, TimeSpan until)
    {
        for (var at = from; at < until; at += random.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(6)))
            world.After(at, ChangeOne);
    }

    public Shortcoming? WhyNot()
    {
        if (ClusterState.Someone(world) is not { } node) return null;
        foreach (var change in changes)
        {
            if (!change.IsAcknowledged || change.By.Disks != change.Disk) continue;
            if (node.Machine!.Slots.Objects.Find(change.Object) is not { } stored) continue; // created on a disk that is gone
            var isThere = LabelsOf(stored).ContainsKey(change.Key);
            if (change.IsRemoval ? !isThere : isThere || changes.Exists(other => other.IsRemoval && other.Key == change.Key)) continue;
            var (did, now) = change.IsRemoval ? ("removed", "is back") : ("added", "is missing");
            return new Shortcoming(Rule, node, $"{change.By.Config.Card.Name} {did} the label {change.Key} of {Name}, and it {now}");
        }
        return null;
    }

    void ChangeOne()
    {
        var node = world.Nodes[random.Below(world.Nodes.Length)];
        if (!node.IsUp || node.IsPaused) return;
        if (node.Machine!.Slots.Objects.Find(Name) is not { } stored)
        {
            node.Ask(new CreateObject(Name, "v1", []), _ => { });
            return;
        }
        var labels = LabelsOf(stored);
        var isRemoval = labels.Count > 0 && random.Chance(0.4);
        var key = isRemoval ? labels.Keys.ElementAt(random.Below(labels.Count)) : $"k{changes.Count}";
        if (!labels.Remove(key)) labels.Add(key, "v");
        var change = new Change(stored.Uid, key, isRemoval, node, node.Disks);
        changes.Add(change);
        var json = "{" + string.Join(',', labels.Keys.Select(label => $"\"{label}\":\"v\"")) + "}";
        ObjectField field = new(Fields.Labels, System.Text.Encoding.UTF8.GetBytes(json));
        node.Ask(new ReplaceObject(Name, stored.Version, [field]), reply => change.IsAcknowledged = reply is ObjectStored);
    }

    static SortedDictionary<string, string> LabelsOf(CatalogObject stored)
    {
        var labels = new SortedDictionary<string, string>(StringComparer.Ordinal);
        if (JsonTexts.TryParse(stored.Json(Fields.Labels)) is { ValueKind: JsonValueKind.Object } map)
            foreach (var label in map.EnumerateObject()) labels.Add(label.Name, JsonTexts.Scalar(label.Value));
        return labels;
    }
}
