using System.Collections.Concurrent;
using Gossip.Kubernetes.Cel.Patterns;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary><c>matches</c>, and Kubernetes' regex library.</summary>
static class Regexes
{
    /// <summary>Patterns may come from objects, so the cache is emptied when it holds this many instructions: about 10 MB.</summary>
    const int MaxCached = 200_000;

    static readonly ConcurrentDictionary<string, Pattern> Cache = new();
    static int cached;

    public static void AddTo(Functions table)
    {
        table.Add("string matches(string) bool", a => Find(a).Any());
        table.Add("matches(string,string) bool", a => Find(a).Any());
        table.Add("string find(string) string", a => Find(a).FirstOrDefault(""));
        table.Add("string findAll(string) list:string", a => new CelList([.. Find(a)]));
        table.Add("string findAll(string,int) list:string", a =>
            new CelList([.. Find(a).TakeWhile((_, found) => a.Int(2) < 0 || found < a.Int(2))]));
    }

    public static bool IsValid(string pattern)
    {
        try
        {
            // Not compiled: a short pattern can have a long program, which only an evaluation's budget may pay for.
            return Pattern.Fits(PatternParser.Parse(pattern));
        }
        catch (CelException)
        {
            return false;
        }
    }

    static IEnumerable<string> Find(Arguments a) => Compile(a.Text(1), a.Budget).FindAll(a.Text(0), a.Budget);

    static Pattern Compile(string source, CostBudget budget)
    {
        if (Cache.TryGetValue(source, out var known)) return known;
        budget.Visit(source.Length);
        var pattern = new Pattern(PatternParser.Parse(source), budget);
        if (Interlocked.Add(ref cached, pattern.Size + source.Length) > MaxCached)
        {
            Cache.Clear();
            Volatile.Write(ref cached, 0);
        }
        return Cache[source] = pattern;
    }
}
