using Gossip.Core.Primitives;
using Gossip.Core.Survival;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using static Gossip.Volumes.Tests.Survival.Scene;

namespace Gossip.Volumes.Tests.Survival;

public sealed class SurvivalCheckTests
{
    static readonly ReplicaStatus OnSecond = new("n2", true, "");

    static Scene Database(string template, int nodes = 3) => new Scene(nodes).Claim("data", "n1", OnSecond).Service("db", template, "n1");

    static string Short(LossRisk[]? risks) => string.Join(", ", risks!.Select(risk => $"{risk.Node} {risk.Reason}"));

    [Fact]
    public void A_replicated_database_with_three_voters_survives_every_loss() => Assert.Empty(Database(Template(["data"])).RisksOf("db"));

    [Theory]
    [InlineData("", "n3 NoMajority")]
    [InlineData(",{'peer':'n4','kind':'wireguard'}", "")]
    public void Voters_that_only_one_server_joins_have_no_majority_without_it(string toSecondServer, string expected)
    {
        var scene = Database(Template(["data"]), nodes: 4)
            .Paths("n1", "{'peer':'n2','kind':'relay','relay':'n3'},{'peer':'n3','kind':'wireguard'}" + toSecondServer)
            .Paths("n2", "{'peer':'n1','kind':'relay','relay':'n3'},{'peer':'n3','kind':'wireguard'}" + toSecondServer);

        Assert.Equal(expected, Short(scene.RisksOf("db")));
        Assert.Equal(expected.Length > 0 ? ("n1", "n2") : null, new Core.Network.RelayMap(scene.View).FindPairJoinedOnlyBy("n3"));
    }

    [Fact]
    public void A_replica_that_is_catching_up_is_no_second_copy() => Assert.Equal(
        "n1 OneCopy",
        Short(new Scene().Claim("data", "n1", new("n2", false, "catching up")).Service("db", Template(["data"]), "n1").RisksOf("db")));

    [Theory]
    [InlineData("n2", "n1 OneCopy, n1 NoMajority")]
    [InlineData("n1", "n2 OneCopy, n2 NoMajority")]
    [InlineData("n3", "n1 NoMajority, n2 NoMajority")]
    public void A_node_that_is_down_counts_although_the_stored_status_says_in_sync(string down, string expected) =>
        Assert.Equal(expected, Short(Database(Template(["data"])).Down(down).RisksOf("db")));

    [Theory]
    [InlineData("init", "", "the volume init (at /init) is only on node n1")]
    [InlineData("init", "'gossip.dev/anonymous':'true',", "an image's VOLUME")]
    [InlineData("/srv/files", "", "the files that it writes to /srv/files are only on node n1")]
    public void A_second_volume_on_one_node_defeats_the_replicated_one(string second, string annotations, string message)
    {
        var scene = Database(Template(["data", second])).Claim("init", "n1", annotations: annotations);

        var risk = Assert.Single(scene.RisksOf("db"));
        Assert.Equal(("n1", LossReason.LocalVolume), (risk.Node, risk.Reason));
        Assert.Contains(message, risk.Message, StringComparison.Ordinal);
        Assert.Equal([risk], new SurvivalCheck(scene.View).OfClaim(scene.Find("data"))!);
    }

    [Fact]
    public void The_machine_s_own_paths_are_no_data() => Assert.Empty(Database(Template(["data", "/var/run/docker.sock"])).RisksOf("db"));

    [Theory]
    [InlineData("/usr", "", "")]
    [InlineData("/data", "", "the files that it writes to /data are only on node n1")]
    [InlineData("/usr", "/var/lib/db", "the files that it writes to /var/lib/db are only on node n1")]
    [InlineData("db-state", "/var/lib/db", "the volume db-state (at /db-state) is only on node n1")]
    public void The_directories_that_every_unit_mounts_are_no_data(string volume, string state, string expected)
    {
        var container = $"'image':'db','env':[{{'name':'STATE_DIRECTORY','value':'{state}'}}]";
        var unit = Template(["/etc", "/home", "/var", volume], container: container)
            .Replace("'metadata':{", "'metadata':{'labels':{'gossip.dev/unit':'db'},", StringComparison.Ordinal);

        var risks = new Scene().Claim("db-state", "n1").Service("db", unit, "n1").RisksOf("db");

        Assert.Equal(expected, string.Join('\n', risks.Select(risk => risk.Message)));
    }

    [Theory, InlineData("n1", "n2"), InlineData("n2", "n1")]
    public void Two_machines_need_a_witness_whichever_has_the_volume(string owner, string replica)
    {
        var scene = new Scene(2).Claim("data", owner, new(replica, true, "")).Service("db", Template(["data"]), owner);

        var risk = Assert.Single(scene.RisksOf("db"));
        Assert.Equal(("n1", LossReason.NoMajority), (risk.Node, risk.Reason));
        Assert.Contains("a witness is missing", risk.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("selector"), InlineData("taint"), InlineData("cordon"), InlineData("runtime"), InlineData("cpu"), InlineData("port")]
    [InlineData("anti-affinity")]
    public void The_pod_must_pass_the_auction_s_filters_on_the_replica_s_node(string obstacle)
    {
        const string Port = "'image':'db','ports':[{'containerPort':80,'hostPort':80}]";
        const string Apart = "'affinity':{'podAntiAffinity':{'requiredDuringSchedulingIgnoredDuringExecution':"
            + "[{'labelSelector':{},'topologyKey':'kubernetes.io/hostname'}]}}";
        var scene = obstacle switch
        {
            "selector" => Database(Template(["data"], "'nodeSelector':{'kubernetes.io/hostname':'n1'}")),
            "cpu" => Database(Template(["data"], container: "'image':'db','resources':{'requests':{'cpu':'5'}}")),
            "port" => Database(Template(["data"], container: Port)).Service("web", Template([], container: Port), "n2"),
            "anti-affinity" => Database(Template(["data"], Apart)).Service("web", Template([]), "n2"),
            _ => Database(Template(["data"])).Node("n2", node => obstacle switch
            {
                "taint" => node with { Taints = [new Taint("gpu", "", TaintEffect.NoSchedule)] },
                "cordon" => node with { Unschedulable = true },
                _ => node with { Member = node.Member with { Card = node.Member.Card with { Runtimes = ["process"] } } },
            }),
        };

        var risk = Assert.Single(scene.RisksOf("db"));
        Assert.Equal(("n1", LossReason.CannotRun), (risk.Node, risk.Reason));
        Assert.Contains("could not run on the replica's node n2: ", risk.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_pods_of_the_lost_node_compete_for_the_replica_s_capacity()
    {
        const string Large = "'image':'db','resources':{'requests':{'cpu':'3'}}";
        var scene = Database(Template(["data"], container: Large))
            .Claim("more", "n1", OnSecond).Service("other", Template(["more"], container: Large), "n1");

        Assert.Equal(["", "n1 CannotRun"], [Short(scene.RisksOf("db")), Short(scene.RisksOf("other"))]);
    }

    [Theory]
    [InlineData("n1 ImageUnavailable", "n1")]
    [InlineData("", "n1", "n3")]
    [InlineData("", "n3")]
    public void Another_node_must_have_a_pushed_image(string expected, params string[] holders) => Assert.Equal(
        expected, Short(Database(Template(["data"], container: "'image':'gossip.internal/db:1'")).Image(holders).RisksOf("db")));

    [Fact]
    public void An_image_that_is_never_pulled_is_not_known_to_be_elsewhere() => Assert.Equal(
        "n1 ImageUnavailable", Short(Database(Template(["data"], container: "'image':'db','imagePullPolicy':'Never'")).RisksOf("db")));

    [Fact]
    public void Replicas_stand_in_for_each_other_unless_they_share_a_volume()
    {
        var scene = new Scene().Service("apart", Template(["/srv"]), "n1", "n2").Service("stateless", Template([]), "n1")
            .Claim("files", "n1").Service("together", Template(["files"]), "n1", "n1");

        Assert.Equal(["", "", "n1 LocalVolume"], ((string[])["apart", "stateless", "together"]).Select(name => Short(scene.RisksOf(name))));
        Assert.Equal("n1 LocalVolume", Short(scene.Down("n2").RisksOf("apart")));
    }

    [Fact]
    public void One_machine_has_no_other_to_go_to() =>
        Assert.Equal("no other node runs pods", Assert.Single(new Scene(1).Service("web", Template([]), "n1").RisksOf("web")).Message);

    [Fact]
    public void A_pod_does_not_start_without_the_service_that_it_waits_for()
    {
        var scene = new Scene().Claim("data", "n1").Service("db", Template(["data"]), "n1")
            .Service("web", Template([], annotations: "'gossip.dev/depends-on':'db'"), "n1")
            .Service("ring", Template([], annotations: "'gossip.dev/depends-on':'ring'"), "n1");

        Assert.Equal(["n1 Dependency", ""], [Short(scene.RisksOf("web")), Short(scene.RisksOf("ring"))]);
    }

    [Fact]
    public void A_singleton_needs_the_voters() => Assert.Equal(
        "n1 NoMajority",
        Short(new Scene(2).Service("one", Template([], annotations: "'gossip.dev/singleton':'true'"), "n2").RisksOf("one")));

    [Fact]
    public void Nothing_is_claimed_of_a_service_without_pods() => Assert.Null(new Scene().Service("web", Template([])).RisksOf("web"));
}
