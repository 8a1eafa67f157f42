using Gossip.Matrix;
using Gossip.Node;
using Microsoft.AspNetCore.Builder;

namespace Gossip.Testing.Tests.Deploys;

/// <summary>The hosts of the matrix in a test cluster.</summary>
sealed class VirtualHosts : IMatrixHosts, IAsyncDisposable
{
    public static readonly MatrixSizes Small =
        new(Sleepers: 30, Jobs: 200, Shards: 4, ShardBytes: 10, SingletonBytes: 700_000, Interval: 2);

    readonly MatrixSizes sizes;
    readonly MatrixRow[] rows;
    TimeSpan delay;

    /// <param name="only">The names of the rows; none for all.</param>
    public VirtualHosts(MatrixSizes sizes, params string[] only)
    {
        this.sizes = sizes;
        rows = Array.FindAll(MatrixRows.Of(sizes), row => only is [] || only.Contains(row.Name));
        Run = new MatrixRun(this, rows, Ledger, sizes.Period, TimeSpan.FromMinutes(3));
    }

    public MatrixRun Run { get; }

    public MatrixLedger Ledger { get; } = new();

    public WorkLog Log { get; } = new();

    public TestCluster Cluster { get; private set; } = null!;

    public bool HaveDisks { get; init; }

    public Action<GossipOptions> Configure { get; set; } = _ => { };

    public DateTimeOffset Now => Cluster.Now;

    public async Task StartAsync(int host, TimeSpan startDelay)
    {
        delay = startDelay;
        if (Cluster is null) Cluster = await TestCluster.StartAsync(1, BuildApp, Log.Options);
        else if (host == Cluster.Hosts.Count) await Cluster.AddHostAsync();
        else await Cluster.Hosts[host].RestartAsync();
    }

    public async Task<bool> StopAsync(params int[] hosts)
    {
        Log.Lines.Clear();
        await Cluster.StopTogetherAsync([.. hosts.Select(host => Cluster.Hosts[host])]);
        return Log.Has("Error", " is lost") || Log.Has("Error", " are lost");
    }

    public Task KillAsync(int host) => Cluster.Hosts[host].KillAsync();

    public Task SetPausedAsync(int host, bool isPaused) => isPaused ? Cluster.Hosts[host].PauseAsync() : Cluster.Hosts[host].ResumeAsync();

    public async Task SetLinkAsync(int host, bool canSend, bool canReceive)
    {
        await Cluster.HealAsync();
        var address = Cluster.Hosts[host].NodeAddress;
        foreach (var other in Cluster.Hosts.Where(other => other.Index != host))
        {
            if (!canSend) Cluster.Driver.Network.Block(address, other.NodeAddress);
            if (!canReceive) Cluster.Driver.Network.Block(other.NodeAddress, address);
        }
    }

    public Task<string> CallAsync(int host, string command) => Cluster.RunAsync(Cluster.Hosts[host].Get<MatrixApp>().RunAsync(command));

    public Task WaitAsync(TimeSpan time) => Cluster.AdvanceAsync(time);

    public ValueTask DisposeAsync()
    {
        foreach (var line in Log.Lines.Where(line => !line.StartsWith("Information")).Distinct().TakeLast(8))
            TestContext.Current.TestOutputHelper?.WriteLine(line);
        return Cluster.DisposeAsync();
    }

    WebApplication BuildApp(TestHost host)
    {
        var app = new MatrixApp(host.Name, sizes, rows, line => Ledger.Add(host.Name, line)) { StartDelay = delay };
        return app.Build(WebApplication.CreateEmptyBuilder(new()), gossip =>
        {
            gossip.DataFolder = HaveDisks ? "data" : null;
            gossip.TemporaryData = !HaveDisks;
            Configure(gossip);
        });
    }
}
