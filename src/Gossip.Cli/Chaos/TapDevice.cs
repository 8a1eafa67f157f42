using System.Buffers.Binary;
using System.Text;
using Microsoft.Win32.SafeHandles;
using static Gossip.SystemCalls;

namespace Gossip.Cli.Chaos;

/// <summary>
/// A network card made of a file: what the machine sends is read here as Ethernet frames, and what is written here arrives there. It ends
/// with the network namespace that it was moved to.
/// </summary>
sealed class TapDevice : IDisposable
{
    const int ReadWrite = 2, NameMost = 16, RequestBytes = 40; // of struct ifreq
    const uint SetInterface = 0x400454CA; // TUNSETIFF
    const short Tap = 0x0002, NoHeader = 0x1000;

    readonly int file;

    TapDevice(int file) => this.file = file;

    /// <param name="name">Of the card, at most 15 letters.</param>
    public static TapDevice Create(string name)
    {
        var file = open("/dev/net/tun", ReadWrite);
        Kernel.Check(file, "/dev/net/tun");
        var request = new byte[RequestBytes];
        Encoding.ASCII.GetBytes(name, request);
        BinaryPrimitives.WriteInt16LittleEndian(request.AsSpan(NameMost), Tap | NoHeader);
        using var handle = new SafeFileHandle(file, ownsHandle: false);
        Kernel.Check(ioctl(handle, SetInterface, request.AsSpan()), $"TUNSETIFF {name}");
        return new TapDevice(file);
    }

    /// <summary>Waits for a frame; its length, or less than 1 once the card is gone.</summary>
    public int Receive(byte[] frame) => (int)read(file, frame, frame.Length);

    /// <summary>What the machine does not take is lost, as on any network.</summary>
    public void Send(byte[] frame, int length) => _ = write(file, frame, length);

    public void Dispose() => _ = close(file);
}
