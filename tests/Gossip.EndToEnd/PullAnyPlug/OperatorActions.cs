using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>What an operator does to the shop, as the manual says it. A command that a fault interrupts is run again.</summary>
sealed class OperatorActions(Shop shop, OrderClient client)
{
    const string Claim = $"shop/{Shop.Claim}";

    int mebibytes = 320, version;

    /// <summary>The rows that were acknowledged before the last backup began.</summary>
    int[]? saved;

    public int Repeats { get; private set; }

    /// <summary>Each gets the machine to act on, and one that nothing happens to.</summary>
    public (string Name, Func<Machine, Machine, Task> Act)[] All =>
    [
        ("deploy", (_, api) => DeployAsync(api)),
        ("rollback", (_, api) => RollBackAsync(api)),
        ("drain", DrainAsync),
        ("reboot", (machine, _) => RebootAsync(machine)),
        ("grow", (_, api) => GrowAsync(api)),
        ("move", (machine, api) => RunAsync(api, "volume", "move", Claim, machine.Name)),
        ("back up", (_, api) => BackUpAsync(api)),
        ("restore", (_, api) => RestoreAsync(api)),
        ("rotate the key", (_, api) => RunAsync(api, "key", "rotate", "--key-file", shop.PathOf("key"))),
        ("replace a machine", ReplaceAsync),
    ];

    public static async Task<OperatorActions> StartAsync(Shop shop, OrderClient client)
    {
        await GossipProgram.MakeKeyAsync(shop.PathOf("password"));
        await shop.GossipAsync(
            "backup", "--schedule", "@every 720h", "--repository", shop.PathOf("repository"), "--password-file", shop.PathOf("password"));
        return new OperatorActions(shop, client);
    }

    async Task DeployAsync(Machine api, bool isBroken = false)
    {
        var compose = Shop.ComposeWith($"{{driver: replicated, driver_opts: {{size: {mebibytes}m}}}}")
            .Replace("POSTGRES_DB:", $"VERSION: v{++version}, POSTGRES_DB:", StringComparison.Ordinal);
        if (isBroken) compose = compose.Replace("shared_buffers=", "no_such_setting=", StringComparison.Ordinal);
        await File.WriteAllTextAsync(shop.PathOf("compose.yaml"), compose);
        await RunAsync(api, ["apply", "-f", shop.PathOf("compose.yaml"), .. isBroken ? (string[])[] : ["--wait"]]);
    }

    /// <summary>Of a version that does not start. Now and then it takes the operator over a minute to notice.</summary>
    async Task RollBackAsync(Machine api)
    {
        await DeployAsync(api, isBroken: true);
        await Shop.UntilAsync("the database is down", () => Task.FromResult(client.SinceCommit.TotalSeconds > (version % 3 == 0 ? 70 : 3)));
        await RunAsync(api, "rollback", "shop", "--wait");
    }

    async Task DrainAsync(Machine machine, Machine api)
    {
        await RunAsync(api, "drain", machine.Name);
        await RunAsync(api, "uncordon", machine.Name);
    }

    static async Task RebootAsync(Machine machine)
    {
        await machine.StopNodeAsync("PWR");
        await machine.RunAsync("sync -f $1", machine.Root);
        await machine.PowerOffAsync();
        await machine.PowerOnAsync();
    }

    async Task GrowAsync(Machine api)
    {
        mebibytes += 16;
        await DeployAsync(api);
        await Shop.UntilAsync("the volume has grown", async () =>
            (long?)(await shop.GetAsync(api, "gossip/v1/volumes"))["volumes"]![0]!["size"] == (long)mebibytes << 20);
    }

    async Task BackUpAsync(Machine api)
    {
        await client.UntilCommittingAsync();
        var before = client.Acknowledged;
        await RunAsync(api, "backup");
        saved = before;
    }

    async Task RestoreAsync(Machine api)
    {
        if (saved is null) await BackUpAsync(api);
        var marker = $"later_{++version}";
        await client.QueryAsync($"CREATE TABLE IF NOT EXISTS {marker} ()");
        var uid = await UidAsync();
        await RunAsync(api, "restore", "--volume", Claim, "--existing-volumes", "replace");
        Assert.Equal(uid, await UidAsync());
        client.Expect(saved!);
        Assert.Equal("", (await client.QueryAsync($"SELECT to_regclass('{marker}')")).Trim());

        // A claim that was deleted and created again had no data for a while.
        async Task<string?> UidAsync() =>
            (string?)(await shop.GetAsync(api, $"api/v1/namespaces/shop/persistentvolumeclaims/{Shop.Claim}"))["metadata"]!["uid"];
    }

    async Task ReplaceAsync(Machine machine, Machine api)
    {
        await RunAsync(api, "drain", machine.Name);
        await machine.PowerOffAsync();
        await Shop.UntilAsync("the old node is deleted", async () =>
        {
            await shop.SendAsync(api, "DELETE", $"api/v1/nodes/{machine.Name}");
            return true;
        });
        await machine.ReplaceAsync(api.Address, shop.PathOf("key"));
    }

    Task RunAsync(Machine api, params string[] words) => Shop.UntilAsync($"gossip {string.Join(' ', words)} succeeds", async () =>
    {
        try
        {
            await shop.UseApiAtAsync(api.Address);
            await shop.GossipAsync(words);
            return true;
        }
        catch (CommandFailed failed)
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"  repeats {words[0]}: {failed.Message.Split("exited with")[^1].Trim()}");
            Repeats++;
            await Task.Delay(TimeSpan.FromSeconds(2));
            throw;
        }
    });
}
