using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using Gossip.Cli.Client;

namespace Gossip.Cli.Chaos;

/// <summary>
/// One machine: namespaces of its own for network and processes, a card on the switch, a data folder that outlives it, and a node. When
/// this program ends, however it ends, the machine's first process reads the end of its input, and the kernel ends all others with it.
/// </summary>
sealed class ChaosMachine(int index, int nodes, ChaosSwitch network, ChaosHistory history, string folder, string keyFile)
    : IAsyncDisposable
{
    /// <summary>Makes <c>gossip chaos</c> run a <see cref="ChaosApp"/>. Its value is the node's command, a word a line.</summary>
    public const string NodeOption = "--as-node";

    const int Port = 7373, LogLines = 15;
    const string Api = "127.0.0.1:8080";
    static readonly TimeSpan EndsWithin = TimeSpan.FromSeconds(10), RequestTimeout = TimeSpan.FromSeconds(3);

    readonly ConcurrentQueue<string> log = [];
    Process? machine, node;
    NodeClient? client;
    int first;
    long pausedAt;
    volatile bool isStopping;

    public string Name => $"n{index + 1}";

    /// <summary>The node's process was told to run, and nobody has ended it since.</summary>
    public bool IsUp => node is not null && !isStopping;

    /// <summary>The last lines that its nodes have logged.</summary>
    public IEnumerable<string> Log => log;

    string Data => Path.Combine(folder, Name);

    string Snapshot => Data + ".snapshot";

    /// <summary>Asks this machine's node, through the machine's own loopback.</summary>
    public NodeClient Client => client ??= new NodeClient($"http://{Api}", RequestTimeout, connect: async (context, cancel) =>
    {
        var socket = Kernel.InNetworkOf(first, () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancel);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    });

    /// <summary>How a request fails that is rejected, or that meets a fault.</summary>
    public static bool IsUnanswered(Exception failed) => failed is CliFailure or ObjectDisposedException or OperationCanceledException
        or IOException or InvalidOperationException or System.ComponentModel.Win32Exception;

    static string AddressOf(int machine) => $"10.77.0.{machine + 1}";

    /// <summary>Switches the machine on, and starts its node.</summary>
    public async Task PowerOnAsync()
    {
        machine = Start("unshare",
            "--net", "--pid", "--mount", "--mount-proc", "--fork", "--kill-child", "sh", "-c", "ip link set lo up && echo up; cat");
        if (await machine.StandardOutput.ReadLineAsync() != "up")
            throw new CliFailure($"cannot create namespaces: {(await machine.StandardError.ReadToEndAsync()).Trim()}. Run it as root");
        first = ChildOf(machine.Id);
        var card = string.Create(CultureInfo.InvariantCulture, $"gc{Environment.ProcessId}-{index + 1}");
        var tap = TapDevice.Create(card);
        var inside = first.ToString(CultureInfo.InvariantCulture);
        await RunAsync("ip", "link", "set", "dev", card, "netns", inside);
        await RunAsync("nsenter", "--target", inside, "--net", "sh", "-c",
            $"ip link set dev {card} address {ChaosSwitch.HardwareAddress(index)} && ip address add {AddressOf(index)}/24 dev {card} "
            + $"&& ip link set dev {card} up");
        network.Plug(index, tap);
        StartNode();
    }

    public void StartNode()
    {
        var self = SelfProcess.With("chaos", NodeOption, string.Join('\n',
            "run", "--name", Name, "--data", Data, "--key-file", keyFile, "--cluster", "chaos", "--profile", "local",
            "--bind", AddressOf(index), "--port", Port.ToString(CultureInfo.InvariantCulture), "--api", Api, "--insecure-api",
            "--join", $"{AddressOf(0)}:{Port}", "--join", $"{AddressOf(1)}:{Port}", "--expect", $"{nodes}",
            "--cpu", "4", "--memory", "8Gi", "--process-isolation", "none", "--docker", "none", "--oci", "off"));
        node = Start("nsenter",
        [
            "--target", first.ToString(CultureInfo.InvariantCulture), "--net", "--pid", "--mount", "--",
            self.FileName, .. self.ArgumentList,
        ]);
        isStopping = false;
        Follow(node);
    }

    /// <summary>SIGKILL to the node's process; its pods run on.</summary>
    public async Task KillNodeAsync()
    {
        if (node is null) return;
        Signal(Kernel.Kill);
        await EndedAsync(node);
        node = null;
        Forget();
    }

    /// <summary>SIGTERM, and SIGKILL after the grace period.</summary>
    public async Task StopNodeAsync(TimeSpan grace)
    {
        Signal(Kernel.Terminate);
        await node!.WaitForExitAsync().WaitAsync(grace).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await KillNodeAsync();
    }

    /// <summary>Stops cleanly, copies the disk, and boots again.</summary>
    public async Task SnapshotDiskAsync()
    {
        await ShutDownAsync();
        await RunAsync("cp", "-a", Data, Snapshot);
        await PowerOnAsync();
    }

    /// <summary>Stops cleanly, and boots from the last snapshot.</summary>
    public async Task RollBackDiskAsync()
    {
        await ShutDownAsync();
        Directory.Delete(Data, recursive: true);
        Directory.Move(Snapshot, Data);
        await PowerOnAsync();
    }

    /// <summary>Sets how far the wall clock of the node's process is off.</summary>
    public void SetClock(TimeSpan offset)
    {
        if (!node!.HasExited) node.StandardInput.WriteLine(offset.ToString("c"));
    }

    /// <summary>The node's process gets no time, as in a stopped virtual machine.</summary>
    public void Pause()
    {
        Kernel.Pause(ChildOf(node!.Id));
        pausedAt = ChaosEvent.Now;
    }

    public void Resume()
    {
        history.Add(new ChaosEvent(ChaosEventKind.Resumed, Name, "", pausedAt, ChaosEvent.Now));
        Kernel.Resume(ChildOf(node!.Id));
        Kernel.Resume(node.Id); // it stops itself with its child
    }

    /// <summary>The plug is pulled: nothing of the machine runs on, and its folder stays.</summary>
    public async Task PowerOffAsync()
    {
        if (machine is null) return;
        machine.StandardInput.Close();
        try
        {
            using var process = Process.GetProcessById(first);
            process.Kill();
        }
        catch (ArgumentException)
        {
            // it is gone already
        }
        await EndedAsync(machine);
        if (node is not null) await EndedAsync(node);
        (machine, node) = (null, null);
        Forget();
    }

    public async ValueTask DisposeAsync() => await PowerOffAsync();

    /// <summary>Connections of before lead to a network that is no more.</summary>
    void Forget()
    {
        client?.Dispose();
        client = null;
    }

    static async Task EndedAsync(Process process)
    {
        using var patience = new CancellationTokenSource(EndsWithin);
        await process.WaitForExitAsync(patience.Token);
        process.Dispose();
    }

    static int ChildOf(int process)
    {
        var children = File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/task/{process}/children"));
        if (children.Length == 0) throw new IOException($"the child of process {process} has ended");
        return int.Parse(children.Split(' ', StringSplitOptions.RemoveEmptyEntries)[0], CultureInfo.InvariantCulture);
    }

    static Process Start(string program, params IEnumerable<string> arguments) =>
        Process.Start(new ProcessStartInfo(InstalledPrograms.Find(program) ?? program, arguments)
        {
            RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
            Environment = { ["PATH"] = InstalledPrograms.SearchPath },
        })!;

    static async Task RunAsync(string program, params IEnumerable<string> arguments)
    {
        var result = await ProgramRunner.RunAsync(new ProcessStartInfo(program, arguments), TimeSpan.FromMinutes(10));
        if (result.ExitCode != 0) throw new CliFailure($"{program} {string.Join(' ', arguments)}: {result.Errors.Trim()}");
    }

    async Task ShutDownAsync()
    {
        // A write is acknowledged by one disk, so the last ones must reach a peer before that disk is replaced.
        isStopping = true;
        await Task.Delay(RequestTimeout);
        await StopNodeAsync(NodeHost.ShutdownTimeout);
        await PowerOffAsync();
    }

    void Signal(int signal)
    {
        try
        {
            if (!node!.HasExited) _ = Kernel.Signal(ChildOf(node.Id), signal);
        }
        catch (IOException)
        {
            // It has just ended.
        }
    }

    void Follow(Process process)
    {
        process.OutputDataReceived += (_, line) =>
        {
            if (ChaosEvent.Parse(line.Data ?? "") is { } one) history.Add(one);
        };
        process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data is not { } text) return;
            history.Log(ChaosEvent.Now, Name, text);
            log.Enqueue(text);
            if (log.Count > LogLines) log.TryDequeue(out var _);
        };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }
}
