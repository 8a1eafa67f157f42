using System.Runtime.InteropServices;

namespace Gossip.Packages.Tests;

/// <summary>
/// One Wine prefix, in network, mount and PID namespaces of its own. All ports are free there, and when the first process ends, the kernel
/// kills the others, Wine's background services included.
/// </summary>
public sealed class Wine(Workshop workshop) : IAsyncLifetime
{
    /// <summary>Far above what any step takes, because the machine may be busy.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    // An empty /run hides this machine's container engine. The overrides stop Wine from offering to download Mono and Gecko.
    // cat ends when the test process does, even if that is killed.
    const string Boot = """
        set -e
        read -r pid _ </proc/self/stat
        mount -t proc proc /proc
        mount -t tmpfs none /run
        ip link set lo up
        mkdir "$WINEPREFIX"
        wineserver -p
        WINEDLLOVERRIDES='mscoree=;mshtml=' wine wineboot -i
        wine winecfg -v win10
        echo "booted $pid"
        cat
        """;

    static readonly string[] Programs = ["wine", "wineserver", "ip", "unshare", "nsenter"];

    HostProcess? first;
    string pid = "";

    /// <summary>Why Wine cannot run here, or null.</summary>
    public static string? Obstacle =>
        !FullRun.IsOn ? FullRun.Obstacle(FullRun.Wine)
        : !OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess ? "needs root on Linux for namespaces"
        : RuntimeInformation.OSArchitecture != Architecture.X64 ? "Wine runs win-x64 programs only on x86-64"
        : Programs.FirstOrDefault(program => !Command.IsInstalled(program)) is { } missing ? $"{missing} is not installed"
        : null;

    /// <summary>The working, home and temporary directory of all programs.</summary>
    public string Home { get; } = Path.Combine(workshop.Root, "wine");

    public string DriveC => Path.Combine(Prefix, "drive_c");

    /// <summary>The directory of the published <see cref="WindowsApp"/>.</summary>
    public string Published { get; private set; } = "";

    string Prefix => Path.Combine(Home, "prefix");

    string[] Variables =>
    [
        $"HOME={Home}", $"TMPDIR={Home}", $"WINEPREFIX={Prefix}", "WINEDEBUG=-all", "DISPLAY=", "KUBECONFIG=",
        "DOTNET_EnableWriteXorExecute=0", // With W^X, any .NET app crashes under Wine 8 when a dynamic method is collected.
    ];

    public async ValueTask InitializeAsync()
    {
        if (Obstacle is not null) return;
        Directory.CreateDirectory(Home);
        first = new HostProcess(Home, Variables, "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "sh", "-c", Boot);
        Published = await WindowsApp.PublishAsync(workshop);
        pid = (await first.LineAsync(Timeout, "booted ")).Split(' ')[^1];
    }

    public async ValueTask DisposeAsync()
    {
        if (first is not null) await first.DisposeAsync();
    }

    /// <summary>Starts a Linux program in the namespaces. For a Windows program, that is <c>wine</c>.</summary>
    internal HostProcess Start(IEnumerable<string> environment, params IEnumerable<string> command) =>
        new(Home, [.. Variables, .. environment], "nsenter", ["-t", pid, "--net", "--mount", "--pid", "env", "-C", Home, .. command]);
}
