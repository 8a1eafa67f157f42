using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore;

/// <summary>The URL of a request that is forwarded over plain HTTP.</summary>
static partial class PlainHttpUrl
{
    /// <summary>The path and query, escaped so that the next server decodes them as this one did.</summary>
    public static string TargetOf(OriginalRequest request) => request.RawTarget is ['/', ..] raw
        ? raw.Replace("\\", "%5C", StringComparison.Ordinal).Replace("#", "%23", StringComparison.Ordinal)
        : new PathString(LiteralPercent().Replace(request.PathBase + request.Path, "%25")).Add(new QueryString(request.Query));

    [GeneratedRegex("%(?!2[Ff])")]
    private static partial Regex LiteralPercent();
}
