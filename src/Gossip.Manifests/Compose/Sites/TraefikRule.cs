using System.Text.RegularExpressions;

namespace Gossip.Formats.Compose.Sites;

/// <summary>
/// Reads the rule of a Traefik router, in the syntax of version 2 or 3. It multiplies <c>&amp;&amp;</c> out over <c>||</c>, which leaves a
/// list of alternatives with one host and one path each.
/// </summary>
sealed partial class TraefikRule
{
    public const int MaxRoutes = 100;

    const int MaxDepth = 16;
    const string Supported = "use Host, PathPrefix and Path, joined by && and ||";

    readonly Queue<string> tokens;

    TraefikRule(string text) => tokens = new(Token().Matches(text).Select(match => match.Value));

    /// <summary>An alternative while it is being read.</summary>
    sealed record Match(string? Host = null, string? Path = null, bool IsExact = false);

    /// <exception cref="FormatException">Has the cause and the remedy, with the rule as their subject.</exception>
    public static SiteRoute[] Parse(string text)
    {
        var rule = new TraefikRule(text);
        var matches = rule.ReadAlternatives(depth: 0);
        if (rule.tokens.TryPeek(out var extra)) throw Unexpected(extra);
        if (matches.Exists(match => match.Host is null)) throw new FormatException("matches every host: add && Host(`shop.example`)");
        return [.. matches.Select(match => new SiteRoute(match.Host!, match.Path ?? "/", match.IsExact)).Distinct()];
    }

    List<Match> ReadAlternatives(int depth)
    {
        var matches = ReadConjunction(depth);
        while (TryTake("||"))
        {
            matches.AddRange(ReadConjunction(depth));
            CheckCount(matches.Count);
        }
        return matches;
    }

    List<Match> ReadConjunction(int depth)
    {
        var matches = ReadTerm(depth);
        while (TryTake("&&"))
        {
            var others = ReadTerm(depth);
            CheckCount(matches.Count * others.Count);
            matches = [.. matches.SelectMany(_ => others, Combine)];
        }
        return matches;
    }

    List<Match> ReadTerm(int depth)
    {
        if (depth > MaxDepth) throw new FormatException($"has more than {MaxDepth} levels of parentheses: simplify it");
        if (TryTake("!")) throw new FormatException($"has a negation, which an Ingress cannot match: {Supported}");
        var matches = TryTake("(") ? ReadAlternatives(depth + 1) : ReadMatcher();
        Expect(")");
        return matches;
    }

    List<Match> ReadMatcher()
    {
        var name = Take();
        if (!char.IsAsciiLetter(name[0])) throw Unexpected(name);
        Expect("(");
        List<Match> matches = [];
        do
        {
            var quoted = Take();
            if (quoted is not ['`' or '"', .. var argument, _]) throw Unexpected(quoted);
            matches.Add(MatchOf(name, argument));
            CheckCount(matches.Count);
        }
        while (TryTake(","));
        return matches;
    }

    static Match MatchOf(string matcher, string argument) => matcher.ToLowerInvariant() switch
    {
        "host" or "hostheader" => new Match(Host: HostOf(argument)),
        "pathprefix" => new Match(Path: PathOf(argument)),
        "path" => new Match(Path: PathOf(argument), IsExact: true),
        _ => throw new FormatException($"has the matcher {matcher}, which an Ingress lacks: {Supported}"),
    };

    static string HostOf(string argument)
    {
        var host = argument.TrimEnd('.').ToLowerInvariant();
        return SiteRoute.WhyNoHost(host) is { } problem ? throw new FormatException(problem) : host;
    }

    /// <exception cref="FormatException">It is a pattern, or has an encoding.</exception>
    public static string PathOf(string argument) => PlainPath().IsMatch(argument)
        ? argument
        : throw new FormatException($"has '{argument}' where a path belongs: start it with /, and use letters, digits and - . _ ~ @ :");

    static Match Combine(Match one, Match other)
    {
        var hasTwoHosts = one.Host is not null && other.Host is not null;
        var hasTwoPaths = one.Path is not null && other.Path is not null;
        if (hasTwoHosts || hasTwoPaths) throw new FormatException("joins two hosts or two paths with &&: join them with ||");
        return new Match(one.Host ?? other.Host, one.Path ?? other.Path, one.IsExact || other.IsExact);
    }

    static void CheckCount(int count)
    {
        if (count > MaxRoutes) throw new FormatException($"has more than {MaxRoutes} pairs of host and path: split it into routers");
    }

    string Take() => tokens.TryDequeue(out var token) ? token : throw new FormatException("is incomplete: write Host(`shop.example`)");

    bool TryTake(string token) => tokens.TryPeek(out var next) && next == token && tokens.TryDequeue(out _);

    void Expect(string token)
    {
        var next = Take();
        if (next != token) throw Unexpected(next);
    }

    static FormatException Unexpected(string token) => new($"has an unexpected {token}: write Host(`shop.example`) && PathPrefix(`/api`)");

    [GeneratedRegex("""`[^`]*`|"[^"]*"|&&|\|\||\w+|\S""")]
    private static partial Regex Token();

    [GeneratedRegex(@"^/[A-Za-z0-9\-._~@:/]*\z")]
    private static partial Regex PlainPath();
}
