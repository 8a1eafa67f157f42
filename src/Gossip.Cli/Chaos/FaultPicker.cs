namespace Gossip.Cli.Chaos;

/// <param name="IsTolerated">Every feature must make progress while it lasts.</param>
sealed record Injection(string What, Func<Task> Begin, Func<Task> End, bool IsTolerated = false);

/// <summary>Picks the faults of a run in a random order, each kind once before any comes again.</summary>
/// <param name="untilHealed">Waits until the cluster works again.</param>
sealed class FaultPicker(ChaosMachine[] machines, ChaosSwitch network, Random random, Func<Task> untilHealed)
{
    readonly List<int> kindsLeft = [];

    public Injection Next()
    {
        var one = random.Next(machines.Length);
        Injection[] all = [.. OfMachine(one), .. OfNetwork(one)];
        if (kindsLeft.Count == 0) kindsLeft.AddRange(Enumerable.Range(0, all.Length));
        var kind = kindsLeft[random.Next(kindsLeft.Count)];
        kindsLeft.Remove(kind);
        return all[kind];
    }

    /// <summary>One fault in five outlasts a lease.</summary>
    public TimeSpan NextDuration() => TimeSpan.FromSeconds((random.Next(5) == 0 ? 16 : 1) + (4 * random.NextDouble()));

    IEnumerable<Injection> OfMachine(int one)
    {
        var machine = machines[one];
        var grace = TimeSpan.FromMilliseconds(Math.Pow(500, random.NextDouble()));
        var step = TimeSpan.FromHours(random.Next(2) == 0 ? 2 : -2);
        yield return new($"the process of {machine.Name} is killed", machine.KillNodeAsync, Now(machine.StartNode));
        yield return new($"{machine.Name} loses power", machine.PowerOffAsync, machine.PowerOnAsync);
        yield return new($"the process of {machine.Name} is paused", Now(machine.Pause), Now(machine.Resume));
        yield return new($"the shutdown of {machine.Name} is cut short", () => machine.StopNodeAsync(grace), Now(machine.StartNode));
        yield return new($"{machine.Name} boots before its network", BootCutOffAsync, Heal);

        // Of two nodes, neither can outvote the other's clock or restore the only voter's disk.
        if (machines.Length < 3) yield break;
        yield return new($"the disk of {machine.Name} is rolled back", SnapshotAsync, machine.RollBackDiskAsync);
        yield return new($"the clock of {machine.Name} is 2 h {(step > TimeSpan.Zero ? "ahead" : "behind")}",
            Now(() => machine.SetClock(step)), Now(() => machine.SetClock(TimeSpan.Zero)), IsTolerated: true);

        async Task BootCutOffAsync()
        {
            await machine.PowerOffAsync();
            network.Set((from, to) => from == one || to == one ? Link.Cut : Link.Good);
            await machine.PowerOnAsync();
        }

        async Task SnapshotAsync()
        {
            await machine.SnapshotDiskAsync();
            await untilHealed();
        }
    }

    IEnumerable<Injection> OfNetwork(int one)
    {
        var nodes = machines.Length;
        var name = machines[one].Name;
        var other = (one + 1 + random.Next(nodes - 1)) % nodes;
        var part = Array.ConvertAll(machines, _ => random.Next(3));
        yield return new("the network splits", Cut((from, to) => from < nodes / 2 != to < nodes / 2), Heal);
        yield return new("two sides reach only a third side", Cut((from, to) => Math.Abs(part[from] - part[to]) == 2), Heal);
        yield return new($"{name} receives no packets", Cut((_, to) => to == one), Heal);
        yield return new("packets are lost and delayed", Links((_, _) => new Link(0.2, TimeSpan.FromMilliseconds(random.Next(100)))), Heal);
        yield return new($"{name} has no streams", Links((from, to) => Link.Good with { DropsTcp = from == one || to == one }), Heal);
        yield return new($"the link of {name} and {machines[other].Name} is down",
            Cut((from, to) => (from == one && to == other) || (from == other && to == one)), Heal, IsTolerated: nodes > 2);
        yield return new("all links are slow",
            Links((_, _) => new Link(0, TimeSpan.FromMilliseconds(random.Next(40, 80)))), Heal, IsTolerated: true);
    }

    Func<Task> Heal => Links((_, _) => Link.Good);

    Func<Task> Cut(Func<int, int, bool> isCut) => Links((from, to) => isCut(from, to) ? Link.Cut : Link.Good);

    Func<Task> Links(Func<int, int, Link> link) => Now(() => network.Set(link));

    static Func<Task> Now(Action what) => () =>
    {
        what();
        return Task.CompletedTask;
    };
}
