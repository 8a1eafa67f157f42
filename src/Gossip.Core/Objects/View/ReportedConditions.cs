using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.View;

/// <summary>A node's system, as people name it.</summary>
sealed record MachineInfo(string OsImage, string Kernel);

/// <summary>
/// The <see cref="NodeCondition"/>s of a node, stored in an object of the node's name. They do not fit its member record, which must fit
/// a datagram. Only that node writes the object, and only while it has such conditions or serves the API.
/// </summary>
static class ReportedConditions
{
    const string Field = "report", MachineField = "machine";

    public static ObjectName NameOf(string node) => new(NodeKind.ConditionsKind, "", node);

    public static IEnumerable<NodeCondition> Of(string node, ClusterView view) =>
        view.ObjectIndex.Find(NameOf(node))?[Field] is { } json ? Read(json) : [];

    /// <summary>Empty for any other object.</summary>
    public static IEnumerable<NodeCondition> In(CatalogObject stored) =>
        stored.Name == NameOf(stored.Name.Name) && stored.Json(Field) is { IsEmpty: false } json ? Read(json) : [];

    /// <summary>When the condition got this status. Null if it is not reported so.</summary>
    public static long? SinceOf(string node, NodeCondition condition, ClusterView view)
    {
        if (view.ObjectIndex.Find(NameOf(node))?[Field] is not { } json) return null;
        foreach (var item in JsonTexts.ItemsOf(json, "conditions"))
        {
            if (Text(item, "type") != condition.Type || Text(item, "status") != condition.Status) continue;
            return long.TryParse(Text(item, "since"), CultureInfo.InvariantCulture, out var since) ? since : null;
        }

        return null;
    }

    public static MachineInfo? MachineOf(string node, ClusterView view) =>
        JsonTexts.TryParse(view.ObjectIndex.Find(NameOf(node))?[MachineField] ?? default) is { } json
            ? new(Text(json, "osImage"), Text(json, "kernel")) : null;

    static IEnumerable<NodeCondition> Read(ReadOnlyMemory<byte> json) =>
        from item in JsonTexts.ItemsOf(json, "conditions")
        select new NodeCondition(Text(item, "type"), Text(item, "status"), Text(item, "reason"), Text(item, "message"))
        {
            MissingRuntime = Text(item, "missingRuntime"),
        };

    /// <summary>A condition whose status is the stored one keeps its time.</summary>
    public static ImmutableArray<ObjectField> Fields(
        string node, IEnumerable<NodeCondition> conditions, MachineInfo? machine, ClusterView view, WallTime now)
    {
        var items = new JsonArray([.. conditions.Select(condition => new JsonObject
        {
            ["type"] = condition.Type,
            ["status"] = condition.Status,
            ["reason"] = condition.Reason,
            ["message"] = condition.Message,
            ["missingRuntime"] = condition.MissingRuntime,
            ["since"] = (SinceOf(node, condition, view) ?? now.UnixMilliseconds).ToString(CultureInfo.InvariantCulture),
        })]);
        var report = new ObjectField(Field, Encoding.UTF8.GetBytes(new JsonObject { ["conditions"] = items }.ToJsonString()));
        if (machine is null) return [report];
        var info = new JsonObject { ["osImage"] = machine.OsImage, ["kernel"] = machine.Kernel };
        return [new ObjectField(MachineField, Encoding.UTF8.GetBytes(info.ToJsonString())), report];
    }

    static string Text(JsonElement item, string name) => JsonTexts.Text(item, name) ?? "";
}
