using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;

namespace Gossip.Simulation.Scenarios;

/// <summary>Users of work that must never run twice. They keep starting and replacing it while the faults happen.</summary>
internal sealed class RunOnceUsers(World world)
{
    static readonly ObjectName Set = new(StatefulSetKind.Kind, "default", "db"), Cron = new(CronJobKind.Kind, "default", "report");
    static readonly ObjectName Script = new(PodKind.Kind, "default", "script");

    readonly RandomStream random = world.RandomStream.For("run once");
    readonly ClusterClient client = new(world, world.RandomStream.For("run-once client"));
    readonly List<ObjectName> created = [Set, Cron, Script];
    int version;

    public void Begin(TimeSpan length)
    {
        world.After(TimeSpan.FromSeconds(2), () =>
        {
            Ask(new CreateObject(Set, "apps/v1", [.. SetFields()]));
            var policy = random.Chance(0.5) ? "Forbid" : "Replace";
            var job = $$"""{"spec":{"backoffLimit":{{random.Below(2)}},"template":{{Template("once", "Never")}} } }""";
            var schedule = Field("spec.schedule", "\"@every 7s\"");
            Ask(new CreateObject(Cron, "batch/v1",
                [schedule, Field("spec.concurrencyPolicy", $"\"{policy}\""), Field("spec.jobTemplate", job)]));
        });
        for (var at = TimeSpan.FromSeconds(3); at < length; at += random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(6)))
            world.After(at, Act);
    }

    /// <summary>What waits for a machine that is lost for good would never come to rest.</summary>
    public void End()
    {
        foreach (var name in created) client.Ask(new DeleteObject(name, null), (_, _) => { }, 20);
    }

    void Act()
    {
        version++;
        switch (random.Below(5))
        {
            case 0:
                Ask(new ReplaceObject(Set, 0, [.. SetFields()]));
                break;
            case 1:
                Ask(new DeleteObject(new ObjectName(PodKind.Kind, "default", $"db-{random.Below(2)}"), null));
                break;
            case 2:
                var pod = Manifests.Pod(Script.Name, 0, "restartPolicy:\"Never\"");
                client.Ask(new DeleteObject(Script, null), (_, _) => Ask(pod), 1);
                break;
            default:
                var job = new ObjectName(JobKind.Kind, "default", $"migration-{version}");
                created.Add(job);
                var template = Field("spec.template", Template("once", "Never"));
                Ask(new CreateObject(job, "batch/v1", [Field("spec.backoffLimit", "0"), template]));
                break;
        }
    }

    void Ask(Request request) => client.Ask(request, (_, _) => { }, 1);

    ObjectField[] SetFields() =>
    [
        Field("spec.replicas", "2"), Field("spec.podManagementPolicy", "\"Parallel\""),
        Field("spec.template", Template("server", "Always")),
    ];

    string Template(string command, string restartPolicy) => $$"""
        {"spec":{"restartPolicy":"{{restartPolicy}}","runtimeClassName":"process",
        "containers":[{"name":"main","image":"tool:{{version}}","command":["{{command}}"]}] } }
        """;

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));
}
