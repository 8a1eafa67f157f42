using Gossip.Adapters.Tests.Outbox;
using Gossip.Adapters.Tests.Support;
using Gossip.EndToEnd.Machines;

namespace Gossip.Node.Tests.Platforms;

/// <summary>The recipes of docs/guides/platforms.md, under each platform's conditions as rebuilt from network namespaces.</summary>
[SystemTest]
public sealed class PlatformTests(Servers servers)
{
    const string Container = "DOTNET_RUNNING_IN_CONTAINER=true", Temporary = "Gossip__TemporaryData=true";

    /// <summary>Replicas have no disks, reach each other by TCP only, and never get an address twice.</summary>
    [Fact]
    public async Task Container_Apps_scales_out_deploys_and_scales_in()
    {
        var most = FullRun.IsOn ? 10 : 3;
        await using var platform = await CreateAsync(2 * most, Container, Temporary, await TableAsync());
        foreach (var machine in platform.Machines) await Platform.AdmitAsync(machine, GossipOptions.DefaultPort);
        Replica[] Start(int first, int count) => [.. Enumerable.Range(first, count).Select(machine => platform.Start(machine))];

        var first = Start(0, 1);
        await platform.ServeAsync(first);
        var added = Start(1, most - 1);
        await platform.ServeAsync(added);
        var revision = Start(most, most);
        await platform.ServeAsync(revision);
        await platform.StopAsync([.. first, .. added]);
        await platform.StopAsync(revision[1..]);

        await platform.AssertSoundAsync();
    }

    /// <summary>Some environments give a replica only a link-local address.</summary>
    [Fact]
    [Costly("Container Apps, SeedTests, OverlappedStartTests")]
    public async Task Replicas_that_cannot_reach_each_other_start_no_second_singleton()
    {
        await using var platform = await CreateAsync(2, Container, Temporary, await TableAsync());
        foreach (var machine in platform.Machines)
            await machine.RunAsync("sh", "-ec", "ip address flush dev eth0; ip address add 169.254.1.240/24 dev eth0");
        await platform.ServeAsync(platform.Start(0));

        var second = platform.Start(1);
        await platform.UntilAsync(() => Task.FromResult(second.Log.Any(line => line.Contains("has reported the same address"))));
        await Task.Delay(TimeSpan.FromSeconds(20));

        Assert.StartsWith("503", await second.GetAsync("readyz"));
        Assert.Single(platform.Tokens);
    }

    /// <summary>An instance has neither its private address nor a fixed port, and a swap starts the new one on the same worker.</summary>
    [Fact]
    [Costly("Container Apps, SeedTests, OverlappedStartTests")]
    public async Task App_Service_swaps_slots()
    {
        await using var platform = await CreateAsync(2, "WEBSITE_INSTANCE_ID=1", Temporary, await TableAsync());
        foreach (var (index, machine) in platform.Machines.Index())
        {
            await Platform.AdmitAsync(machine, 20_000 + index, 20_100 + index);
            await machine.RunAsync("ip", "route", "add", $"10.9.0.{1 - index}", "via", platform.Machines[1 - index].Address);
            await machine.RunAsync("nft", "add table ip private; add chain ip private in { type nat hook prerouting priority 0; };"
                + $"add rule ip private in ip daddr 10.9.0.{index} redirect;"
                + "add chain ip private out { type nat hook output priority 0; };"
                + $"add rule ip private out ip daddr 10.9.0.{index} redirect");
        }
        Replica[] Slot(int port) => [.. Enumerable.Range(0, 2).Select(worker =>
            platform.Start(worker, $"WEBSITE_PRIVATE_IP=10.9.0.{worker}", $"WEBSITE_PRIVATE_PORTS={port + worker},{port + 50}"))];

        var production = Slot(20_000);
        await platform.ServeAsync(production);
        await platform.ServeAsync(Slot(20_100));
        await platform.StopAsync(production);

        await platform.AssertSoundAsync();
    }

    /// <summary>A task has a link-local interface before its own, and tasks are replaced one at a time.</summary>
    [Fact]
    [Costly("Container Apps, SeedTests, OverlappedStartTests")]
    public async Task ECS_replaces_its_tasks()
    {
        await using var platform = await CreateAsync(6, Container, Temporary, await TableAsync());
        foreach (var machine in platform.Machines)
        {
            await Platform.AdmitAsync(machine, GossipOptions.DefaultPort);
            await machine.RunAsync("sh", "-ec", "ip link add ecs0 type veth peer name agent; ip link set agent up; ip link set ecs0 up;"
                + "ip address add 169.254.172.2/22 dev ecs0");
        }
        Replica[] tasks = [platform.Start(0), platform.Start(1), platform.Start(2)];
        await platform.ServeAsync(tasks);

        foreach (var (index, old) in tasks.Index())
        {
            await platform.ServeAsync(platform.Start(3 + index));
            await platform.StopAsync([old]);
        }

        await platform.AssertSoundAsync();
    }

    /// <summary>Machines share only IPv6, are listed once they run, and are restarted on their volumes with SIGINT.</summary>
    [Fact]
    [Costly("Container Apps, SeedTests, OverlappedStartTests")]
    public async Task Fly_restarts_its_machines_on_their_volumes()
    {
        await using var platform = await CreateAsync(3, Container, "FLY_MACHINE_ID=1", "Gossip__Seeds=shop.internal:7373");
        foreach (var (index, machine) in platform.Machines.Index())
            await machine.RunAsync("sh", "-ec", $"ip address add fdaa::{index + 1}/64 dev eth0 nodad; nft 'add table ip private;"
                + "add chain ip private in { type filter hook input priority 0; }; add rule ip private in iifname eth0 drop'");
        Replica Start(int index) =>
            platform.Start(index, $"FLY_PRIVATE_IP=fdaa::{index + 1}", $"Gossip__DataFolder={platform.Files.FullName}/data{index}");

        Replica[] machines = [Start(0), Start(1), Start(2)];
        foreach (var machine in machines) await platform.UntilAsync(async () => (await machine.GetAsync("readyz")).StartsWith("503"));
        await File.WriteAllLinesAsync(platform.Names, Enumerable.Range(1, 3).Select(number => $"fdaa::{number} shop.internal"));
        await platform.ServeAsync(machines);
        foreach (var (index, old) in machines.Index())
        {
            await platform.StopAsync([old], "INT");
            await platform.ServeAsync(Start(index));
        }

        await platform.AssertSoundAsync();
    }

    /// <summary>The new worker process has the same directory and port, and the old one is stopped when the new one responds.</summary>
    [Theory, InlineData("Gossip__DataFolder"), InlineData("STATE_DIRECTORY")]
    [Costly("Container Apps, SeedTests, OverlappedStartTests")]
    public async Task IIS_recycles_with_overlap(string directory)
    {
        await using var platform = await CreateAsync(2, "Gossip__Seeds=192.0.2.1:7373,192.0.2.2:7373");
        foreach (var machine in platform.Machines) await Platform.AdmitAsync(machine, GossipOptions.DefaultPort);
        Replica Start(int server) => platform.Start(server, $"{directory}={platform.Files.FullName}/data{server}");
        Replica[] workers = [Start(0), Start(1)];
        await platform.ServeAsync(workers);

        foreach (var (server, old) in workers.Index())
        {
            var next = Start(server);
            await platform.UntilAsync(async () => (await next.GetAsync("readyz")).StartsWith("200"));
            await platform.StopAsync([old]);
            await platform.ServeAsync(next);
        }

        await platform.AssertSoundAsync();
    }

    static async Task<Platform> CreateAsync(int machines, params string[] variables)
    {
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        var platform = new Platform(await Link.CreateAsync(machines));
        platform.Variables.AddRange(variables);
        return platform;
    }

    async Task<string> TableAsync()
    {
        var database = await servers.NewPostgresAsync();
        await ShopDb.Open(database).DisposeAsync();
        return $"ConnectionStrings__Shop={database}";
    }
}
