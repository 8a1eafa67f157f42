using System.Text;

namespace Gossip.Ingress.Routing;

/// <summary>
/// The ways to read a request's path. Routing uses the normal form, as nginx does. The pod gets the path as it was sent and may read it
/// differently, so the access rules of every reading apply.
/// </summary>
static class RequestPath
{
    static readonly Func<string, string>[] Steps =
    [
        path => path.Split('#')[0], StripParameters, DecodeWithinSegments, Uri.UnescapeDataString, Uri.UnescapeDataString,
        path => path.Replace('\\', '/'), StripParameters, MergeSlashes, ResolveDots,
    ];

    /// <summary>Decoded, with <c>//</c> merged, and without dot segments.</summary>
    public static string Normalize(string raw) => IsPlain(raw) ? raw : ResolveDots(MergeSlashes(Uri.UnescapeDataString(raw)));

    /// <summary>What servers make of a path: each does some of the steps, and skips the others.</summary>
    public static IEnumerable<string> Readings(string raw)
    {
        if (IsPlain(raw)) return [];
        HashSet<string> readings = new(StringComparer.Ordinal) { raw };
        foreach (var step in Steps) readings.UnionWith([.. readings.Select(step)]);
        return readings;
    }

    /// <summary>Whether any reading has a <c>..</c> segment.</summary>
    public static bool Climbs(string raw) => Readings(raw).Any(reading => reading.Split('/').Contains(".."));

    /// <summary>Encodes what a decoded path cannot hold literally.</summary>
    public static string Escape(string decoded)
    {
        var text = new StringBuilder();
        foreach (var octet in Encoding.UTF8.GetBytes(decoded))
            if (char.IsAsciiLetterOrDigit((char)octet) || "/-._~!$&'()*+,;=:@".Contains((char)octet)) text.Append((char)octet);
            else text.Append('%').Append(Convert.ToHexString([octet]));
        return text.ToString();
    }

    static bool IsPlain(string path) => !path.AsSpan().ContainsAny(@"%\;#")
        && !path.Contains("//", StringComparison.Ordinal) && !path.Contains("/.", StringComparison.Ordinal);

    static string DecodeWithinSegments(string path) =>
        string.Join('/', path.Split('/').Select(part => Uri.UnescapeDataString(part).Replace("/", "%2F", StringComparison.Ordinal)));

    /// <summary>Java's servlet containers read <c>/a;x/b</c> as <c>/a/b</c>.</summary>
    static string StripParameters(string path) => string.Join('/', path.Split('/').Select(part => part.Split(';')[0]));

    static string MergeSlashes(string path)
    {
        var parts = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return $"/{string.Join('/', parts)}{(parts.Length > 0 && path.EndsWith('/') ? "/" : "")}";
    }

    /// <summary>RFC 3986, 5.2.4.</summary>
    static string ResolveDots(string path)
    {
        var parts = path.Split('/');
        List<string> kept = [];
        foreach (var part in parts.Skip(1))
            if (part is not ("." or "..")) kept.Add(part);
            else if (part == ".." && kept.Count > 0) kept.RemoveAt(kept.Count - 1);
        if (parts[^1] is "." or "..") kept.Add("");
        return $"/{string.Join('/', kept)}";
    }
}
