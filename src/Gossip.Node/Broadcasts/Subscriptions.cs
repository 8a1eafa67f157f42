using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Gossip.Core.Broadcasts;

namespace Gossip.Node.Broadcasts;

/// <summary>The app's subscriptions, which can be older than its node. Thread-safe.</summary>
sealed class Subscriptions : IDisposable
{
    const int MaxBufferBytes = 16 << 20;

    readonly Lock gate = new();
    readonly Dictionary<string, HashSet<Subscription>> byTopic = [];
    long lost;

    /// <summary>Takes the metric's reason and the log's text. The node sets it before it delivers anything.</summary>
    public Action<string, string>? Dropped { get; set; }

    public IGossipSubscription<T> Add<T>(string topic, Func<ReadOnlyMemory<byte>, T> read)
    {
        var subscription = new Subscription<T>(this, topic, read);
        lock (gate)
        {
            if (!byTopic.TryGetValue(topic, out var all)) byTopic[topic] = all = [];
            all.Add(subscription);
        }
        return subscription;
    }

    /// <summary>The type that all subscriptions to the topic read. Null if there are none, or they differ.</summary>
    public Type? TypeOf(string topic)
    {
        lock (gate)
        {
            if (!byTopic.TryGetValue(topic, out var all)) return null;
            var type = all.First().MessageType;
            return all.All(subscription => subscription.MessageType == type) ? type : null;
        }
    }

    public void Deliver(string topic, ReadOnlyMemory<byte> body)
    {
        lock (gate)
        {
            if (!byTopic.TryGetValue(topic, out var all)) return;
            foreach (var subscription in all) subscription.Write(body);
        }
    }

    /// <returns>False if there is no subscription that could have missed them.</returns>
    public bool CountLost(long count)
    {
        Interlocked.Add(ref lost, count);
        lock (gate) return byTopic.Count > 0;
    }

    public void Dispose()
    {
        lock (gate)
            foreach (var subscription in byTopic.Values.SelectMany(all => all).ToArray()) subscription.Dispose();
    }

    abstract class Subscription(Subscriptions owner, string topic) : IDisposable
    {
        readonly Channel<ReadOnlyMemory<byte>> buffer = Channel.CreateUnbounded<ReadOnlyMemory<byte>>();
        readonly long lostBefore = Interlocked.Read(ref owner.lost);
        long dropped;
        int bytes;

        public abstract Type MessageType { get; }

        public long Missed => Interlocked.Read(ref dropped) + Interlocked.Read(ref owner.lost) - lostBefore;

        public void Write(ReadOnlyMemory<byte> body)
        {
            var size = Broadcast.SizeOf(topic, body);
            if (Volatile.Read(ref bytes) + size > MaxBufferBytes)
            {
                Drop("full", $"a subscription to '{topic}' has {MaxBufferBytes >> 20} MiB unread. Read faster, or dispose it");
                return;
            }
            Interlocked.Add(ref bytes, size);
            buffer.Writer.TryWrite(body);
        }

        public void Dispose()
        {
            lock (owner.gate)
                if (owner.byTopic.TryGetValue(topic, out var all) && all.Remove(this) && all.Count == 0) owner.byTopic.Remove(topic);
            buffer.Writer.TryComplete();
        }

        protected async IAsyncEnumerable<T> ReadAllAsync<T>(
            Func<ReadOnlyMemory<byte>, T> read, [EnumeratorCancellation] CancellationToken cancel)
        {
            while (await buffer.Reader.WaitToReadAsync(cancel).ConfigureAwait(false))
            {
                if (!buffer.Reader.TryRead(out var body)) continue;
                Interlocked.Add(ref bytes, -Broadcast.SizeOf(topic, body));
                T message;
                try
                {
                    message = read(body);
                }
                catch (Exception error) // The app's constructors and converters can throw anything.
                {
                    Drop("unreadable", $"a message of '{topic}' cannot be read as {typeof(T).Name}: {error.Message}");
                    continue;
                }
                yield return message;
            }
        }

        void Drop(string reason, string cause)
        {
            Interlocked.Increment(ref dropped);
            owner.Dropped?.Invoke(reason, cause);
        }
    }

    sealed class Subscription<T>(Subscriptions owner, string topic, Func<ReadOnlyMemory<byte>, T> read)
        : Subscription(owner, topic), IGossipSubscription<T>
    {
        public override Type MessageType => typeof(T);

        public IAsyncEnumerable<T> ReadAllAsync(CancellationToken cancel = default) => ReadAllAsync(read, cancel);
    }
}
