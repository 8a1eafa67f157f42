namespace Gossip.Simulation.Network;

/// <summary>What was sent, counted in the same way for every protocol.</summary>
/// <param name="Payload">Bytes before encryption and without IP, UDP or TCP headers.</param>
internal readonly record struct Traffic(long Datagrams, long Frames, long Payload)
{
    /// <summary>IPv4 20 + UDP 8.</summary>
    const int DatagramHeaders = 28;

    /// <summary>IPv4 20 + TCP with timestamps 32, once a frame. Handshakes and TCP's acknowledgements are not counted.</summary>
    const int FrameHeaders = 52;

    public long Messages => Datagrams + Frames;

    public static Traffic OfDatagram(int length) => new(1, 0, length);
    public static Traffic OfFrame(int length) => new(0, 1, length);

    /// <summary>Bytes on the wire.</summary>
    /// <param name="sealOverhead">What the protocol's encryption adds to each datagram and frame.</param>
    public long Bytes(int sealOverhead) => Payload + Messages * sealOverhead + Datagrams * DatagramHeaders + Frames * FrameHeaders;

    public static Traffic operator +(Traffic a, Traffic b) => new(a.Datagrams + b.Datagrams, a.Frames + b.Frames, a.Payload + b.Payload);
    public static Traffic operator -(Traffic a, Traffic b) => new(a.Datagrams - b.Datagrams, a.Frames - b.Frames, a.Payload - b.Payload);
}
