using Gossip.Core.Leases;
using Gossip.Core.Ports;
using Gossip.Core.Requests;

namespace Gossip.Simulation.Tests.Identity;

/// <summary>Of the voters n00 to n02, the first two are lost. The machines n03 and n04 replace them.</summary>
public sealed class VoterRecoveryTests
{
    readonly Site site = new Site(5).Start(..3).Unplug(..2).Seed(3.., 2);

    [Fact]
    public void A_call_makes_the_live_hosts_the_voters_of_the_same_cluster()
    {
        var cluster = site.Start(3.., seconds: 3).Voters(2).Cluster;

        var voters = Assert.IsType<VotersAre>(site.Ask(3, new RecoverVoters()));

        Assert.Equal(["n02", "n03", "n04"], voters.Names.ToArray());
        Assert.Equal(cluster, site.Voters(2).Cluster);
        Assert.True(site.CreatesLease(4));
    }

    [Fact]
    public void A_call_changes_nothing_if_the_voters_return_meanwhile()
    {
        var before = site.Voters(2).Version;
        site.World.After(TimeSpan.FromSeconds(8), site[0].Start);

        Assert.Equal(before, Assert.IsType<VotersAre>(site.Ask(2, new RecoverVoters())).Version);
    }

    [Fact]
    public void A_setting_on_every_host_recovers_once()
    {
        SetCode().Stop(2..3).Start(2.., seconds: 30);
        Assert.True(site.CreatesLease(4));
        var recovered = Assert.Single(site[2].Machine!.Voters.Rows);

        site.Start(..2).Unplug(..).Start(3.., seconds: 60);

        Assert.Equal(recovered, site.Voters(3).Row);
    }

    [Fact]
    public void A_host_with_the_setting_founds_nothing_alone()
    {
        var before = site.Voters(2).Row;

        SetCode().Cut(..1).Start(..1, seconds: 60);

        Assert.Equal(before, site.Voters(0).Row);
        Assert.Contains("VoterRecoveryWaiting", site.Problems(0));
    }

    [Fact]
    public void A_code_is_void_once_the_voters_have_returned()
    {
        var before = site.Voters(2).Row;
        SetCode().Start(..2);

        site.Cut(..2).Start(3..4, seconds: 60);

        Assert.Equal(before, site.Voters(3).Row);
    }

    [Fact]
    public void A_call_fails_if_no_host_can_vote()
    {
        site.World.After(TimeSpan.FromSeconds(1), () => site[2].FillDisk(true));

        var error = Assert.IsType<Refused>(site.Ask(2, new RecoverVoters()));

        Assert.Equal(RefusedBecause.Unavailable, error.Because);
        Assert.Equal(VoterRecovery.NoHostCanVote, error.Message);
        site[2].FillDisk(false);
        Assert.Equal(["n02"], Assert.IsType<VotersAre>(site.Run(20).Ask(2, new RecoverVoters())).Names.ToArray());
    }

    [Fact]
    public void A_setting_reports_that_no_host_can_vote_and_spares_voters_that_return_meanwhile()
    {
        var before = site.Voters(2).Row;
        SetCode().Configure(2..3, config => config with { ExpectedHosts = 1 }).Stop(2..3).Start(2..3, seconds: 5);
        site[2].FillDisk(true);
        site.Run(60);
        var problems = site.Problems(2).ToList();

        site.Configure(..2, config => config with { RecoverVoters = "" }).Start(..2);
        site[2].FillDisk(false);
        site.Run(30);

        Assert.Equal(before, site.Voters(2).Row);
        Assert.Contains("VoterRecoveryWaiting", problems);
    }

    Site SetCode()
    {
        var code = site.Voters(2).WhyNoMajority(_ => false)!.Split("RecoverVoters=")[1];
        return site.Configure(.., config => config with { RecoverVoters = code });
    }
}
