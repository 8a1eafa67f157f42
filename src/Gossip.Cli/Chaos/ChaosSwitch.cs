namespace Gossip.Cli.Chaos;

/// <summary>How one way between two machines behaves.</summary>
/// <param name="Loss">The share of frames that is lost; 1 cuts the way.</param>
readonly record struct Link(double Loss, TimeSpan Delay, bool DropsTcp = false)
{
    public static readonly Link Good = default, Cut = new(1, TimeSpan.Zero);
}

/// <summary>
/// A switch between the machines, in this process: every frame passes here, and is carried, held back or lost by the link that it takes. So
/// nothing is asked of the kernel's traffic control, which many machines lack.
/// </summary>
sealed class ChaosSwitch(int machines)
{
    const int FrameMost = 2048;

    readonly Link[,] links = new Link[machines, machines];
    readonly TapDevice?[] taps = new TapDevice?[machines];
    readonly Lock gate = new();

    /// <summary>The last byte of a card's hardware address tells whose it is.</summary>
    public static string HardwareAddress(int machine) => $"02:00:00:00:00:{machine + 1:x2}";

    /// <summary>Carries what a machine sends from now on, until its card is gone.</summary>
    public void Plug(int machine, TapDevice tap)
    {
        lock (gate) taps[machine] = tap;
        new Thread(() =>
        {
            var frame = new byte[FrameMost];
            while (tap.Receive(frame) is > 0 and var length) Carry(machine, frame, length);
            lock (gate)
            {
                if (taps[machine] == tap) taps[machine] = null;
                tap.Dispose();
            }
        })
        { IsBackground = true, Name = $"switch {machine}" }.Start();
    }

    /// <summary>Sets each way by its two ends.</summary>
    public void Set(Func<int, int, Link> link)
    {
        lock (gate)
            for (var from = 0; from < machines; from++)
                for (var to = 0; to < machines; to++) links[from, to] = link(from, to);
    }

    void Carry(int from, byte[] frame, int length)
    {
        var isForAll = (frame[0] & 1) == 1;
        var isTcp = frame[12] == 0x08 && frame[13] == 0x00 && frame[23] == 6; // The EtherType of IPv4, and its protocol field.
        for (var to = 0; to < machines; to++)
        {
            if (to == from || !isForAll && frame[5] != to + 1) continue;
            Link link;
            lock (gate) link = links[from, to];
            if (link.DropsTcp && isTcp) continue;
            if (link.Loss > 0 && Random.Shared.NextDouble() < link.Loss) continue;
            if (link.Delay == TimeSpan.Zero) Deliver(to, frame, length);
            else _ = DeliverLaterAsync(to, frame[..length], link.Delay);
        }
    }

    async Task DeliverLaterAsync(int to, byte[] frame, TimeSpan delay)
    {
        await Task.Delay(delay);
        Deliver(to, frame, frame.Length);
    }

    void Deliver(int to, byte[] frame, int length)
    {
        lock (gate) taps[to]?.Send(frame, length);
    }
}
