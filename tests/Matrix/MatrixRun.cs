namespace Gossip.Matrix;

/// <summary>The columns of the matrix.</summary>
public enum RoutineEvent
{
    RollingDeploy, OneKilled, OneStartsSlowly, OneThrows, AllReplacedTogether, ThreeToSixToTwo, AllRestarted,

    // See BadHost.
    OneFailsFast, OneIsVerySlow, OneCanOnlySend, OneCanOnlyReceive, OneKeepsRestarting, OneWasSuspended,
}

/// <summary>Takes three hosts through routine events. Each row must then have lost nothing and go on, and health must be true.</summary>
/// <param name="period">In which each part of each row runs at least once.</param>
/// <param name="timeout">For each thing that must come true. It then throws <see cref="TimeoutException"/>.</param>
sealed class MatrixRun(IMatrixHosts hosts, MatrixRow[] rows, MatrixLedger ledger, TimeSpan period, TimeSpan timeout)
{
    const int SteadyPeriods = 3;

    /// <summary>One belongs to the host where it throws, and the other is asleep.</summary>
    static readonly string[] StandStillWhileOneThrows = ["on-every-host", "sleepers"];

    readonly List<int> live = [];
    int next;

    public async Task FillAsync()
    {
        await AddAsync(3 - live.Count);
        Require(await hosts.CallAsync(live[0], "fill"));
        await UntilAsync(() => WhatStandsStill(rows));

        // For the sleepers to fall asleep.
        await hosts.WaitAsync(TimeSpan.FromSeconds(3));
    }

    public async Task RunAsync(RoutineEvent column)
    {
        await AddAsync(3 - live.Count);
        int[] old = [.. live];
        ledger.Forget("failed");
        switch (column)
        {
            case RoutineEvent.RollingDeploy:
                foreach (var host in old) await ReplaceAsync(host, TimeSpan.Zero);
                break;
            case RoutineEvent.AllReplacedTogether:
                await AddAsync(3);
                await StopAsync(old);
                break;
            case RoutineEvent.ThreeToSixToTwo:
                await AddAsync(3);
                await StopAsync([.. old, live[^1]]);
                break;
            case RoutineEvent.OneKilled:
                // Readiness promises that the next host may go, so it goes at that very moment.
                await ReplaceAsync(old[2], TimeSpan.Zero, stopsFirst: true);
                await hosts.KillAsync(old[0]);
                live.Remove(old[0]);
                await AddAsync(1);
                break;
            case RoutineEvent.OneStartsSlowly:
                await ReplaceAsync(old[0], TimeSpan.FromSeconds(20));
                break;
            case RoutineEvent.OneThrows:
                await ThrowOnAsync(old[0]);
                break;
            case RoutineEvent.AllRestarted:
                await RestartAllAsync();
                break;
            default:
                // Each host in turn, so that whatever a host holds is hit.
                foreach (var host in old) await SurviveAsync(new BadHost(hosts, host, column));
                break;
        }
        await VerifyAsync();

        // A killed or bad host takes its requests with it, and without any host none can be served.
        if (column is not (RoutineEvent.OneKilled or RoutineEvent.AllRestarted or >= RoutineEvent.OneFailsFast)) RequireNone("failed");
    }

    public async Task AddAsync(int count, TimeSpan startDelay = default)
    {
        int[] added = [.. Enumerable.Range(next, count)];
        next += count;
        await StartAsync(added, startDelay);
    }

    public async Task StopAsync(params int[] stopping)
    {
        live.RemoveAll(stopping.Contains);
        if (await hosts.StopAsync(stopping)) throw new IOException("a stopping host has reported a loss");
        await RequireServingAsync();
    }

    public async Task UntilHealthyAsync()
    {
        foreach (var host in live) await UntilAsync(() => hosts.CallAsync(host, "gossip"));
    }

    public async Task VerifyAsync()
    {
        await UntilHealthyAsync();
        ledger.Forget("ran");
        var accepted = ledger.All("accepted", "jobs");
        RequireNone("lost");
        Require(await hosts.CallAsync(live[^1], "verify"));
        await UntilAsync(() => WhatStandsStill(rows));
        await UntilAsync(() => Task.FromResult(string.Join(", ", accepted.Except(ledger.All("finished", "jobs")))));
        RequireNone("lost");
    }

    public async Task BackUpAsync() => Require(await hosts.CallAsync(live[0], "backup"));

    async Task StartAsync(int[] starting, TimeSpan startDelay)
    {
        foreach (var host in starting) await hosts.StartAsync(host, startDelay);
        await RequireServingAsync();
        foreach (var host in starting) await UntilAsync(() => hosts.CallAsync(host, "gossip-ready"));
        live.AddRange(starting);
    }

    /// <summary>A host with a disk is restarted on it. One without gets a successor.</summary>
    async Task ReplaceAsync(int host, TimeSpan startDelay, bool stopsFirst = false)
    {
        if (hosts.HaveDisks || stopsFirst) await StopAsync(host);
        await (hosts.HaveDisks ? StartAsync([host], startDelay) : AddAsync(1, startDelay));
        if (!hosts.HaveDisks && !stopsFirst) await StopAsync(host);
    }

    async Task ThrowOnAsync(int host)
    {
        await hosts.CallAsync(host, "throw");
        await UntilAsync(async () => (await hosts.CallAsync(host, "gossip")).Contains("WorkFailing") ? "" : "health hides the failures");
        ledger.Forget("ran");
        await UntilAsync(() => WhatStandsStill(rows.ExceptBy(StandStillWhileOneThrows, row => row.Name)));
        await hosts.CallAsync(host, "recover");
    }

    /// <summary>All work must run on the other hosts, and stay there, while the fault lasts.</summary>
    async Task SurviveAsync(BadHost bad)
    {
        await UntilHealthyAsync();
        live.Remove(bad.Index);
        ledger.BadHost = bad.CanWork ? null : bad.Name;
        Require(await hosts.CallAsync(live[0], "burst"));
        await bad.BeginAsync();

        var moving = rows.Where(row => row.Name != "sleepers" && !bad.Keeps(row)).ToArray();
        var deadline = hosts.Now + timeout;
        for (var steadyPeriods = 0; steadyPeriods < SteadyPeriods;)
        {
            ledger.Forget("ran");
            await bad.ContinueAsync(period);
            var unfinished = ledger.All("accepted", "backlog").Except(ledger.All("finished", "backlog")).Count();
            var problem = unfinished > 0 ? $"{unfinished} jobs of the backlog are not done" : await WhatStandsStill(moving);
            steadyPeriods = problem == "" ? steadyPeriods + 1 : 0;
            if (problem != "" && hosts.Now >= deadline) throw new TimeoutException($"while {bad.Name} is bad, {problem}");
        }
        if (bad.Fault == RoutineEvent.OneFailsFast && !(await hosts.CallAsync(live[0], "gossip")).Contains($"host {bad.Name} fails"))
            throw new IOException($"health does not name {bad.Name}");

        await bad.EndAsync();
        ledger.BadHost = null;
        live.Add(bad.Index);
        if (bad.Fault != RoutineEvent.OneFailsFast) return;

        // It is trusted again only when a job has succeeded there, and gets one every 30 s.
        await hosts.WaitAsync(TimeSpan.FromSeconds(30));
        Require(await hosts.CallAsync(live[0], "burst"));
    }

    /// <summary>Without disks this loses everything, as the manual says. The hosts must say so too.</summary>
    async Task RestartAllAsync()
    {
        int[] all = [.. live];
        live.Clear();
        var isLossReported = await hosts.StopAsync(all);
        if (isLossReported == hosts.HaveDisks) throw new IOException(isLossReported ? "a loss was reported" : "no loss was reported");
        if (!hosts.HaveDisks) ledger.Forget("once", "accepted", "ran");
        await StartAsync(all, TimeSpan.Zero);
        if (!hosts.HaveDisks) await FillAsync();
    }

    async Task RequireServingAsync()
    {
        foreach (var host in live)
            if (await hosts.CallAsync(host, "gossip-ready") is var why && why.Contains("no host may stop"))
                throw new IOException($"a serving host was taken out of service: {why}");
    }

    Task<string> WhatStandsStill(IEnumerable<MatrixRow> some) => Task.FromResult(string.Join("; ",
        from row in some
        let count = ledger.All("ran", row.Name).Count
        where count < row.Parts(live.Count)
        select $"{count} of {row.Parts(live.Count)} parts of {row.Name} run"));

    async Task UntilAsync(Func<Task<string>> findProblem)
    {
        var deadline = hosts.Now + timeout;
        while (await findProblem() is { Length: > 0 } problem)
        {
            if (hosts.Now >= deadline) throw new TimeoutException(problem);
            await hosts.WaitAsync(TimeSpan.FromMilliseconds(250));
        }
    }

    void RequireNone(string kind) =>
        Require(string.Join("; ", rows.SelectMany(row => ledger.All(kind, row.Name).Take(5), (row, what) => $"{row.Name} {kind} {what}")));

    static void Require(string problem)
    {
        if (problem.Length > 0) throw new IOException(problem);
    }
}
