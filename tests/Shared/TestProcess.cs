using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Gossip;

/// <summary>Starts the processes of the end-to-end tests, so that CI can count their CPU time and a wait can poll less often.</summary>
static class TestProcess
{
    static readonly AsyncLocal<StrongBox<bool>?> Watcher = new();

    /// <summary>Runs the action that starts a process.</summary>
    public static Action<Action> Launcher { get; set; } = start => start();

    public static Process Start(string program, params IEnumerable<string> arguments) => Start(new ProcessStartInfo(program, arguments));

    public static Process Start(ProcessStartInfo start) => Start(new Process { StartInfo = start });

    public static Process Start(Process process)
    {
        Watcher.Value?.Value = true;
        Launcher(() => process.Start());
        return process;
    }

    /// <summary>The result becomes true when the calling async method, or one that it calls, starts a process.</summary>
    public static StrongBox<bool> WatchForStart() => Watcher.Value = new StrongBox<bool>();
}
