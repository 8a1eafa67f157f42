using System.Text;
using Gossip.Core.Queues;
using Gossip.Core.Templates;

namespace Gossip.Node.Queues;

/// <summary>Checks what the app passes to queues, before anything is sent.</summary>
static class QueueArguments
{
    static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static void CheckQueue(string queue)
    {
        ArgumentNullException.ThrowIfNull(queue);
        if (!NameGrammar.IsDnsLabel(queue))
            throw new ArgumentException($"'{queue}' is not a DNS label (a-z, 0-9 and '-', at most 63)", nameof(queue));
    }

    /// <summary>Half a surrogate pair is rejected as well: two such texts could become one in UTF-8.</summary>
    public static void CheckText(string text, string name, int maxBytes = QueueLimits.IdBytes)
    {
        ArgumentException.ThrowIfNullOrEmpty(text, name);
        if (StrictUtf8.GetByteCount(text) > maxBytes)
            throw new ArgumentException($"{name} may take {maxBytes} bytes of UTF-8. Shorten it, or use a hash of it", name);
    }

    public static void CheckOrder(string? key, int priority)
    {
        if (key is not null) CheckText(key, nameof(EnqueueOptions.Key));
        if (priority is < -QueueLimits.MaxPriority or > QueueLimits.MaxPriority)
            throw new ArgumentOutOfRangeException(nameof(priority), priority, "Priority must be from -100,000 to 100,000");
    }

    public static void CheckSize(string queue, int bytes)
    {
        if (bytes > QueueLimits.BodyBytes)
            throw new QueueException(QueueError.TooLarge, $"queue {queue}: the item takes {bytes} bytes as JSON, and the "
                + $"limit is {QueueLimits.BodyBytes} (256 KiB). Store it elsewhere and enqueue a key");
    }
}
