using Gossip.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.Matrix;

/// <summary>One host of the matrix: a web app that runs the rows, and takes commands.</summary>
sealed class MatrixApp(string name, MatrixSizes sizes, MatrixRow[] rows, Action<string> report) : BackgroundService
{
    public string Name => name;

    public MatrixSizes Sizes => sizes;

    public IServiceProvider Services { get; private set; } = null!;

    public TimeProvider Time { get; private set; } = null!;

    public bool IsFaulty { get; private set; }

    /// <summary>For a service that starts after the node, such as a migration.</summary>
    public TimeSpan StartDelay { get; init; }

    public void Report(string line) => report(line);

    public WebApplication Build(WebApplicationBuilder builder, Action<GossipOptions> configure)
    {
        builder.WebHost.UseKestrelCore();
        var services = builder.Services.AddRouting();
        services.AddHttpClient(HttpRows.Client).AddGossipDiscovery();
        services.AddSingleton(TimeProvider.System).AddSingleton(this);
        services.AddHealthChecks().AddGossip().AddGossipReadiness();
        services.AddGossip(gossip =>
        {
            configure(gossip);
            foreach (var row in rows) row.Declare?.Invoke(gossip, new RowContext(row.Name, this));
        });
        services.AddHostedService(provider =>
        {
            Services = provider;
            Time = provider.GetRequiredService<TimeProvider>();
            return this;
        });
        var web = builder.Build();
        foreach (var row in rows) row.Map?.Invoke(web, new RowContext(row.Name, this));
        return web;
    }

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(StartDelay, Time, cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    /// <param name="command">fill, burst, verify, backup, throw, recover, release, or a health check.</param>
    /// <returns>What is wrong; empty if nothing is.</returns>
    public async Task<string> RunAsync(string command)
    {
        if (command is "fill") return await ForEachAsync(rows, row => row.Fill);
        if (command is "burst") return await ForEachAsync(rows, row => row.Burst);
        if (command is "verify") return await ForEachAsync(rows, row => row.Verify);
        if (command is "backup") return await ForEachAsync(MatrixRows.Of(sizes).Where(row => row.Name == command), row => row.Verify);
        if (command is "release") return await ForEachAsync(rows, _ => row => row.Get<IGossip>().ReleaseWorkAsync(row.Name));
        if (command is "throw" or "recover")
        {
            IsFaulty = command is "throw";
            return "";
        }
        var health = await Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Name == command);
        return health.Status == HealthStatus.Healthy ? "" : health.Entries[command].Description!;
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(rows.Where(row => row.Repeat is not null).Select(async row =>
        {
            var context = new RowContext(row.Name, this);

            // A call may fail during an event. It was not acknowledged then.
            for (; ; await context.PauseAsync(stoppingToken))
                await row.Repeat!(context, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }));

    async Task<string> ForEachAsync(IEnumerable<MatrixRow> some, Func<MatrixRow, Func<RowContext, Task>?> step)
    {
        List<string> errors = [];
        foreach (var row in some)
            try
            {
                if (step(row) is { } run) await run(new RowContext(row.Name, this));
            }
            catch (Exception error)
            {
                errors.Add($"{row.Name}: {error.Message}");
            }
        return string.Join("; ", errors);
    }
}
