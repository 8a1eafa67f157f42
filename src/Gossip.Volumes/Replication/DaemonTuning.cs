using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static Gossip.SystemCalls;

namespace Gossip.Volumes.Replication;

/// <summary>Sets what QEMU has no option for, on the open files of a running daemon. Without Linux 5.6 nothing changes.</summary>
static partial class DaemonTuning
{
    const nint OpenProcess = 434, CopyDescriptor = 438; // pidfd_open and pidfd_getfd, on every architecture
    const int SocketLevel = 1, KeepAlive = 9, KeepIdle = 4, KeepInterval = 5, KeepCount = 6; // SOL_SOCKET, SO_KEEPALIVE, TCP_KEEP*
    const int SetFlags = 4, SetOwner = 8, SetSignal = 10, Async = 0x2000, KillSignal = 9; // F_SETFL, F_SETOWN, F_SETSIG, O_ASYNC

    /// <summary>
    /// QEMU before 8.0 leaves Nagle's algorithm on, so each small message to or from a replica can wait 40 ms for an acknowledgement.
    /// Connections that it accepts later inherit the option.
    /// </summary>
    public static void SendAtOnce(Daemon daemon) =>
        SetOnSockets(daemon, (int)SocketOptionLevel.Tcp, (int)SocketOptionName.NoDelay, 1);

    /// <summary>Its connections end 8 s after the other machine went off without closing them.</summary>
    public static void ProbeClients(Daemon daemon)
    {
        SetOnSockets(daemon, SocketLevel, KeepAlive, 1);
        SetOnSockets(daemon, (int)SocketOptionLevel.Tcp, KeepIdle, 2);
        SetOnSockets(daemon, (int)SocketOptionLevel.Tcp, KeepInterval, 1);
        SetOnSockets(daemon, (int)SocketOptionLevel.Tcp, KeepCount, 6);
    }

    /// <summary>
    /// Has the kernel kill the daemon when something is written to the pipe that is its input. See <see cref="QemuArguments.TrapErrors"/>.
    /// </summary>
    /// <returns>Whether it will.</returns>
    public static bool KillOnInput(Daemon daemon)
    {
        using var input = Copy(daemon, 0);
        return Control(input, SetOwner, daemon.Id) == 0 && Control(input, SetSignal, KillSignal) == 0
            && Control(input, SetFlags, Async) == 0;
    }

    static void SetOnSockets(Daemon daemon, int level, int option, int value)
    {
        foreach (var descriptor in daemon.Sockets())
        {
            using var socket = Copy(daemon, descriptor);
            _ = SetOption(socket, level, option, value, sizeof(int));
        }
    }

    static SafeFileHandle Copy(Daemon daemon, int descriptor)
    {
        using var process = new SafeFileHandle(syscall(OpenProcess, daemon.Id, 0, 0, 0), ownsHandle: true);
        return new SafeFileHandle(syscall(CopyDescriptor, process.DangerousGetHandle(), descriptor, 0, 0), ownsHandle: true);
    }

    [LibraryImport("libc", EntryPoint = "setsockopt")]
    private static partial int SetOption(SafeFileHandle socket, int level, int name, in int value, int length);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Control(SafeFileHandle file, int command, nint argument);
}
