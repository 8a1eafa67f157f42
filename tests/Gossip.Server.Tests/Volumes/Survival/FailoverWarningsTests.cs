using Gossip.Core.Explain;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Kinds.Showing;
using static Gossip.Volumes.Tests.Survival.Scene;

namespace Gossip.Volumes.Tests.Survival;

/// <summary>Warnings for objects that do not exist yet.</summary>
public sealed class FailoverWarningsTests
{
    static Intent Claim(string name, string @class, string annotations = "") =>
        new(ClaimName(name), [Field("metadata.annotations", $"{{{annotations}}}"), Field("spec.storageClassName", $"'{@class}'")]);

    static Intent Workload(string template, string kind = DeploymentKind.Kind) => new(
        new ObjectName(kind, "default", "db"),
        [kind == CronJobKind.Kind ? Field("spec.jobTemplate", $"{{'spec':{{'template':{template}}}}}") : Field("spec.template", template)]);

    static string[] Warn(Scene scene, params Intent[] writes) => FailoverWarnings.OfWrites(writes, scene.View);

    [Theory]
    [InlineData(DeploymentKind.Kind, "logs", "the volume logs (at /logs) is on one node only. Give that claim the class replicated")]
    [InlineData(CronJobKind.Kind, "logs", "the volume logs (at /logs)")]
    [InlineData(DeploymentKind.Kind, "/srv/files", "what it writes to /srv/files stays on one node")]
    public void A_second_mount_is_named(string kind, string second, string message) => Assert.Contains(
        $"db will not fail over with its replicated volume data, because {message}",
        Assert.Single(Warn(new Scene(), Workload(Template(["data", second]), kind), Claim("data", "replicated"), Claim("logs", "local"))));

    [Theory]
    [InlineData("'gossip.dev/anonymous':'true'", "an image's VOLUME")]
    [InlineData("'gossip.dev/bind-mount':'true'", "or :ro to the mount")]
    public void A_Compose_service_is_told_the_line_that_replicates_the_rest(string annotations, string message)
    {
        var workload = Workload(Template(["data", "more"], annotations: "'gossip.dev/image-volumes':'pod'"));

        var warning = Assert.Single(Warn(new Scene(), Claim("data", "replicated"), Claim("more", "local", annotations), workload));

        Assert.Contains(message, warning);
        Assert.Contains("x-gossip-replicated", warning);
    }

    [Fact]
    public void The_claim_templates_of_a_StatefulSet_count()
    {
        var set = Workload(Template(["v0", "v1"]), StatefulSetKind.Kind);
        var claims = "[{'metadata':{'name':'v0'},'spec':{'storageClassName':'replicated'}},{'metadata':{'name':'v1'},'spec':{}}]";

        var warning = Assert.Single(Warn(new Scene(), set with { Fields = set.Fields.Add(Field("spec.volumeClaimTemplates", claims)) }));

        Assert.Contains("replicated volume v0-db-0, because the volume v1-db-0", warning);
    }

    [Fact]
    public void A_claim_that_is_written_after_its_workload_gets_the_warning() => Assert.Contains(
        "the volume logs", Assert.Single(Warn(
            new Scene().Claim("logs", "n1").Service("db", Template(["data", "logs"])), Claim("data", "replicated"))));

    [Theory, InlineData(1, "needs two running nodes"), InlineData(2, "a witness is missing")]
    public void Too_few_machines_are_reported_once(int nodes, string message) =>
        Assert.Contains(message, Assert.Single(Warn(new Scene(nodes), Claim("data", "replicated"), Workload(Template(["data"])))));

    [Theory, InlineData("replicated", 3), InlineData("local", 2)]
    public void Volumes_of_one_kind_get_no_warning(string @class, int nodes) =>
        Assert.Empty(Warn(new Scene(nodes), Claim("data", @class), Claim("logs", @class), Workload(Template(["data", "logs"]))));
}
