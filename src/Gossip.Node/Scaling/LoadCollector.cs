using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;

namespace Gossip.Node.Scaling;

/// <summary>
/// Sums a Service's load over all nodes. A request also carries the recent queries of this node's other autoscalers, which then use its
/// results. So a node gets about one request a second from this one, however many autoscalers there are. Thread-safe.
/// </summary>
sealed class LoadCollector(TimeProvider time)
{
    static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1), ForgetAfter = TimeSpan.FromSeconds(10);

    readonly Lock gate = new();
    readonly Dictionary<MetricQuery, Entry> entries = [];

    /// <param name="requestAll">Returns the readings of each node.</param>
    public Task<MetricReading> SumAsync(MetricQuery query, Func<ReadingsQuestion, Task<MetricReading[][]>> requestAll)
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            if (!entries.TryGetValue(query, out var entry)) entries.Add(query, entry = new Entry());
            entry.UsedAt = now;
            if (!IsStale(entry)) return entry.Sum!;

            foreach (var (unused, _) in entries.Where(one => time.GetElapsedTime(one.Value.UsedAt) > ForgetAfter)) entries.Remove(unused);
            var others = entries.Where(one => one.Value != entry && IsStale(one.Value)).Select(one => one.Key);
            var request = new ReadingsQuestion([.. others.Prepend(query).Take(ReadingsQuestion.MaxQueries)]);
            var responses = requestAll(request);
            foreach (var (index, included) in request.Queries.Index())
            {
                entries[included].Sum = AddAsync(responses, index);
                entries[included].RequestedAt = now;
            }
            return entry.Sum!;
        }
    }

    bool IsStale(Entry entry) => entry.Sum is null || time.GetElapsedTime(entry.RequestedAt) >= MaxAge;

    static async Task<MetricReading> AddAsync(Task<MetricReading[][]> responses, int index) =>
        Add(Array.ConvertAll(await responses.ConfigureAwait(false), readings => readings[index]));

    public static MetricReading Add(MetricReading[] parts)
    {
        var problem = parts.FirstOrDefault(part => part.Problem.Length > 0)?.Problem;
        return new MetricReading([.. parts.SelectMany(part => part.Values)], problem ?? "");
    }

    sealed class Entry
    {
        public long UsedAt { get; set; }
        public long RequestedAt { get; set; }
        public Task<MetricReading>? Sum { get; set; }
    }
}
