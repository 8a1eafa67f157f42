using Gossip.Kubernetes.Cel.Patterns;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary><c>matches</c>, and Kubernetes' regex library.</summary>
static class Regexes
{
    public static void AddTo(Functions table)
    {
        table.Add("string matches(string) bool", Matches);
        table.Add("matches(string,string) bool", Matches);
        table.Add("string find(string) string", a => Find(a).FirstOrDefault(""));
        table.Add("string findAll(string) list:string", a => new CelList([.. Find(a)]));
        table.Add("string findAll(string,int) list:string", a =>
            new CelList([.. Find(a).TakeWhile((_, found) => a.Int(2) < 0 || found < a.Int(2))]));
    }

    static object Matches(Arguments a) => PatternCache.Get(a.Text(1), a.Meter).IsMatch(a.Text(0), a.Meter);

    static IEnumerable<string> Find(Arguments a) => PatternCache.Get(a.Text(1), a.Meter).FindAll(a.Text(0), a.Meter);
}
