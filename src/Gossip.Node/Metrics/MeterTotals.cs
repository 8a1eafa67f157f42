using System.Diagnostics.Metrics;

namespace Gossip.Node.Metrics;

/// <summary>
/// Keeps the totals of one meter's instruments from its start, so that the first scrape finds them. Instruments themselves keep
/// nothing. It has no timer, and a measurement of a known series allocates nothing. Thread-safe.
/// </summary>
sealed class MeterTotals : IDisposable
{
    /// <summary>Of one instrument. Some labels are names that an app chooses; measurements of further series are dropped.</summary>
    public const int MaxSeries = 1000;

    readonly MeterListener listener = new();
    readonly List<Totals> all = [];
    readonly Lock scraping = new();

    public MeterTotals(Meter meter)
    {
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter != meter) return;
            var totals = new Totals(instrument);
            lock (all) all.Add(totals);
            listener.EnableMeasurementEvents(instrument, totals);
        };
        listener.SetMeasurementEventCallback<int>(static (_, value, tags, totals) => ((Totals)totals!).Add(value, tags));
        listener.SetMeasurementEventCallback<long>(static (_, value, tags, totals) => ((Totals)totals!).Add(value, tags));
        listener.SetMeasurementEventCallback<double>(static (_, value, tags, totals) => ((Totals)totals!).Add(value, tags));
        listener.Start();
    }

    /// <summary>The names of the instruments in Prometheus, also of those without a sample yet.</summary>
    public IEnumerable<string> Names => Snapshot().Select(totals => NameOf(totals.Instrument));

    /// <summary>Shows an instrument without labels from zero, so that its first increase is seen as one.</summary>
    public T FromZero<T>(T instrument) where T : Instrument
    {
        Array.Find(Snapshot(), totals => totals.Instrument == instrument)?.Begin();
        return instrument;
    }

    public void Write(MetricsText text)
    {
        lock (scraping)
        {
            var instruments = Snapshot();
            foreach (var totals in instruments.Where(totals => totals.Instrument.IsObservable)) totals.Clear();
            listener.RecordObservableInstruments();
            foreach (var totals in instruments) totals.Write(text);
        }
    }

    public void Dispose() => listener.Dispose();

    Totals[] Snapshot()
    {
        lock (all) return [.. all];
    }

    /// <summary>As OpenTelemetry's exporter names it, so the same queries work for a host app that uses that.</summary>
    static string NameOf(Instrument instrument)
    {
        var name = instrument.Name.Replace('.', '_');
        if (instrument.Unit == "s") name += "_seconds";
        if (instrument.Unit == "By" && !name.Contains("_bytes", StringComparison.Ordinal)) name += "_bytes";
        return instrument is Counter<long> or ObservableCounter<long> ? $"{name}_total" : name;
    }

    sealed class Series(byte[] labels, int buckets)
    {
        public byte[] Labels => labels;
        public double Sum { get; set; }

        /// <summary>Of a histogram: the measurements in each bucket alone. The last has no upper bound.</summary>
        public long[] Counts { get; } = buckets == 0 ? [] : new long[buckets];
    }

    sealed class Totals(Instrument instrument)
    {
        readonly IReadOnlyList<double>? bounds = (instrument as Histogram<double>)?.Advice?.HistogramBucketBoundaries;
        readonly Dictionary<(object?, object?, object?), Series> series = [];

        public Instrument Instrument => instrument;

        public void Begin()
        {
            lock (series) Find([]);
        }

        public void Clear()
        {
            lock (series) series.Clear();
        }

        public void Add(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            lock (series)
            {
                if (Find(tags) is not { } found) return;
                found.Sum += value;
                if (bounds is null) return;
                var bucket = 0;
                while (bucket < bounds.Count && value > bounds[bucket]) bucket++;
                found.Counts[bucket]++;
            }
        }

        public void Write(MetricsText text)
        {
            var name = NameOf(instrument);
            var type = bounds is not null ? "histogram" : name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge";
            text.Family(name, type, instrument.Description ?? instrument.Name);
            lock (series)
                foreach (var one in series.Values)
                {
                    if (bounds is null) text.Sample(one.Labels, one.Sum);
                    else WriteHistogram(text, name, one, bounds);
                }
        }

        static void WriteHistogram(MetricsText text, string name, Series one, IReadOnlyList<double> bounds)
        {
            long count = 0;
            text.Name($"{name}_bucket");
            foreach (var (inBucket, bound) in one.Counts.Zip(bounds.Append(double.PositiveInfinity)))
                text.Series(one.Labels).Label("le", MetricsText.Format(bound)).Value(count += inBucket);
            text.Name($"{name}_sum");
            text.Sample(one.Labels, one.Sum);
            text.Name($"{name}_count");
            text.Sample(one.Labels, count);
        }

        /// <summary>An instrument always has the same tags in the same order, three at most, so their values name a series.</summary>
        Series? Find(ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var key = (ValueAt(tags, 0), ValueAt(tags, 1), ValueAt(tags, 2));
            if (series.TryGetValue(key, out var found) || series.Count == MaxSeries) return found;
            var labels = new (string, string)[Math.Min(tags.Length, 3)];
            for (var i = 0; i < labels.Length; i++) labels[i] = (tags[i].Key, $"{tags[i].Value}");
            return series[key] = new Series(MetricsText.Encode(labels), bounds?.Count + 1 ?? 0);
        }

        static object? ValueAt(ReadOnlySpan<KeyValuePair<string, object?>> tags, int at) => at < tags.Length ? tags[at].Value : null;
    }
}
