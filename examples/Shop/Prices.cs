using Gossip;

namespace Shop;

/// <summary>This host's cache of the price list.</summary>
sealed class Prices(Database database)
{
    readonly Lock loading = new();
    volatile IReadOnlyDictionary<string, int> cents = database.Prices;

    public int? Of(string product) => cents.TryGetValue(product, out var price) ? price : null;

    public void Load()
    {
        lock (loading) cents = database.Prices;
    }
}

/// <summary>Runs on every host. It reloads after each change, and every hour in case it has missed a broadcast.</summary>
sealed class PriceRefresher(Prices prices, IGossipBroadcast broadcast, TimeProvider time) : IWorkload
{
    public async Task RunAsync(WorkloadContext context, CancellationToken stop)
    {
        using var changes = broadcast.Subscribe<string>("prices");
        using var timer = time.CreateTimer(_ => prices.Load(), null, TimeSpan.Zero, TimeSpan.FromHours(1));
        await foreach (var _ in changes.ReadAllAsync(stop)) prices.Load();
    }
}
