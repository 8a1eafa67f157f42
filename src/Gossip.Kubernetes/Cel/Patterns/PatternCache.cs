using System.Collections.Concurrent;

namespace Gossip.Kubernetes.Cel.Patterns;

/// <summary>The compiled patterns of schemas and rules. Thread-safe.</summary>
static class PatternCache
{
    /// <summary>Patterns may come from objects, so the cache is emptied when it holds this much.</summary>
    const long MaxBytes = 8 << 20;

    static readonly ConcurrentDictionary<string, Pattern> Compiled = new();
    static long cachedBytes;

    /// <exception cref="Values.CelException">It is not valid.</exception>
    public static Pattern Get(string source, Meter meter)
    {
        if (Compiled.TryGetValue(source, out var known)) return known;
        var held = meter.Held;
        var pattern = new Pattern(PatternParser.Parse(source, meter), meter);
        var bytes = meter.Held - held + sizeof(char) * source.Length;
        if (bytes > MaxBytes) return pattern;
        if (Interlocked.Add(ref cachedBytes, bytes) > MaxBytes)
        {
            Compiled.Clear();
            Volatile.Write(ref cachedBytes, bytes);
        }
        return Compiled[source] = pattern;
    }
}
