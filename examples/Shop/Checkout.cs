using Gossip;

namespace Shop;

public sealed record Order(string Id, string Account, string Product);

public sealed record Receipt(string OrderId, int Cents);

/// <summary>Handles one item of the queue. If it throws, the item is retried, and at last becomes a dead letter.</summary>
sealed class Checkout(IGossipLocks locks, Prices prices, Database database) : IQueueHandler<Order, Receipt>
{
    public static readonly QueueName<Order, Receipt> Queue = new("checkout");

    public async Task<Receipt> HandleAsync(Order item, QueueContext context, CancellationToken stop)
    {
        var cents = prices.Of(item.Product) ?? throw new InvalidOperationException($"There is no product '{item.Product}'.");
        // In a partition, both sides can run the same key. The lock has one holder even then.
        await using var held = await locks.AcquireAsync($"account/{item.Account}", stop);
        return database.Save(new Receipt(item.Id, cents), item.Account, held.FencingToken);
    }
}
