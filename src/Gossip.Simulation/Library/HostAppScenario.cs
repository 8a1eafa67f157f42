using Gossip.Core.Ports;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Registers;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Library;

/// <summary>The code of a host app on every node, with the invariants that it expects.</summary>
internal interface IHostApp
{
    /// <summary>What a health check must report when it is not kept, besides what every cluster promises.</summary>
    Promise[] Promises => [];

    void OnStarted(SimNode node);

    void OnEvent(SimNode node, HostEvent hostEvent);

    /// <summary>The faults are over, and a majority of the voters is alive.</summary>
    void CheckAtRest();
}

/// <summary>
/// Runs a host app under the faults of <see cref="RegisterScenario"/> for even seeds, and through the deployments of
/// <see cref="DeploymentScenario"/> for odd ones.
/// </summary>
internal sealed class HostAppScenario : IScenario
{
    readonly IScenario faults;
    readonly IHostApp app;
    readonly int[] lives;

    public HostAppScenario(ulong seed, string replay, Func<World, IHostApp> create)
    {
        faults = seed % 2 == 0 ? new RegisterScenario(seed / 2, replay) : new DeploymentScenario(seed / 2, replay: replay);
        app = create(World);
        (app as StateUsers)?.MayLoseAll = faults is DeploymentScenario { HasFaults: true };
        (app as InstanceUsers)?.IsCalm = faults is DeploymentScenario { HasFaults: false };
        foreach (var promise in app.Promises) World.Health.Add(promise);
        lives = new int[World.Nodes.Length];
        foreach (var node in World.Nodes) node.Signalled = app.OnEvent;
    }

    public World World => faults.World;

    public TimeSpan? ConvergedAfter => faults.ConvergedAfter;

    /// <summary>Runs code of the app after a delay, unless its process has ended. A paused process runs it later.</summary>
    public static void After(SimNode node, TimeSpan delay, Action code)
    {
        var life = node.Life;
        node.World.After(delay, () =>
        {
            if (!node.IsUp || node.Life != life) return;
            if (node.IsPaused) After(node, TimeSpan.FromMilliseconds(100), code);
            else code();
        });
    }

    public void Run()
    {
        StartApps();
        faults.Run();
        if (World.Violations.Count > 0 || ConvergedAfter is null) return;
        app.CheckAtRest();
        World.Health.ExpectNoFalseReport();
    }

    void StartApps()
    {
        foreach (var node in World.Nodes)
        {
            if (!node.IsUp || node.IsPaused || lives[node.Index] == node.Life) continue;
            lives[node.Index] = node.Life;
            app.OnStarted(node);
        }
        World.After(TimeSpan.FromMilliseconds(100), StartApps);
    }
}
