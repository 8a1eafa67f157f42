namespace Gossip.Core.Tests.Replication;

public class LocalWritesTests
{
    /// <summary>Else a user who edits twice while the disk is busy would lose to somebody elsewhere who saw neither edit.</summary>
    [Fact]
    public void An_edit_builds_on_the_one_before_though_that_is_not_durable_yet()
    {
        var cluster = new RowCluster(peers: 2, seed: 5);
        var (here, elsewhere) = (cluster.Peers[0], cluster.Peers[1]);
        var row = here.Create(("data.a", new byte[] { 0 }));
        cluster.UntilConverged();
        here.Confirms = false;
        here.Edit(row, "data.a", 1);
        here.Edit(row, "data.a", 2);
        here.Confirms = true;
        here.Settle();
        elsewhere.WallError = 1000; // its clock alone would make its edit the later one
        elsewhere.Edit(row, "data.a", 9);
        cluster.UntilConverged();
        Assert.Equal([2], elsewhere.Value(row, "data.a"));
    }
}
