using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd.PullAnyPlug;

[SystemTest]
[Costly("SleepingServicesTests, SleepTwinTests")]
public sealed class SleepingDatabaseTests
{
    [Fact]
    public async Task A_query_wakes_it_with_its_data_even_when_the_owner_of_its_volume_has_just_died()
    {
        Assert.SkipWhen(Shop.Obstacle is not null, Shop.Obstacle ?? "");
        await using var shop = await Shop.StartAsync();
        await shop.DeployAsync();
        var (owner, replica) = await shop.UntilInSyncAsync();
        // Without a health check, a pod that may not sleep yet counts as ready after a minute, even in the middle of initdb.
        await Shop.UntilAsync("the database serves", async () => await QueryOnceAsync("SELECT 1") == "1\n");
        await shop.OutsideAsync(
            "kubectl", "--kubeconfig", shop.PathOf("kubeconfig"), "--cache-dir", shop.PathOf("kubectl"),
            "annotate", "-n", "shop", "deploy/db", "gossip.dev/idle-timeout=1s");

        await UntilAsleepAsync();
        await QueryOnceAsync("CREATE TABLE orders AS SELECT 17 AS id");
        await UntilAsleepAsync();
        await owner.PowerOffAsync();
        Assert.Equal("17\n", await QueryOnceAsync("SELECT id FROM orders"));

        Task UntilAsleepAsync() => Shop.UntilAsync("the database has no pod", async () =>
            (await shop.GetAsync(replica, "api/v1/namespaces/shop/pods"))["items"]!.AsArray().Count == 0);

        Task<string> QueryOnceAsync(string sql) => shop.OutsideAsync(
            $"{DatabaseImages.Postgres}/bin/psql", "-XqAt", $"host={replica.Address} user=postgres password=secret dbname=shop", "-c", sql);
    }
}
