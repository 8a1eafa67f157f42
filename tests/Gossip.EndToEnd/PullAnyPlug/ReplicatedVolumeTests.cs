using System.Diagnostics;
using System.Globalization;
using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>PostgreSQL with checksums on a replicated volume. GOSSIP_VOLUME_FAULTS and GOSSIP_VOLUME_SEED give a longer run.</summary>
[SystemTest]
public sealed class ReplicatedVolumeTests(ITestOutputHelper output)
{
    static readonly string[] Few = ["the owner is cut off", "the replica has a full disk", "the owner loses power during a resync"];

    [Fact]
    public async Task No_acknowledged_commit_is_lost_and_the_copies_end_equal()
    {
        Assert.SkipWhen(Shop.Obstacle is not null, Shop.Obstacle ?? "");
        var random = new Random(Setting("GOSSIP_VOLUME_SEED") ?? 1);
        await using var shop = await Shop.StartAsync();
        await shop.DeployAsync();
        await using var client = await OrderClient.StartAsync(shop, [.. shop.Machines.Select(machine => machine.Address)]);
        var faults = new VolumeFaults(shop, random);
        await RestartNodesAsync(shop, client);

        // In random order, and each kind once before any comes again.
        var plan = Setting("GOSSIP_VOLUME_FAULTS") is { } count
            ? Enumerable.Range(0, count).SelectMany(_ => faults.All.OrderBy(_ => random.Next())).Take(count)
            : Few.Select(name => faults.All.Single(fault => fault.Name == name));
        var (owner, replica) = await CheckAsync(shop, client);
        foreach (var (number, (name, inflict)) in plan.Index())
        {
            var (what, clock) = ($"{number + 1}. {name} (owner {owner.Name}, replica {replica.Name})", Stopwatch.StartNew());
            output.WriteLine($"{DateTime.UtcNow:T} {what}");
            await inflict(owner, replica);
            (owner, replica) = await CheckAsync(shop, client);
            output.WriteLine(
                $"  whole after {clock.Elapsed.TotalSeconds:0} s: {client.Commits} commits, {faults.DuringResync} faults during a resync");
        }
        await CheckFilesAsync(shop, client, replica);
    }

    static int? Setting(string name) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    /// <summary>As in an upgrade. The daemons and the database go on, also while their node is away.</summary>
    static async Task RestartNodesAsync(Shop shop, OrderClient client)
    {
        var (owner, replica) = await shop.UntilInSyncAsync();
        async Task<string> SurvivorsAsync() =>
            await client.QueryAsync("SELECT pg_postmaster_start_time()")
            + string.Join(' ', (await owner.DaemonsAsync("")).Concat(await replica.DaemonsAsync("")));
        var before = await SurvivorsAsync();
        foreach (var machine in (Machine[])[owner, replica])
        {
            await machine.StopNodeAsync("TERM");
            await client.UntilCommittingAsync();
            await machine.StartNodeAsync();
            await shop.UntilAllAreReadyAsync();
        }
        Assert.Equal((owner, replica), await shop.UntilInSyncAsync());
        Assert.Equal(before, await SurvivorsAsync());
    }

    static async Task<(Machine Owner, Machine Replica)> CheckAsync(Shop shop, OrderClient client)
    {
        await shop.UntilAllAreReadyAsync();
        while (true)
        {
            await client.UntilCommittingAsync();
            var (owner, replica) = await shop.UntilInSyncAsync();
            await client.UntilCommittingAsync();
            await client.CheckRowsAsync();
            var session = await owner.DaemonsAsync("quorum");
            var difference = await WhileFrozenAsync(
                owner, async () => (await Command.RunAsync("cmp", ImageOf(owner), ImageOf(replica))).ExitCode);

            // A fault can still have a late effect, such as a replica that was dropped just as it came back.
            var later = await owner.DaemonsAsync("quorum");
            if (await shop.CopiesAsync(owner) != (owner, replica, true) || session.Length == 0 || !session.SequenceEqual(later)) continue;
            Assert.Equal(0, difference);
            return (owner, replica);
        }
    }

    /// <summary>Both copies could be equally wrong, so the replica's file system and every page of the database are checked.</summary>
    static async Task CheckFilesAsync(Shop shop, OrderClient client, Machine replica)
    {
        await client.DisposeAsync();
        var (owner, _) = await shop.UntilInSyncAsync();
        await shop.GossipAsync("delete", "-f", shop.PathOf("compose.yaml"));
        await Shop.UntilAsync("the database has stopped", async () =>
            (await shop.GetAsync(owner, "api/v1/namespaces/shop/pods"))["items"]!.AsArray().Count == 0);
        var copy = shop.PathOf("copy.img");
        await WhileFrozenAsync(owner, () => Command.OkAsync("cp", ImageOf(replica), copy));
        await Command.OkAsync("e2fsck", "-fn", copy);
        Assert.Contains("Bad checksums:  0", await replica.RunAsync(
            "mkdir /run/copy; mount -o loop,ro $1 /run/copy; $2/bin/pg_checksums --check /run/copy/files", copy, DatabaseImages.Postgres));
    }

    static string ImageOf(Machine machine) =>
        Directory.GetFiles(machine.PathOf($"{machine.Data}/claims/shop"), "*+ext4").FirstOrDefault() ?? "none";

    static async Task<T> WhileFrozenAsync<T>(Machine owner, Func<Task<T>> look)
    {
        const string Script = "fsfreeze $1 $2/volumes/replicated/*/mount || true";
        await owner.RunAsync(Script, "--freeze", owner.Data);
        try
        {
            return await look();
        }
        finally
        {
            await owner.RunAsync(Script, "--unfreeze", owner.Data);
        }
    }
}
