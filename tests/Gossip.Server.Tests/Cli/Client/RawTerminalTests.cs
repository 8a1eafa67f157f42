using System.Runtime.InteropServices;
using Gossip.Cli.Client;

namespace Gossip.Cli.Tests.Client;

public sealed class RawTerminalTests
{
    const nuint SetWindowSize = 0x5414; // TIOCSWINSZ

    [Fact]
    public void The_size_is_read_from_the_terminal()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "it sets the size with Linux's ioctl");
        using var terminal = File.OpenHandle("/dev/ptmx", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var descriptor = (int)terminal.DangerousGetHandle();
        Assert.Equal(0, ioctl(descriptor, SetWindowSize, [40, 100, 0, 0]));

        Assert.Equal((100, 40), RawTerminal.Size(descriptor));
    }

    [DllImport("libc")]
    static extern int ioctl(int descriptor, nuint request, ushort[] size);
}
