using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Gossip.Runtimes.Processes;

namespace Gossip.EndToEnd;

/// <summary>What a node is started with; the same again after a kill makes it the same member.</summary>
/// <param name="Data">Its data folder; of a node with a default one, a folder that this is below.</param>
/// <param name="Join">A gossip port on loopback; its own is fine.</param>
public sealed record NodeSetup(string Name, string Data, string KeyFile, int Port, int Join, IReadOnlyList<string> More)
{
    /// <summary>Started without <c>--data</c>, and with <see cref="Data"/> as the parent of the default directories.</summary>
    public bool HasDefaultData { get; init; }

    /// <summary>Its API has TLS and users, as a node's has unless it is told otherwise.</summary>
    public bool HasUsers { get; init; }

    /// <summary>The file of the authorities that it trusts; null for the system's.</summary>
    public string? Trusts { get; init; }

    /// <summary>Its timings, unless <see cref="More"/> names others.</summary>
    public string Profile { get; init; } = "local";

    /// <summary>All that it is started with, where the usual words do not fit; else null.</summary>
    public IReadOnlyList<string>? Words { get; init; }

    /// <summary>The directory of an earlier release to run; null for this build.</summary>
    public string? Release { get; init; }

    public IEnumerable<string> Arguments => Words ??
    [
        "run", "--name", Name, .. HasDefaultData ? [] : (string[])["--data", Data],
        "--key-file", KeyFile, "--cluster", "end-to-end", .. More.Contains("--profile") ? [] : (string[])["--profile", Profile],
        "--port", Port.ToString(CultureInfo.InvariantCulture), "--api", "127.0.0.1:0", .. HasUsers ? [] : (string[])["--insecure-api"],
        "--join", string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{Join}"),
        "--cpu", "4", .. More.Contains("--memory") ? [] : (string[])["--memory", "8Gi"],
        .. More.Contains("--docker") ? [] : (string[])["--docker", "none"],
        .. More.Contains("--oci") || Release is not null ? [] : (string[])["--oci", "off"], // or a public image would be pulled
        .. More.Contains("--network") ? [] : (string[])["--network", "none"], .. More,
    ];
}

/// <summary>A real node: <c>gossip run</c> in a process of its own, on loopback, with what it said kept for a failing test.</summary>
public sealed class NodeProcess : IAsyncDisposable
{
    const int KeptLines = 400;
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(1); // a bound for what hangs, not a measure

    readonly Process process;
    readonly Queue<string> said = new();
    readonly TaskCompletionSource<Uri> ready = new(TaskCreationOptions.RunContinuationsAsynchronously);

    NodeProcess(NodeSetup setup, ProcessStartInfo start)
    {
        Setup = setup;
        process = new Process { StartInfo = start, EnableRaisingEvents = true };
        process.OutputDataReceived += (_, line) => Take(line.Data);
        process.ErrorDataReceived += (_, line) => Take(line.Data);
        process.Exited += (_, _) => ready.TrySetException(new InvalidOperationException($"{setup.Name} ended before it was ready"));
    }

    public NodeSetup Setup { get; }
    public string Name => Setup.Name;
    public int ProcessId => process.Id;

    /// <summary>Its API; of no use once it was killed.</summary>
    public HttpClient Api { get; } = new() { Timeout = TimeSpan.FromSeconds(10) };

    /// <summary>Starts the process without waiting for it, so that many can start at once.</summary>
    /// <param name="around">Changes how the process is started, such as by a shell around it.</param>
    public static NodeProcess Launch(NodeSetup setup, Func<ProcessStartInfo, ProcessStartInfo>? around = null)
    {
        var start = GossipProgram.With(setup.Arguments);
        if (setup.Release is not null) start.FileName = Path.Combine(setup.Release, "gossip");
        if (setup.Trusts is not null) start.Environment["SSL_CERT_FILE"] = setup.Trusts;
        start.Environment["PATH"] += $"{Path.PathSeparator}{Machines.BackupTools.Programs}";
        if (setup.HasDefaultData) start.Environment["STATE_DIRECTORY"] = setup.Data;
        var node = new NodeProcess(setup, around is null ? start : around(start));
        TestProcess.Start(node.process);
        node.process.StandardInput.Close();
        node.process.BeginOutputReadLine();
        node.process.BeginErrorReadLine();
        return node;
    }

    /// <summary>Waits for the line on its output that says that it listens.</summary>
    /// <exception cref="InvalidOperationException">It ended instead; the message holds what it said.</exception>
    public async Task UntilReadyAsync()
    {
        try
        {
            Api.BaseAddress = await ready.Task.WaitAsync(Patience);
        }
        catch (Exception never) when (never is InvalidOperationException or TimeoutException)
        {
            if (process.HasExited) await process.WaitForExitAsync(); // also for the last of what it said
            throw new InvalidOperationException($"{never.Message}. It said:\n{Said()}", never);
        }
    }

    public async Task<JsonNode> GetAsync(string path) =>
        await Api.GetFromJsonAsync<JsonNode>(path) ?? throw new InvalidDataException($"{path} answered null");

    /// <summary>SIGTERM, and the end of the node as it wants it.</summary>
    public async Task StopAsync()
    {
        if (!process.HasExited)
            using (var kill = TestProcess.Start("sh", ["-c", $"kill -TERM {ProcessId}"])) await kill.WaitForExitAsync();
        await process.WaitForExitAsync().WaitAsync(Patience);
        Assert.True(process.ExitCode == 0, $"{Name} exited with code {process.ExitCode}:\n{Said()}");
    }

    /// <summary>Waits until it ends by itself; its exit code.</summary>
    public async Task<int> UntilEndedAsync()
    {
        await process.WaitForExitAsync().WaitAsync(Patience);
        return process.ExitCode;
    }

    /// <summary>SIGKILL to the node alone: its pods go on.</summary>
    public async Task KillAsync()
    {
        if (!process.HasExited) process.Kill();
        await process.WaitForExitAsync().WaitAsync(Patience);
    }

    /// <summary>SIGKILL to the node and to all that it runs, as a pulled plug would.</summary>
    public async Task LoseAsync()
    {
        await KillAsync();
        Assert.True(await ProcessPodRuntime.EndAllAsync(Setup.Data), $"a pod of {Name} could not be killed");
    }

    /// <summary>The last lines of its output and its errors, in the order in which they came.</summary>
    public string Said()
    {
        lock (said) return string.Join('\n', said);
    }

    void Take(string? line)
    {
        if (line is null) return;
        lock (said)
        {
            said.Enqueue(line);
            if (said.Count > KeptLines) said.Dequeue();
        }
        // ready NAME gossip=127.0.0.1:7373 api=http://127.0.0.1:8080
        if (line.StartsWith("ready ", StringComparison.Ordinal) && line.Split(" api=") is [_, var api]
            && Uri.TryCreate(api, UriKind.Absolute, out var address))
            ready.TrySetResult(address);
    }

    public async ValueTask DisposeAsync()
    {
        await LoseAsync();
        TestContext.Current.TestOutputHelper?.WriteLine($"--- {Name} (process {ProcessId}) ---\n{Said()}");
        Api.Dispose();
        process.Dispose();
    }
}
