using System.Runtime.InteropServices;

namespace Gossip;

/// <summary>For the sockets that .NET cannot open, such as netlink's.</summary>
/// <remarks>Apart from the other system calls, because Gossip.Networking compiles only these.</remarks>
static partial class SocketCalls
{
    [LibraryImport("libc", SetLastError = true)]
    public static partial int socket(int family, int type, int protocol);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint send(int socket, ReadOnlySpan<byte> bytes, nint length, int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint sendto(int socket, ReadOnlySpan<byte> bytes, nint length, int flags, ReadOnlySpan<byte> to, int toLength);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint recv(int socket, Span<byte> bytes, nint length, int flags);
}
