using System.Text;
using Gossip.Core.Backups;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Claims;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public sealed class BackupHealthTests
{
    readonly Cluster cluster = Cluster.Of(3).For(5.Seconds());

    string[] Problems =>
    [
        .. from node in cluster.World.Nodes
           from problem in node.Machine?.CheckHealth(node.Now) ?? []
           where problem.Type.StartsWith(BackupHealth.Prefix, StringComparison.Ordinal)
           select $"{problem.Type}: {problem.Message}",
    ];

    [Fact]
    public void One_node_reports_a_schedule_that_nobody_runs()
    {
        Create(BackupSchedule.Settings, BackupStatus.Field(BackupSchedule.Key, Convert.ToBase64String("@every 20s"u8)));
        cluster.For(30.Seconds());
        Assert.Empty(Problems);

        cluster.For(60.Seconds());

        Assert.StartsWith("BackupOverdue", Assert.Single(Problems));
    }

    [Theory, InlineData(0), InlineData(2)]
    public void Another_node_reports_a_backup_whose_node_stopped(int runner)
    {
        var node = cluster.World.Nodes[runner];
        Create(BackupStatus.Name, [.. new BackupStatus { Node = node.Config.Card.Name }.ToFields()]);
        Assert.Empty(Problems);

        node.StopCleanly();
        cluster.For(10.Seconds());

        Assert.StartsWith($"BackupFailed: node {node.Config.Card.Name} stopped", Assert.Single(Problems));
    }

    [Fact]
    public void Damage_is_a_problem_although_the_last_backup_succeeded()
    {
        var status = new BackupStatus { Damage = "backup 1 is damaged", CheckError = "no memory", Undecided = "@daily" };

        Create(BackupStatus.Name, [.. status.Succeeded(1, "backup 2 lacks a volume", 2).ToFields()]);

        Assert.Equal(["BackupDamaged", "BackupIncomplete", "BackupsNotChecked", "BackupsOff"],
            Problems.Select(problem => problem.Split(':')[0]).Order(StringComparer.Ordinal));
    }

    [Theory, InlineData(0, 3600), InlineData(1, 15), InlineData(2, 120), InlineData(3, 960), InlineData(4, 3600), InlineData(9999, 3600)]
    public void A_failed_backup_is_repeated_ever_later_but_by_the_next_tick(int failures, long seconds) =>
        Assert.Equal(seconds * 1000, BackupSchedule.Parse("@hourly")!.DueAt(new BackupStatus { Failures = failures }));

    [Theory, InlineData(true), InlineData(false)]
    public void No_pod_starts_on_a_volume_that_is_being_restored(bool hasClaim)
    {
        // While its claim is created again, the namespace has the mark.
        var marked = hasClaim ? new ObjectName(PersistentVolumeClaimKind.Kind, "shop", "data-db-0") : new(NamespaceKind.Kind, "", "shop");
        Create(marked, Field(Fields.Annotations, $$"""{"{{ClaimRestore.Unfinished}}":"1"}"""));
        Create(
            new ObjectName(StatefulSetKind.Kind, "shop", "db"), Field(Fields.Replicas, "1"),
            Field(Fields.Selector, """{"matchLabels":{"app":"db"}}"""),
            Field("spec.volumeClaimTemplates", """[{"metadata":{"name":"data"},"spec":{}}]"""), Field(Fields.Template, """
                {"metadata":{"labels":{"app":"db"}},
                "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"db","command":["server"]}],
                "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}]}}
                """));
        Assert.Empty(cluster.Running("db-0"));

        var first = cluster.World.Nodes[0];
        Ask(new ReplaceObject(marked, first.Machine!.View(first.Now).ObjectIndex.Find(marked)!.Version, [Field(Fields.Annotations, "{}")]));

        Assert.Single(cluster.Running("db-0"));
    }

    void Create(ObjectName name, params ObjectField[] fields) => Ask(new CreateObject(name, "v1", [.. fields]));

    void Ask(Request request)
    {
        cluster.World.Nodes[0].Ask(request, reply => Assert.False(reply is Refused, reply.ToString()));
        cluster.For(5.Seconds());
    }

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));
}
