using System.Diagnostics;

namespace Gossip.Tests.Engines;

/// <summary>
/// A private Docker Engine that keeps containers alive while it is away. Its containerd runs on its own, so that an
/// engine that was killed can come back.
/// </summary>
/// <param name="machine">Words before a command that put it on another machine's network, where the engine is to be.</param>
public sealed class DockerEngine(params string[] machine) : TestEngine
{
    static readonly string CurrentPrograms =
        Path.Combine(Environment.GetEnvironmentVariable("GOSSIP_CURRENT_DOCKER") ?? "/opt/gossip-tools/docker", "bin");

    static readonly Lazy<bool> hasCdi = new(() =>
    {
        using var help = TestProcess.Start(new ProcessStartInfo("dockerd", "--help") { RedirectStandardOutput = true })!;
        var text = help.StandardOutput.ReadToEnd();
        // Docker 25 and 26 have the first option, but keep CDI off.
        return text.Contains("--cdi-spec-dir", StringComparison.Ordinal) && text.Contains("--feature", StringComparison.Ordinal);
    });

    static int engines;

    readonly int number = Interlocked.Increment(ref engines);
    Process? daemon;

    /// <summary>Why there can be none here; null when there can.</summary>
    public static string? Obstacle { get; } = Missing("dockerd", "containerd", "runc", "ip", "iptables");

    /// <summary>Debian 12's does not, and that of scripts/test-current-docker does.</summary>
    public bool HasCdi => IsCurrent || hasCdi.Value;

    public static string? CurrentObstacle { get; } =
        Obstacle ?? (File.Exists($"{CurrentPrograms}/dockerd") ? null : "run scripts/install-test-tools with GOSSIP_FULL=1");

    /// <summary>The engine of scripts/test-current-docker, with containerd's image store.</summary>
    public bool IsCurrent { get; init; }

    /// <summary>Further arguments of dockerd.</summary>
    public string[] Options { get; init; } = [];

    Dictionary<string, string> Variables =>
        IsCurrent ? new() { ["PATH"] = $"{CurrentPrograms}:{Environment.GetEnvironmentVariable("PATH")}" } : [];

    string Bridge => FormattableString.Invariant($"gsp{Environment.ProcessId % 100_000}x{number}");

    string Address =>
        FormattableString.Invariant($"10.{100 + Environment.ProcessId % 100}.{Environment.ProcessId / 100 % 25 * 10 + number}.1");

    public override async Task StartAsync()
    {
        Start("containerd", Variables, "containerd", "--root", At("containerd"), "--state", At("containerd-state"),
            "--address", At("containerd.sock"), "--log-level", "error");
        await UntilAsync(() => Task.FromResult(File.Exists(At("containerd.sock"))), "containerd");
        if (machine.Length == 0) await MakeBridgeAsync();
        await StartEngineAsync();
    }

    /// <summary>
    /// Beside those of other engines. None of them may manage the firewall: a dockerd that starts deletes the chains that all of them use.
    /// So the bridge gets one rule from here, and ports of the host go through Docker's proxy.
    /// </summary>
    async Task MakeBridgeAsync()
    {
        await RunAsync("ip", "link", "add", Bridge, "type", "bridge");
        await RunAsync("ip", "address", "add", $"{Address}/24", "dev", Bridge);
        await RunAsync("ip", "link", "set", Bridge, "up");
        await ForwardingAsync("--insert");
    }

    Task ForwardingAsync(string change) => RunAsync("iptables", "--wait", change, "FORWARD", "--in-interface", Bridge, "--jump", "ACCEPT");

    public async Task StartEngineAsync()
    {
        File.Delete(At("engine.pid"));
        daemon = Start("dockerd", Variables,
        [
            .. machine, "dockerd", "--containerd", At("containerd.sock"), "--data-root", At("data"), "--exec-root", At("exec"),
            "--pidfile", At("engine.pid"), "--host", $"unix://{Socket}", "--live-restore", "--log-level", "warn", .. Options,
            .. HasCdi ? (string[])["--cdi-spec-dir", At("cdi")] : [],
            .. IsCurrent ? (string[])["--feature", "containerd-snapshotter=true"] : [],
            .. machine.Length == 0 ? (string[])["--bridge", Bridge, "--iptables=false"] : [],
        ]);
        await UntilAnswersAsync();
    }

    /// <summary>As a crash: the containers go on.</summary>
    public async Task KillEngineAsync()
    {
        await EndAsync(daemon!, kill: true);
        File.Delete(Socket);
    }

    protected override async Task CleanAsync()
    {
        if (machine.Length == 0)
        {
            await ForwardingAsync("--delete");
            await RunAsync("ip", "link", "delete", Bridge);
        }
        await DeleteFolderAsync();
    }

    string At(string name) => Path.Combine(Folder, name);
}
