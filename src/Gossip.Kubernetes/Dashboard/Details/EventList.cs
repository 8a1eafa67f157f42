using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Core.Wire;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Dashboard.Details;

/// <summary>The latest events of an object: those that this node saw, and those that controllers posted.</summary>
static class EventList
{
    const int MaxEvents = 50, MaxMessageBytes = 1024;

    /// <summary>Null if the visitor may not list them.</summary>
    /// <param name="isRelated">Chooses other objects of the namespace, whose warnings are included.</param>
    public static JsonArray? Of(ObjectName subject, ClusterIndex cluster, Visitor visitor, Func<ObjectName, bool>? isRelated = null)
    {
        var ns = subject.Namespace.Length > 0 ? subject.Namespace : NamespaceKind.Default;
        if (!visitor.MayList(EventKind.Instance, ns)) return null;
        var seen = cluster.View.Events.Where(one =>
            one.About == subject || one.Warning && one.About.Namespace == subject.Namespace && isRelated?.Invoke(one.About) == true);
        var posted = from held in cluster.View.ObjectIndex.OfKind(EventKind.Instance.Kind, ns)
                     let about = Json.Field(held, "involvedObject")
                     where about.Below("kind").AsText() == subject.Kind && about.Below("name").AsText() == subject.Name
                     select Read(held, subject);
        var latest = seen.Concat(posted).OrderByDescending(one => (one.Last.UnixMilliseconds, one.Number)).Take(MaxEvents);
        return Json.Array(latest.Select(one => new JsonObject
        {
            ["type"] = one.Warning ? "Warning" : "Normal",
            ["reason"] = one.Reason,
            ["message"] = Codec.Cut(one.Message, MaxMessageBytes),
            ["count"] = one.Count,
            ["first"] = one.First.UnixMilliseconds,
            ["last"] = one.Last.UnixMilliseconds,
            ["about"] = one.About.ToString(),
        }));
    }

    static EventView Read(ObjectView held, ObjectName subject)
    {
        string Text(string field) => Json.Field(held, field).AsText();
        WallTime Time(string field) => new(DateTimeOffset.TryParse(Text(field), CultureInfo.InvariantCulture, out var time)
            ? time.ToUnixTimeMilliseconds()
            : held.CreatedAt.UnixMilliseconds);
        var count = (int)Math.Clamp(Json.Field(held, "count").AsInteger() ?? 1, 1, int.MaxValue);
        return new EventView(
            0, subject, "", Text("type") == "Warning", Text("reason"), Text("message"),
            Time("firstTimestamp"), Time("lastTimestamp"), count);
    }
}
