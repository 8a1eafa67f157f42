using System.Globalization;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Watching;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Api;

/// <summary>From which version a client reads, and how much.</summary>
/// <param name="Version">0 for any.</param>
/// <param name="Exact">That version, and no later one.</param>
/// <param name="Limit">0 for all.</param>
/// <param name="From">The place in the list of <paramref name="Version"/> at which the part begins.</param>
sealed record ReadOptions(ulong Version, bool Exact, int Limit, int From)
{
    const string NotOlderThan = "NotOlderThan";

    /// <summary>The options, or the answer that refuses them.</summary>
    /// <param name="number">What the version stands for, if it is that of an object.</param>
    public static (ReadOptions? Options, ApiAnswer? Refused) Read(IQueryCollection query, KindLife life, ulong? number)
    {
        var (text, from) = (query["resourceVersion"].ToString(), query["continue"].ToString());
        var match = query["resourceVersionMatch"].ToString();
        if (match is not ("" or "Exact" or NotOlderThan))
            return Refuse($"'{match}': must be Exact or {NotOlderThan}");
        if (match.Length > 0 && text.Length == 0)
            return Refuse("is forbidden unless resourceVersion is provided");
        if (match == "Exact" && text == "0")
            return Refuse("Exact is forbidden for resourceVersion \"0\"");
        if (Count(query["limit"].ToString()) is not { } limit)
            return (null, Statuses.BadRequest($"limit is '{query["limit"]}': must be a whole number"));
        if (from.Length > 0) return Continue(from, text, limit, life);
        if (!life.TryRead(text, out var version)) return (null, NoVersion(text));
        return (version ?? number) is { } known ? (new ReadOptions(known, match == "Exact", limit, 0), null) : (null, Foreign(text));
    }

    static (ReadOptions? Options, ApiAnswer? Refused) Refuse(string why) =>
        (null, Statuses.InvalidOptions("ListOptions", "resourceVersionMatch", why));

    public static ApiAnswer NoVersion(string text) =>
        Statuses.BadRequest($"resourceVersion is '{text}': must be a version from a list or an object, 0, or empty");

    /// <summary>Versions of lists are of one node and of its present start: see docs/reference/conformance.md.</summary>
    public static ApiAnswer Foreign(string version) =>
        Statuses.Expired($"too old resource version: {version} is too old, of another kind, or of a node that is gone: list again");

    public static ApiAnswer TooOld(string version) => Statuses.Expired($"too old resource version: {version}: list again");

    /// <summary>What <see cref="Continue"/> reads.</summary>
    public static string TokenOf(string version, int from) => string.Create(CultureInfo.InvariantCulture, $"{version}-{from}");

    static (ReadOptions? Options, ApiAnswer? Refused) Continue(string token, string text, int limit, KindLife life)
    {
        if (text is not ("" or "0"))
            return (null, Statuses.BadRequest("specifying resource version is not allowed when using continue"));
        var parts = token.Split('-');
        if (parts.Length != 2 || !life.TryRead(parts[0], out var version) || Count(parts[1]) is not { } from || from == 0)
            return (null, Statuses.BadRequest("continue key is not valid: use the one from the previous page"));
        return version is > 0
            ? (new ReadOptions(version.Value, true, limit, from), null)
            : (null, Statuses.Expired("the provided continue parameter is of a node that has stopped or restarted: "
                + "start a new list without the continue parameter"));
    }

    static int? Count(string text) =>
        text.Length == 0 ? 0
        : long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var count) && count >= 0
            ? (int)Math.Min(count, int.MaxValue)
            : null;
}
