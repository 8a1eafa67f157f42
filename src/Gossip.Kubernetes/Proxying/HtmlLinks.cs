using System.IO.Compression;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Proxying;

/// <summary>Rewrites the links of a proxied page, so that a browser follows them through the proxy too.</summary>
static partial class HtmlLinks
{
    /// <summary>A page is held in memory. A longer one is sent as it is.</summary>
    const int MaxBytes = 4 << 20;

    /// <summary>The pod chooses the number of links, and the client the length of their prefix.</summary>
    const int MaxGrowth = 4 << 20;

    public static bool CanRewrite(HttpRequest request, HttpResponseMessage response) =>
        string.Equals(response.Content.Headers.ContentType?.MediaType, "text/html", StringComparison.OrdinalIgnoreCase)
        && response.Content.Headers.ContentEncoding.ToArray() is [] or ["gzip"] && !HttpMethods.IsHead(request.Method)
        && (int)response.StatusCode is >= 200 and not (204 or 205 or 206 or 304); // These have no body, or only a part of one.

    public static async Task SendAsync(HttpContent content, HttpResponse response, Func<string, string> rewrite, CancellationToken ct)
    {
        var received = await content.ReadAsStreamAsync(ct);
        await using var page = content.Headers.ContentEncoding.Count > 0 ? new GZipStream(received, CompressionMode.Decompress) : received;
        using var start = new MemoryStream();
        var buffer = new byte[16 << 10];
        while (start.Length <= MaxBytes && await page.ReadAsync(buffer, ct) is > 0 and var read) start.Write(buffer, 0, read);

        response.Headers.Remove("Content-Encoding");
        response.ContentLength = null;
        // Latin-1 keeps every byte, whatever the page's encoding is.
        var bytes = start.Length > MaxBytes ? start.ToArray()
            : Encoding.Latin1.GetBytes(Rewrite(Encoding.Latin1.GetString(start.GetBuffer(), 0, (int)start.Length), rewrite));
        await response.Body.WriteAsync(bytes, ct);
        await page.CopyToAsync(response.Body, ct);
    }

    /// <summary>A page that would grow by more than <see cref="MaxGrowth"/> is left as it is.</summary>
    public static string Rewrite(string html, Func<string, string> rewrite)
    {
        var growth = 0;
        var rewritten = Markup().Replace(html, markup => growth <= MaxGrowth && markup.Groups["tag"] is { Success: true } tag
            ? Attribute().Replace(tag.Value, attribute => RewriteAttribute(attribute, Counted)) + markup.Value[tag.Length..]
            : markup.Value);
        return growth > MaxGrowth ? html : rewritten;

        string Counted(string link)
        {
            if (growth > MaxGrowth) return link;
            var changed = rewrite(link);
            growth += changed.Length - link.Length;
            return changed;
        }
    }

    static string RewriteAttribute(Match attribute, Func<string, string> rewrite)
    {
        if (attribute.Groups["name"].Value.ToLowerInvariant() is not ("href" or "src" or "action" or "formaction" or "poster" or "cite"
            or "data" or "background" or "manifest" or "longdesc" or "usemap" or "codebase")) return attribute.Value;
        var link = attribute.Groups["value"];
        var at = link.Index - attribute.Index;
        return attribute.Value[..at] + rewrite(link.Value) + attribute.Value[(at + link.Length)..];
    }

    const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.CultureInvariant;
    const string RestOfTag = """(?>[^>"']+|"[^"]*"?|'[^']*'?)*>?""";

    /// <summary>
    /// A comment, or a tag with the text that is no markup after it. What is never closed runs to the end, so the time stays linear.
    /// </summary>
    [GeneratedRegex(
        $@"<!--.*?(?:-->|\z)|(?<tag><(?<raw>script|style|textarea)\b{RestOfTag}).*?(?:</\k<raw>|\z)|(?<tag><[a-z]{RestOfTag})", Options)]
    private static partial Regex Markup();

    [GeneratedRegex(
        """(?<=[\s"'])(?<name>(?>[^\s"'=>]+))(?>\s*)=\s*(?:"(?<value>[^"]*)"?|'(?<value>[^']*)'?|(?<value>[^\s>]*))""", Options)]
    private static partial Regex Attribute();
}
