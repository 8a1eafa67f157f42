using System.ComponentModel;
using System.Runtime.InteropServices;
using Gossip.Networking.Machine;
using static Gossip.SystemCalls;

namespace Gossip.Cli.Chaos;

/// <summary>The calls of Linux that .NET has no word for.</summary>
static class Kernel
{
    public const int Kill = 9, Terminate = 15;
    const int Stop = 19, Continue = 18;

    public static int Signal(int process, int signal) => kill(process, signal);

    public static void Pause(int process) => Check(Signal(process, Stop), "SIGSTOP");
    public static void Resume(int process) => Check(Signal(process, Continue), "SIGCONT");

    /// <summary>Does something on this thread as if in the network of another process.</summary>
    public static T InNetworkOf<T>(int process, Func<T> what)
    {
        using var here = File.OpenHandle("/proc/thread-self/ns/net", share: FileShare.ReadWrite);
        using var there = File.OpenHandle($"/proc/{process}/ns/net", share: FileShare.ReadWrite);
        Check(NetworkNamespace.Enter(there), "setns");
        try
        {
            return what();
        }
        finally
        {
            Check(NetworkNamespace.Enter(here), "setns");
        }
    }

    public static void Check(nint result, string call)
    {
        if (result < 0) throw new Win32Exception(Marshal.GetLastPInvokeError(), $"{call}: {Marshal.GetLastPInvokeErrorMessage()}");
    }
}
