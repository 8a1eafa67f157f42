using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using System.Threading.Channels;
using Gossip.Cli.Demo;
using Gossip.Matrix;
using Gossip.Node.Sealing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Bench.Peers.Deploys;

/// <summary>The hosts of the matrix as processes on loopback, with default timings.</summary>
sealed class ProcessHosts(BenchRun run, MatrixSizes sizes, string[] rows, MatrixLedger ledger) : IMatrixHosts
{
    public const string Kind = "matrix";

    sealed record Settings(string Name, int Port, int[] Seeds, string Key, string? Data, TimeSpan Delay, MatrixSizes Sizes, string[] Rows);

    sealed record Running(Settings Settings, Process Process, Channel<string> Responses);

    readonly string key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    readonly Dictionary<int, Running> all = [];

    public bool HaveDisks { get; init; }

    /// <summary>After this, a stopping host is killed, as by a supervisor.</summary>
    public TimeSpan Grace { get; set; } = Timeout.InfiniteTimeSpan;

    public DateTimeOffset Now => DateTimeOffset.UtcNow;

    public static async Task RunHostAsync(string[] args)
    {
        var settings = JsonSerializer.Deserialize<Settings>(args[0])!;
        var chosen = MatrixRows.Of(settings.Sizes).Concat(StallProbes.Rows).Where(row => settings.Rows.Contains(row.Name))
            .Select(row => row.Name == "sleepers" ? row with { Fill = its => SleeperRestore.FillAsync(its, settings.Sizes.Sleepers) } : row)
            .ToArray();
        var app = new MatrixApp(settings.Name, settings.Sizes, chosen, Console.WriteLine) { StartDelay = settings.Delay };
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Configuration.AddEnvironmentVariables("DOTNET_"); // for shutdownTimeoutSeconds
        var httpPort = FreePorts.Take();
        builder.Logging.AddConsole(log => log.LogToStandardErrorThreshold = LogLevel.Trace)
            .AddSimpleConsole(format =>
            {
                format.SingleLine = true;
                format.TimestampFormat = $"HH:mm:ss '{settings.Name}' ";
            })
            .AddFilter((category, level) => category == "Gossip.Node" && level >= LogLevel.Warning);
        await using var host = app.Build(builder, gossip =>
        {
            gossip.Name = settings.Name;
            gossip.BindAddress = "127.0.0.1";
            gossip.Port = settings.Port;
            gossip.HttpPort = httpPort;
            gossip.Keyring = Keyring.Parse(settings.Key);
            gossip.DataFolder = settings.Data;
            gossip.TemporaryData = settings.Data is null;
            gossip.ExpectedHosts = 2;
            foreach (var seed in settings.Seeds) gossip.Seeds.Add($"127.0.0.1:{seed}");
        });
        host.Urls.Add($"http://127.0.0.1:{httpPort}");
        await host.StartAsync();
        await await Task.WhenAny(host.WaitForShutdownAsync(), HostProcess.ServeAsync(command => app.RunAsync(command[0])));
    }

    public async Task StartAsync(int host, TimeSpan startDelay)
    {
        var settings = all.GetValueOrDefault(host)?.Settings
            ?? new($"host-{host}", FreePorts.Take(), [], key, HaveDisks ? run.NewDirectory() : null, default, sizes, rows);
        Console.Error.WriteLine($"{DateTime.Now:HH:mm:ss} starting host {host}; {TakeWaits()}");
        var seeds = all.Values.Where(one => !one.Process.HasExited).Select(one => one.Settings.Port);
        var process = run.Start(Kind, JsonSerializer.Serialize(settings with { Seeds = [.. seeds], Delay = startDelay })).Process;
        var responses = Channel.CreateUnbounded<string>();
        process.OutputDataReceived += (_, output) =>
        {
            if (output.Data is not { } line) responses.Writer.Complete(new IOException($"{settings.Name} has exited"));
            else if (line == "ready" || line.StartsWith("done ", StringComparison.Ordinal)) responses.Writer.TryWrite(line);
            else ledger.Add(settings.Name, line);
        };
        process.BeginOutputReadLine();
        all[host] = new Running(settings, process, responses);
        await responses.Reader.ReadAsync();
    }

    public async Task<bool> StopAsync(params int[] hosts)
    {
        var processes = Array.ConvertAll(hosts, host => all[host].Process);
        Console.Error.WriteLine($"{DateTime.Now:HH:mm:ss} stopping hosts {string.Join(", ", hosts)}; {TakeWaits()}");
        var clock = Stopwatch.StartNew();
        using var kill = Process.Start("kill", ["-TERM", .. processes.Select(process => $"{process.Id}")]);
        var exits = Task.WhenAll(processes.Select(process => process.WaitForExitAsync()));
        await exits.WaitAsync(Grace).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var killed = Array.FindAll(processes, process => !process.HasExited);
        foreach (var process in killed) process.Kill();
        await exits;
        Console.Error.WriteLine($"{DateTime.Now:HH:mm:ss} they have exited after {clock.Elapsed.TotalSeconds:F1} s; {TakeWaits()}");
        return processes.Except(killed).Any(process => process.ExitCode != 0);
    }

    /// <inheritdoc cref="StallProbes.TakeWaits"/>
    public string TakeWaits() => StallProbes.TakeWaits(ledger);

    public Task KillAsync(int host)
    {
        all[host].Process.Kill();
        return all[host].Process.WaitForExitAsync();
    }

    public async Task SetPausedAsync(int host, bool isPaused)
    {
        using var kill = Process.Start("kill", [isPaused ? "-STOP" : "-CONT", $"{all[host].Process.Id}"]);
        await kill.WaitForExitAsync();
    }

    public Task SetLinkAsync(int host, bool canSend, bool canReceive) =>
        throw new NotSupportedException("hosts on loopback have no links of their own");

    public async Task<string> CallAsync(int host, string command)
    {
        await all[host].Process.StandardInput.WriteLineAsync(command);
        await all[host].Responses.Reader.WaitToReadAsync();
        return (await all[host].Responses.Reader.ReadAsync())["done ".Length..];
    }

    public Task WaitAsync(TimeSpan time) => Task.Delay(time);
}
