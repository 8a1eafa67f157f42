using Gossip.Core.Ports;
using Gossip.Node.Store;

namespace Gossip.Node.Loop;

/// <summary>Performs a node's writes to its item store.</summary>
static class ItemWriter
{
    /// <summary>Does not wait for the disk. In a sandbox it uses no other thread, so the order of turns is fixed.</summary>
    public static void Start(IItemStore? items, ItemWrite write, Action<ItemsWritten> respond)
    {
        if (items is MemoryItemStore memory)
        {
            memory.Write(write);
            respond(new ItemsWritten(null));
            return;
        }
        // Even after a bug the node gets its response, or it would never write again.
        _ = Task.Run(() => ((SqliteItemStore)items!).Write(write)).ContinueWith(
            written => respond(new ItemsWritten(written.Exception?.GetBaseException().Message ?? written.Result)),
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }
}
