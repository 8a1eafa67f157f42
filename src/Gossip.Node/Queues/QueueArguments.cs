using System.Text;
using Gossip.Core.Primitives;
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

    public static void CheckHeaders(string queue, KeyValuePair<string, string>[] headers)
    {
        var bytes = 0L;
        foreach (var (name, value) in headers)
        {
            if (string.IsNullOrEmpty(name)) throw new ArgumentException("A header needs a name", nameof(headers));
            if (value is null)
                throw new ArgumentException($"The header '{ShownText.Of(name)}' is null. Leave it out instead", nameof(headers));
            bytes += (long)StrictUtf8.GetByteCount(name) + StrictUtf8.GetByteCount(value);
        }
        if (bytes > QueueLimits.HeaderBytes)
            throw new QueueException(QueueError.TooLarge, $"queue {queue}: the headers take {bytes} bytes of UTF-8, and the limit is "
                + $"{QueueLimits.HeaderBytes} (8 KiB). The longest is '{headers.MaxBy(one => one.Value.Length).Key}'. Put it in the item");
    }

    public static void CheckSize(string queue, ReadOnlyMemory<byte> body)
    {
        var bytes = body.Length;
        var what = JobEnvelope.HasHeaders(body) ? "the item with its headers" : "the item";
        if (bytes > QueueLimits.BodyBytes)
            throw new QueueException(QueueError.TooLarge, $"queue {queue}: {what} takes {bytes} bytes as JSON, and the "
                + $"limit is {QueueLimits.BodyBytes} (256 KiB). Store it elsewhere and enqueue a key");
    }
}
