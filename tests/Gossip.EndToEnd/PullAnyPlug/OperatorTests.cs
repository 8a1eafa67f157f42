using System.Diagnostics;
using System.Globalization;
using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>
/// PostgreSQL with a writing client, through what operators do. Every other action meets a fault. GOSSIP_OPERATOR_STEPS and
/// GOSSIP_VOLUME_SEED give a longer run.
/// </summary>
[SystemTest]
[Costly("ReplicatedVolumeTests, RandomOperationTests")]
public sealed class OperatorTests(ITestOutputHelper output)
{
    static readonly string[] Few = ["back up", "drain", "restore", "replace a machine"];

    [Fact]
    public async Task No_acknowledged_row_is_lost_and_the_status_tells_of_every_danger()
    {
        Assert.SkipWhen((Shop.Obstacle ?? BackupTools.Obstacle) is not null, Shop.Obstacle ?? BackupTools.Obstacle ?? "");
        var random = new Random(Setting("GOSSIP_VOLUME_SEED") ?? 1);
        await using var shop = await Shop.StartAsync();
        await shop.DeployAsync();
        await using var client = await OrderClient.StartAsync(shop, [.. shop.Machines.Select(machine => machine.Address)]);
        var actions = await OperatorActions.StartAsync(shop, client);
        var faults = FaultsOf(shop);
        await using var watch = new StatusWatch(shop, client);

        // In random order, and each kind once before any comes again.
        var plan = Setting("GOSSIP_OPERATOR_STEPS") is { } count
            ? Enumerable.Range(0, count).SelectMany(_ => actions.All.OrderBy(_ => random.Next())).Take(count)
            : Few.Select(name => actions.All.Single(action => action.Name == name));
        foreach (var (number, (name, act)) in plan.Index())
        {
            var (owner, replica) = await shop.UntilInSyncAsync();
            Machine[] order = [.. shop.Machines.OrderBy(_ => random.Next())];
            var (subject, victim, spared) = (order[0], order[1], order[2]);
            var (fault, inflict) = number % 2 == 1 ? faults[random.Next(faults.Length)] : ("is well", (_, _) => Task.CompletedTask);
            output.WriteLine($"{DateTime.UtcNow:T} {number + 1}. {name} ({subject.Name}), and {victim.Name} {fault}; "
                + $"owner {owner.Name}, replica {replica.Name}");
            var clock = Stopwatch.StartNew();
            var repeats = actions.Repeats;

            var (delay, length) = (TimeSpan.FromSeconds(3 * random.NextDouble()), TimeSpan.FromSeconds(1 + (24 * random.NextDouble())));
            var faulting = Task.Run(async () =>
            {
                await Task.Delay(delay);
                await inflict(victim, length);
            });
            await Task.WhenAll(act(subject, spared), faulting);

            await shop.UntilAllAreReadyAsync();
            await client.UntilCommittingAsync();
            await client.CheckRowsAsync();
            await shop.UntilInSyncAsync();
            Assert.True(watch.Lies.IsEmpty, string.Join('\n', watch.Lies));
            Assert.True(number % 2 == 1 || actions.Repeats == repeats, "a command failed without a fault");
            output.WriteLine(
                $"  whole after {clock.Elapsed.TotalSeconds:0} s: {client.Commits} rows, {actions.Repeats} commands repeated, {watch}");
        }
    }

    static (string Name, Func<Machine, TimeSpan, Task> Inflict)[] FaultsOf(Shop shop) =>
    [
        ("loses power", async (machine, length) =>
        {
            await machine.PowerOffAsync();
            await Task.Delay(length);
            await machine.PowerOnAsync();
        }),
        ("is cut off", async (machine, length) =>
        {
            await machine.PlugAsync(false);
            await Task.Delay(length);
            await machine.PlugAsync(true);
        }),
        ("has its node killed", async (machine, length) =>
        {
            await machine.StopNodeAsync("KILL");
            await Task.Delay(length / 4);
            await machine.StartNodeAsync();
        }),
        ("loses a daemon", async (machine, _) =>
            await machine.RunAsync("kill -KILL $1 || true", [.. (await machine.DaemonsAsync("")).TakeLast(1)])),
        ("blocks the replicas' ports, like the others", async (_, length) =>
        {
            // No new copy can be made, so there is only one for longer than the status may take to say so.
            await OnAllAsync(shop, async machine =>
            {
                await machine.FilterAsync("tcp dport 7400-7499 reject with tcp reset");
                await machine.RunAsync("kill -KILL $1", await machine.DaemonsAsync("chardev=replica"));
            });
            await Task.Delay(length + TimeSpan.FromSeconds(20));
            await OnAllAsync(shop, machine => machine.FilterAsync("accept"));
        }),
    ];

    static async Task OnAllAsync(Shop shop, Func<Machine, Task> what)
    {
        foreach (var machine in shop.Machines.Where(machine => machine.IsOn))
            try
            {
                await what(machine);
            }
            catch (Exception failed) when (failed is CommandFailed or IOException)
            {
                // It has no such daemon, or the operator has just switched it off.
            }
    }

    static int? Setting(string name) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
