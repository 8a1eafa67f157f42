using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>A worker's side of its session with the owner of some slots.</summary>
sealed class OwnerChannel(QueuePeer owner, QueueSlots slots)
{
    public QueuePeer Owner => owner;

    public QueueSlots Slots => slots;

    public Queue<RunReport> Unsent { get; } = [];

    /// <summary>From the owner's last grant, or 0.</summary>
    public ulong Session { get; set; }

    /// <summary>The number of that grant.</summary>
    public ulong Seen { get; set; }

    /// <summary>This owner's part of the worker's free capacity.</summary>
    public int Credit { get; set; }

    /// <summary>The credit that the owner knows of.</summary>
    public int ReportedCredit { get; set; }

    /// <summary>The owner has items that are due, and no worker for them.</summary>
    public bool HasWaiting { get; set; }

    /// <summary>Since the last pull.</summary>
    public int GrantedBytes { get; set; }

    public Instant HeartbeatAt { get; set; }

    /// <summary>
    /// Divides a worker's free capacity. Credit stays where it is unless another owner needs it, since a move costs a message.
    /// </summary>
    /// <param name="next">Whose turn it is.</param>
    public static void Share(OwnerChannel[] channels, int free, ref int next)
    {
        if (channels is [var only]) only.Credit = free;
        if (channels.Length <= 1) return;
        var spare = free - channels.Sum(channel => channel.Credit);
        var wanting = channels.Count(channel => channel is { HasWaiting: true, Credit: 0 });
        foreach (var channel in channels.OrderBy(channel => channel.HasWaiting))
        {
            var taken = Math.Clamp((channel.HasWaiting ? 0 : wanting) - spare, 0, channel.Credit);
            channel.Credit -= taken;
            spare += taken;
        }
        var anyWaiting = Array.Exists(channels, channel => channel.HasWaiting);
        for (; spare > 0; spare--)
        {
            var least = channels.Where(channel => channel.HasWaiting == anyWaiting).Min(channel => channel.Credit);
            do next = (next + 1) % channels.Length;
            while (channels[next].HasWaiting != anyWaiting || channels[next].Credit != least);
            channels[next].Credit++;
        }
    }
}
