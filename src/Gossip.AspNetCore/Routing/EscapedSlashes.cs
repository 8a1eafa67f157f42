using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Gossip.AspNetCore;

/// <summary>The server decodes everything but %2F, so only the raw target tells an escaped "/" in a key from an escaped "%2F".</summary>
static partial class EscapedSlashes
{
    public static void Decode(RouteValueDictionary values, string name, RoutePattern pattern, string rawTarget)
    {
        if (values[name] is not string key || !key.Contains("%2F", StringComparison.OrdinalIgnoreCase)) return;
        values[name] = Decode(key, CountFromKeyOn(values, name, pattern), rawTarget);
    }

    static int CountFromKeyOn(RouteValueDictionary values, string name, RoutePattern pattern) => pattern.Parameters
        .SkipWhile(parameter => !parameter.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
        .Sum(parameter => Slash().Count(values[parameter.Name] as string ?? ""));

    static string Decode(string key, int slashesFromKeyOn, string rawTarget)
    {
        var sources = new Queue<Match>(SourceOfSlash().Matches(rawTarget.Split('?')[0]).TakeLast(slashesFromKeyOn));
        return Slash().Replace(key, found => sources.TryDequeue(out var source) && source.Length > found.Length ? found.Value : "/");
    }

    [GeneratedRegex("%2[Ff]")]
    private static partial Regex Slash();

    [GeneratedRegex("%(25)?(2|%32)([Ff]|%[46]6)")]
    private static partial Regex SourceOfSlash();
}
