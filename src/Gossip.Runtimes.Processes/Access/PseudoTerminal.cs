using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using Gossip.Core.Ports;
using static Gossip.SystemCalls;

namespace Gossip.Runtimes.Processes.Access;

/// <summary>A terminal made by the kernel (pty(7)): what is written here is typed there.</summary>
sealed partial class PseudoTerminal : IDisposable
{
    const int ReadWrite = 2, NoControl = 0x100, CloseOnExec = 0x80000;
    const nuint SetWindowSize = 0x5414; // TIOCSWINSZ

    static readonly byte[] EndOfInput = [4]; // Ctrl-D

    readonly SafeSocketHandle master;

    /// <summary>A socket polls any descriptor. A FileStream would block a thread, and keep the terminal open, until it is read.</summary>
    readonly Socket socket;

    /// <exception cref="PodAccessException">The system gives no more terminals.</exception>
    public PseudoTerminal()
    {
        master = new SafeSocketHandle(posix_openpt(ReadWrite | NoControl | CloseOnExec), ownsHandle: true);
        Span<byte> name = stackalloc byte[64];
        if (master.IsInvalid || grantpt(master) != 0 || unlockpt(master) != 0 || ptsname_r(master, ref name[0], (nuint)name.Length) != 0)
        {
            master.Dispose();
            throw new PodAccessException("this node has no free pseudo-terminal (see /proc/sys/kernel/pty); try without --tty");
        }
        Path = System.Text.Encoding.UTF8.GetString(name[..name.IndexOf((byte)0)]);
        socket = new Socket(master);
    }

    /// <summary>Where a process opens it.</summary>
    public string Path { get; }

    public void Resize(TerminalSize size)
    {
        Span<ushort> window = [size.Rows, size.Columns, 0, 0];
        _ = ioctl(master, SetWindowSize, window);
    }

    public async Task FollowSizesAsync(ChannelReader<TerminalSize> sizes, CancellationToken cancel)
    {
        await foreach (var size in sizes.ReadAllAsync(cancel).ConfigureAwait(false)) Resize(size);
    }

    /// <summary>Types what is read, and the sign for its end.</summary>
    public async Task TypeAsync(Stream input, CancellationToken cancel)
    {
        var buffer = new byte[4 << 10];
        while (await input.ReadAsync(buffer, cancel).ConfigureAwait(false) is > 0 and var read)
            await socket.SendAsync(buffer.AsMemory(0, read), cancel).ConfigureAwait(false);
        await socket.SendAsync(EndOfInput, cancel).ConfigureAwait(false);
    }

    /// <returns>0 when the last process has let go of the terminal.</returns>
    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        try
        {
            return await socket.ReceiveAsync(buffer, cancel).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            return 0; // the kernel's way to say so (EIO)
        }
    }

    public void Dispose() => socket.Dispose();

    [LibraryImport("libc")] private static partial int posix_openpt(int flags);
    [LibraryImport("libc")] private static partial int grantpt(SafeSocketHandle master);
    [LibraryImport("libc")] private static partial int unlockpt(SafeSocketHandle master);
    [LibraryImport("libc")] private static partial int ptsname_r(SafeSocketHandle master, ref byte name, nuint length);
}
