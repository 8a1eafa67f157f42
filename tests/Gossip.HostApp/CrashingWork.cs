using Gossip.Node;

namespace Gossip.HostApp;

/// <summary>A shard that overflows its stack, and a queue whose item 0 fails fast, each beside a sound one.</summary>
static class CrashingWork
{
    public static void Declare(GossipOptions gossip, string host)
    {
        if (host == "crashing-shard")
            gossip.AddShards("parts", 2, async (shard, stop) =>
            {
                if (shard.Index == 0) Overflow();
                Console.WriteLine("sound");
                await Task.Delay(Timeout.Infinite, stop);
            });
        gossip.AddQueue<int>("items", async (item, _, stop) =>
        {
            await Task.Delay(item == 0 ? 1000 : 2000, stop);
            if (item == 0) Environment.FailFast("item 0 crashes its host");
            Console.WriteLine($"done {item}");
        });
    }

    public static async Task ListDeadAsync(IGossipQueues queues)
    {
        await foreach (var letter in queues.GetDeadLettersAsync("items")) Console.WriteLine($"dead {letter.Json}");
    }

    /// <summary>Large frames keep the runtime's report of the stack short.</summary>
    static int Overflow()
    {
        Span<byte> frame = stackalloc byte[16_384];
        return Overflow() + frame[0];
    }
}
