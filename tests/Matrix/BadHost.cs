namespace Gossip.Matrix;

/// <summary>Keeps up one of the faults that leave a host in the cluster, but unable to work.</summary>
sealed class BadHost(IMatrixHosts hosts, int index, RoutineEvent fault)
{
    /// <summary>A very slow host gets a twentieth of the time, as when it swaps.</summary>
    static readonly TimeSpan Stall = TimeSpan.FromSeconds(1.9), Breath = TimeSpan.FromSeconds(0.1);

    static readonly TimeSpan Life = TimeSpan.FromSeconds(4);

    public int Index => index;

    public string Name => $"host-{index}";

    public RoutineEvent Fault => fault;

    /// <summary>A slow host renews its leases and takes each step, so its work may stay.</summary>
    public bool CanWork => fault == RoutineEvent.OneIsVerySlow;

    /// <summary>Replicas wait for a host that restarts, as pods do. They and instances stay once they have failed on all.</summary>
    public bool Keeps(MatrixRow row) => fault switch
    {
        RoutineEvent.OneKeepsRestarting => row.Name is "workload",
        RoutineEvent.OneFailsFast => row.Name is "workload" or "instances" or "exclusive-instances" or "calls-by-key",
        _ => false,
    };

    public Task BeginAsync() => SetAsync(isBad: true);

    public Task EndAsync() => SetAsync(isBad: false);

    public async Task ContinueAsync(TimeSpan time)
    {
        for (var end = hosts.Now + time; hosts.Now < end;)
            await (fault switch
            {
                RoutineEvent.OneIsVerySlow => StallAsync(),
                RoutineEvent.OneKeepsRestarting => RestartAsync(),
                _ => hosts.WaitAsync(time),
            });
    }

    Task SetAsync(bool isBad) => fault switch
    {
        RoutineEvent.OneFailsFast => hosts.CallAsync(index, isBad ? "throw" : "recover"),
        RoutineEvent.OneCanOnlySend => hosts.SetLinkAsync(index, canSend: true, canReceive: !isBad),
        RoutineEvent.OneCanOnlyReceive => hosts.SetLinkAsync(index, canSend: !isBad, canReceive: true),
        RoutineEvent.OneWasSuspended => hosts.SetPausedAsync(index, isBad),

        // The replicas that stayed on it were there at each crash, so they are set aside until a user releases them.
        RoutineEvent.OneKeepsRestarting when !isBad => hosts.CallAsync(index, "release"),
        _ => Task.CompletedTask,
    };

    async Task StallAsync()
    {
        await hosts.SetPausedAsync(index, true);
        await hosts.WaitAsync(Stall);
        await hosts.SetPausedAsync(index, false);
        await hosts.WaitAsync(Breath);
    }

    async Task RestartAsync()
    {
        await hosts.KillAsync(index);
        await hosts.StartAsync(index, TimeSpan.Zero);
        await hosts.WaitAsync(Life);
    }
}
