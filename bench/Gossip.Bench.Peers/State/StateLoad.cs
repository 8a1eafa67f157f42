namespace Gossip.Bench.Peers.State;

/// <summary>The writers, which are the same for every system. Each waits for its write to return before the next.</summary>
static class StateLoad
{
    const int Writers = 48, KeysOfEach = 100;

    static long writes;
    static Task? writing;

    /// <summary>Writes until a write fails, and then fails.</summary>
    /// <param name="write">Takes the writer's number, a key that no other writer uses, and the value.</param>
    public static async Task RunAsync(Func<int, string, string, Task> write)
    {
        var writers = Enumerable.Range(0, Writers).Select(writer => Task.Run(async () =>
        {
            for (var key = 0; ; key = (key + 1) % KeysOfEach)
            {
                await write(writer, $"writer-{writer}/{key}", Payload.Next());
                Interlocked.Increment(ref writes);
            }
        }));
        await (writing = Task.WhenAny(writers).Unwrap());
    }

    /// <summary>Responds to any command with the number of writes so far, or ends the host if one has failed.</summary>
    public static Task ServeAsync() => HostProcess.ServeAsync(async _ =>
    {
        if (writing is { IsFaulted: true } failed) await failed;
        return $"{Volatile.Read(ref writes)}";
    });
}
