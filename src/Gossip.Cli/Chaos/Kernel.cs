using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Gossip.Cli.Chaos;

/// <summary>The calls of Linux that .NET has no word for.</summary>
static partial class Kernel
{
    public const int Kill = 9, Terminate = 15;
    const int Stop = 19, Continue = 18, NetworkNamespace = 0x40000000;

    public static void Pause(int process) => Check(Signal(process, Stop), "SIGSTOP");
    public static void Resume(int process) => Check(Signal(process, Continue), "SIGCONT");

    /// <summary>Does something on this thread as if in the network of another process.</summary>
    public static T InNetworkOf<T>(int process, Func<T> what)
    {
        using var here = File.OpenHandle("/proc/thread-self/ns/net", share: FileShare.ReadWrite);
        using var there = File.OpenHandle($"/proc/{process}/ns/net", share: FileShare.ReadWrite);
        Check(Enter((int)there.DangerousGetHandle(), NetworkNamespace), "setns");
        try
        {
            return what();
        }
        finally
        {
            Check(Enter((int)here.DangerousGetHandle(), NetworkNamespace), "setns");
        }
    }

    public static void Check(nint result, string call)
    {
        if (result < 0) throw new Win32Exception(Marshal.GetLastPInvokeError(), $"{call}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    public static partial int Signal(int process, int signal);

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int Enter(int file, int kind);
}
