namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>
/// Each fault lasts for a random time, so some end before they are noticed and some long after. Each repairs what it broke.
/// </summary>
sealed class VolumeFaults(Shop shop, Random random)
{
    /// <summary>
    /// The daemons share a small control group with a process that fills the volume's page cache, and one that takes memory.
    /// </summary>
    const string Pressure = """
        top=/sys/fs/cgroup/memory limit=memory.limit_in_bytes
        [ -d $top ] || top=/sys/fs/cgroup limit=memory.max
        group=$(mktemp -d $top/gossip-pressure-XXXXXX)
        echo 48M >$group/$limit
        for daemon in ${@:2}; do echo $daemon >$group/cgroup.procs; done
        (
          echo $BASHPID >$group/cgroup.procs
          echo 1000 >/proc/self/oom_score_adj
          timeout 6 dd if=/dev/zero of=/dev/null bs=30M &
          for to in $1/volumes/replicated/*/mount $1; do
            [ -d $to ] || continue
            timeout 20 dd if=/dev/urandom of=$to/hog bs=1M count=80 conv=fsync || true
            rm -f $to/hog
            break
          done
          wait
        ) 2>/dev/null || true
        for left in $(cat $group/cgroup.procs); do echo $left >$top/cgroup.procs; done
        rmdir $group
        """;

    public (string Name, Func<Machine, Machine, Task> Inflict)[] All =>
    [
        .. OfEither("loses power", LosePowerAsync),
        .. OfEither("is cut off", machine => ForAWhileAsync(isOn => machine.PlugAsync(!isOn))),
        .. OfEither("is paused", machine => ForAWhileAsync(machine.PauseAsync)),
        .. OfEither("has a full disk", machine => ForAWhileAsync(isOn => machine.RunAsync(isOn
            ? "fallocate -l $(($(df -B1 --output=avail $1 | tail -1) - 8000000)) $1/hog || true; cat /dev/zero >>$1/hog 2>/dev/null || true"
            : "rm $1/hog", machine.Root))),
        .. OfEither("is short of memory",
            async machine => await machine.RunAsync(Pressure, [machine.Data, .. await machine.DaemonsAsync("")])),
        .. OfEither("loses a daemon", async machine => await machine.RunAsync("kill -KILL $1", Pick(await machine.DaemonsAsync("")))),
        .. OfEither("loses power during a resync", (machine, role) => DuringResyncAsync(machine, role, LosePowerAsync)),
        .. OfEither("is cut off during a resync",
            (machine, role) => DuringResyncAsync(machine, role, one => ForAWhileAsync(isOn => one.PlugAsync(!isOn)))),
        ("the owner and the replica cannot reach each other", (owner, replica) =>
            ForAWhileAsync(isOn => owner.FilterAsync(isOn ? $"ip daddr {replica.Address} drop" : "accept"))),
        ("all machines lose power", async (_, _) =>
        {
            await Task.WhenAll(shop.Machines.Select(machine => machine.PowerOffAsync()));
            foreach (var machine in shop.Machines.OrderBy(_ => random.Next())) await machine.PowerOnAsync();
        }),
    ];

    /// <summary>Of the second faults, those that came while the record had a replica that was catching up.</summary>
    public int DuringResync { get; private set; }

    T Pick<T>(T[] items) => items[random.Next(items.Length)];

    static (string, Func<Machine, Machine, Task>)[] OfEither(string what, Func<Machine, Task> inflict) =>
        [($"the owner {what}", (owner, _) => inflict(owner)), ($"the replica {what}", (_, replica) => inflict(replica))];

    static (string, Func<Machine, Machine, Task>)[] OfEither(string what, Func<Machine, bool, Task> inflict) =>
        [($"the owner {what}", (_, replica) => inflict(replica, true)), ($"the replica {what}", (_, replica) => inflict(replica, false))];

    Task LosePowerAsync(Machine machine) => ForAWhileAsync(isOn => isOn ? machine.PowerOffAsync() : machine.PowerOnAsync());

    async Task ForAWhileAsync(Func<bool, Task> set)
    {
        await set(true);
        await Task.Delay(TimeSpan.FromSeconds(1 + (13 * random.NextDouble())));
        await set(false);
    }

    /// <summary>The owner is cut off from all replicas and writes a lot. Then it catches one up over a slow link.</summary>
    async Task DuringResyncAsync(Machine replica, bool hitsOwner, Func<Machine, Task> second)
    {
        var owner = (await shop.CopiesAsync(replica)).Owner;
        await owner.FilterAsync("tcp dport 7400-7499 reject with tcp reset");
        await replica.RunAsync("kill -KILL $1", await replica.DaemonsAsync("chardev=replica"));
        await owner.RunAsync("to=$(echo $1/volumes/replicated/*/mount)/junk; head -c 40M /dev/urandom >$to; sync $to; rm $to", owner.Data);
        await owner.FilterAsync("tcp dport 7400-7499 limit rate over 3 mbytes/second drop");
        await Shop.UntilAsync("a new session has begun", async () => (await owner.DaemonsAsync("quorum")).Length > 0);
        await Task.Delay(TimeSpan.FromSeconds(2 * random.NextDouble()));
        var now = await shop.CopiesAsync(owner);
        if (now is { Replica: not null, IsInSync: false }) DuringResync++;
        await second(hitsOwner ? owner : now.Replica ?? replica);
        await owner.FilterAsync("accept");
    }
}
