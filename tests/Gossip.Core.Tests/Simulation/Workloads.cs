using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Writes objects from the JSON of their spec, and reads what comes of them. Objects are named <c>KIND/NAME</c>.</summary>
static class Workloads
{
    /// <param name="more">Members of the spec.</param>
    /// <param name="container">Members of the container.</param>
    public static string Spec(string more, string container = """ "resources":{"requests":{"cpu":"10m"}} """, string pod = "") => $$"""
        { {{more}}, "template":{"spec":{ {{pod}} "runtimeClassName":"process","containers":[{"name":"main","image":"i",{{container}} }]} } }
        """;

    public static string Job(string command, string more) => Spec(more, $"\"command\":[\"{command}\"]", "\"restartPolicy\":\"Never\",");

    public static string Annotated(string spec, string annotation, string value)
    {
        var root = JsonNode.Parse(spec)!;
        root["template"]!["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [annotation] = value } };
        return root.ToJsonString();
    }

    /// <summary>Creates the object, or changes the fields of its spec that are given.</summary>
    public static Cluster Apply(this Cluster cluster, string name, string spec)
    {
        ObjectField[] fields = [.. JsonNode.Parse(spec)!.AsObject().Select(field =>
            new ObjectField($"spec.{field.Key}", Encoding.UTF8.GetBytes(field.Value?.ToJsonString() ?? "null")))];
        Reply? reply = null;
        cluster.World.Nodes.First(node => node.IsUp).Ask(
            cluster.View().ObjectIndex.Find(NameOf(name)) is { } held
                ? new ReplaceObject(held.Name, 0, [.. fields.UnionBy(held.Fields, field => field.Path)])
                : new CreateObject(NameOf(name), "v1", [.. fields]),
            response => reply = response);
        cluster.Until(() => reply is not null);
        Assert.IsType<ObjectStored>(reply);
        return cluster;
    }

    public static Cluster Until(this Cluster cluster, Func<bool> holds)
    {
        Assert.True(
            cluster.World.RunUntil(holds, TimeSpan.FromMinutes(10), 20.Milliseconds()), string.Join('\n', cluster.World.Violations));
        return cluster;
    }

    public static ObjectName NameOf(string name) => new(name.Split('/')[0], "default", name.Split('/')[1]);

    public static ClusterView View(this Cluster cluster) =>
        cluster.World.Nodes.Where(node => node.IsUp).Select(node => node.Machine!.View(node.Now)).First();

    public static ObjectView Object(this Cluster cluster, string name) => cluster.View().ObjectIndex.Find(NameOf(name))!;

    public static IEnumerable<PodLaunch> Launches(this Cluster cluster) =>
        cluster.World.Nodes.SelectMany(node => node.Runtime.Pods.Values).Where(pod => pod.IsAnythingUp).Select(pod => pod.Launch);

    /// <summary>Lets time pass, and looks at what runs every 20 ms.</summary>
    public static Cluster Watch(this Cluster cluster, TimeSpan time, Action<PodLaunch[]> look)
    {
        var end = cluster.Elapsed + time;
        return cluster.Until(() =>
        {
            look([.. cluster.Launches()]);
            return cluster.Elapsed >= end;
        });
    }

    /// <summary>How many different runs of pods there are within a time.</summary>
    public static int RunsWithin(this Cluster cluster, TimeSpan time)
    {
        HashSet<PodRun> runs = [];
        cluster.Watch(time, pods => runs.UnionWith(pods.Select(pod => pod.Pod)));
        return runs.Count;
    }
}
