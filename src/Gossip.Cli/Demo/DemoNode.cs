using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Gossip.Cli.Chaos;
using Gossip.Cli.Display;
using Gossip.Runtimes.Processes;

namespace Gossip.Cli.Demo;

/// <summary>One machine of the demo: a node process with a data folder of its own. Killing the machine kills its pods too.</summary>
sealed class DemoNode : IAsyncDisposable
{
    readonly Process process;
    readonly string data;
    readonly TaskCompletionSource<string> ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Queue<string> lastLines = new();
    readonly ConcurrentDictionary<DemoWork, DateTimeOffset> latestWork = new();
    readonly string[] args;
    int openStreams = 2;

    DemoNode(string name, Process process, string data, int gossipPort, string[] args)
    {
        Name = name;
        this.args = args;
        this.process = process;
        this.data = data;
        GossipPort = gossipPort;
        process.OutputDataReceived += (_, line) => Read(line.Data);
        process.ErrorDataReceived += (_, line) => Read(line.Data);
    }

    public string Name { get; }
    public int GossipPort { get; }
    public bool IsLost { get; private set; }
    public int ProcessId => process.Id;

    /// <summary>The node's API URL, once it listens.</summary>
    public Task<string> Ready => ready.Task;

    /// <summary>How the build that it was ordered to start has ended; null until then.</summary>
    public string? BuildResult { get; private set; }

    public void OrderBuild() => File.WriteAllText(Path.Combine(data, DemoBuild.OrderFile), "");

    /// <summary>Whether its <see cref="DemoApp"/> has done work of this kind that became due after the given time.</summary>
    public bool HasDone(DemoWork work, DateTimeOffset after) => latestWork.GetValueOrDefault(work) > after;

    public static DemoNode Start(
        string name, string folder, string keyFile, int gossipPort, int seedPort, bool hostsApp, params string[] more)
    {
        var data = Path.Combine(folder, name);
        OwnerOnly.CreateFolder(data);
        string[] args =
        [
            "run", "--name", name, "--data", data, "--key-file", keyFile, "--cluster", "demo", "--profile", "local",
            "--port", gossipPort.ToString(CultureInfo.InvariantCulture), "--api", "127.0.0.1:0",
            "--join", string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{seedPort}"),
            "--cpu", "4", "--memory", "8Gi", "--until-input-ends", "--network", "none", "--oci", "off", .. more,
        ];
        return Launch(name, data, gossipPort, hostsApp ? ["demo", ChaosMachine.NodeOption, string.Join('\n', args)] : args);
    }

    /// <summary>The same machine, with the data that it had.</summary>
    public DemoNode StartAgain() => Launch(Name, data, GossipPort, args);

    static DemoNode Launch(string name, string data, int gossipPort, string[] args)
    {
        var process = new Process { StartInfo = SelfProcess.With(args) };
        process.StartInfo.RedirectStandardInput = true; // ours as long as this process lives, however it ends
        var node = new DemoNode(name, process, data, gossipPort, args);
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return node;
    }

    /// <summary>The machine is gone: SIGKILL to the node and to all that it runs, as a pulled plug would.</summary>
    public async Task LoseAsync()
    {
        IsLost = true;
        if (!process.HasExited) process.Kill();
        if (!await ProcessPodRuntime.EndAllAsync(data)) Output.Note($"a pod of {Name} is stuck in the kernel and did not end");
    }

    CliFailure Died()
    {
        lock (lastLines)
        {
            return new CliFailure($"{Name} exited before it was ready. Its last output:", 1, lastLines);
        }
    }

    void Read(string? line)
    {
        if (line is null)
        {
            // The process's exit can be seen before its last lines, which say why it ended.
            if (Interlocked.Decrement(ref openStreams) == 0) ready.TrySetException(Died());
            return;
        }
        if (DemoApp.Parse(line) is var (work, dueAt))
        {
            latestWork.AddOrUpdate(work, dueAt, (_, known) => known > dueAt ? known : dueAt);
            return;
        }
        BuildResult ??= DemoBuild.Parse(line);
        lock (lastLines)
        {
            lastLines.Enqueue(line);
            if (lastLines.Count > 8) lastLines.Dequeue();
        }
        if (RunAnnouncement.TryParse(line, out var announced)) ready.TrySetResult(announced.Api);
    }

    public async ValueTask DisposeAsync()
    {
        await LoseAsync();
        try
        {
            await process.WaitForExitAsync(new CancellationTokenSource(TimeSpan.FromSeconds(5)).Token);
        }
        catch (OperationCanceledException)
        {
            Output.Note($"process {process.Id} ({Name}) did not end after SIGKILL");
        }
        await ProcessPodRuntime.EndAllAsync(data); // what it started between the first look and its end
        process.Dispose();
    }
}
