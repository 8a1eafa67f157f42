namespace Gossip.Node.Instances;

/// <summary>Counts what has begun and not ended. Thread-safe.</summary>
sealed class PendingCount
{
    readonly Lock gate = new();
    TaskCompletionSource? zero;
    int count;

    public int Count => Volatile.Read(ref count);

    public void Increment()
    {
        lock (gate) count++;
    }

    public void Decrement()
    {
        lock (gate)
        {
            if (--count > 0) return;
            zero?.SetResult();
            zero = null;
        }
    }

    public Task WaitForZeroAsync()
    {
        lock (gate) return count == 0 ? Task.CompletedTask : (zero ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }
}
