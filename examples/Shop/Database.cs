namespace Shop;

/// <summary>
/// Stands for the shop's real database. It is in memory, so each process has its own, and the tests give all hosts the same one.
/// </summary>
public sealed class Database
{
    readonly Lock gate = new();
    readonly Dictionary<string, long> fences = [];
    readonly Dictionary<string, Receipt> receipts = [];
    readonly HashSet<string> mailed = [];
    readonly List<Report> reports = [];
    readonly Dictionary<string, int> prices = new() { ["tea"] = 450, ["pot"] = 2900 };

    public IReadOnlyList<Receipt> Receipts => Read(() => receipts.Values.ToArray());
    public IReadOnlyList<Receipt> Unmailed => Read(() => receipts.Values.Where(receipt => !mailed.Contains(receipt.OrderId)).ToArray());
    public IReadOnlyList<Report> Reports => Read(reports.ToArray);
    public IReadOnlyDictionary<string, int> Prices => Read(() => prices.ToDictionary());

    public void SetPrice(string product, int cents)
    {
        lock (gate) prices[product] = cents;
    }

    /// <summary>Keeps the first receipt of an order, because a queue may run an item twice.</summary>
    public Receipt Save(Receipt receipt, string account, long fencingToken)
    {
        lock (gate)
        {
            CheckFence($"account/{account}", fencingToken);
            return receipts.TryAdd(receipt.OrderId, receipt) ? receipt : receipts[receipt.OrderId];
        }
    }

    public void MarkMailed(Receipt receipt, long fencingToken)
    {
        lock (gate)
        {
            CheckFence("outbox", fencingToken);
            mailed.Add(receipt.OrderId);
        }
    }

    public void Save(Report report)
    {
        lock (gate) reports.Add(report);
    }

    /// <summary>A holder that was paused does not know that it has lost its lock. Only the store can reject its late write.</summary>
    void CheckFence(string resource, long token)
    {
        if (token < fences.GetValueOrDefault(resource)) throw new InvalidOperationException($"A later holder has written to {resource}.");
        fences[resource] = token;
    }

    T Read<T>(Func<T> read)
    {
        lock (gate) return read();
    }
}
