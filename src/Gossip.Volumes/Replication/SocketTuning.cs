using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static Gossip.SystemCalls;

namespace Gossip.Volumes.Replication;

/// <summary>
/// QEMU before 8.0 leaves Nagle's algorithm on, so each small message to or from a replica can wait 40 ms for an acknowledgement.
/// </summary>
static partial class SocketTuning
{
    const nint OpenProcess = 434, CopyDescriptor = 438; // pidfd_open and pidfd_getfd, on every architecture

    /// <summary>Connections that it accepts later inherit the option. Without Linux 5.6 nothing changes.</summary>
    public static void SendAtOnce(Daemon daemon)
    {
        using var process = new SafeFileHandle(syscall(OpenProcess, daemon.Id, 0, 0, 0), ownsHandle: true);
        foreach (var entry in new DirectoryInfo($"/proc/{daemon.Id}/fd").GetFileSystemInfos())
        {
            if (entry.LinkTarget?.StartsWith("socket:", StringComparison.Ordinal) != true) continue;
            using var socket = new SafeFileHandle(
                syscall(CopyDescriptor, process.DangerousGetHandle(), int.Parse(entry.Name, CultureInfo.InvariantCulture), 0, 0),
                ownsHandle: true);
            _ = SetOption(socket, (int)SocketOptionLevel.Tcp, (int)SocketOptionName.NoDelay, 1, sizeof(int));
        }
    }

    [LibraryImport("libc", EntryPoint = "setsockopt")]
    private static partial int SetOption(SafeFileHandle socket, int level, int name, in int value, int length);
}
