using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Images.Formats;
using Microsoft.AspNetCore.Http;

namespace Gossip.Registry;

/// <summary>Repositories, tags and referrers, in pages.</summary>
static class ListEndpoints
{
    /// <summary>Clients read a page of referrers as they read a manifest. This leaves room for the index around the entries.</summary>
    const int ReferrerPageBytes = Manifest.MaxBytes - 1024;

    public static async Task CatalogAsync(RegistryCall call)
    {
        var catalog = await call.Pushed.CatalogAsync(call.Aborted);
        await call.WriteAsync(new JsonObject { ["repositories"] = Page(call, catalog.Repositories.Where(call.Permissions.MayPull)) });
    }

    public static async Task TagsAsync(RegistryCall call)
    {
        var catalog = await call.Pushed.CatalogAsync(call.Aborted);
        if (!catalog.Manifests(call.Repository).Any()) throw RegistryError.NameUnknown(call.Repository);
        var tags = Page(call, catalog.Tags(call.Repository).Select(each => each.Tag));
        await call.WriteAsync(new JsonObject { ["name"] = call.Repository, ["tags"] = tags });
    }

    /// <summary>Never 404, which would tell a client that the registry has no such endpoint.</summary>
    public static async Task ReferrersAsync(RegistryCall call)
    {
        var subject = RegistryCall.ParseDigest(call.Path.Reference);
        // A media type has no spaces, so one was an unescaped plus sign.
        var (type, last) = (call.Query("artifactType")?.Replace(' ', '+'), call.Query("last"));
        var referrers = (await call.Pushed.CatalogAsync(call.Aborted)).Manifests(call.Repository)
            .Where(each => each.Subject == subject && string.CompareOrdinal(each.Digest.ToString(), last) > 0)
            .OrderBy(each => each.Digest.ToString(), StringComparer.Ordinal);
        var (page, bytes) = (new JsonArray(), 0);
        foreach (var referrer in referrers)
        {
            var entry = EntryOf(await call.Pushed.ReadManifestAsync(referrer, call.Aborted));
            if (type is not null && entry["artifactType"]?.ToString() != type) continue;
            if ((bytes += entry.ToJsonString().Length + 1) > ReferrerPageBytes && page.Count > 0)
            {
                LinkNext(call, (string)page[^1]!["digest"]!, "artifactType", type);
                break;
            }
            page.Add((JsonNode)entry);
        }
        if (type is not null) call.Response.Headers["OCI-Filters-Applied"] = "artifactType";
        await call.WriteAsync(
            new JsonObject { ["schemaVersion"] = 2, ["mediaType"] = MediaTypes.OciIndex, ["manifests"] = page }, MediaTypes.OciIndex);
    }

    static JsonObject EntryOf(Manifest manifest)
    {
        var json = JsonNode.Parse(manifest.Bytes.Span)!;
        var entry = new JsonObject
        {
            ["mediaType"] = manifest.Descriptor.MediaType,
            ["digest"] = manifest.Digest.ToString(),
            ["size"] = manifest.Descriptor.Size,
        };
        if ((json["artifactType"]?.ToString() is { Length: > 0 } own ? own : manifest.Config?.MediaType) is { } type)
            entry["artifactType"] = type;
        if (json["annotations"] is JsonObject annotations) entry["annotations"] = annotations.DeepClone();
        return entry;
    }

    static JsonArray Page(RegistryCall call, IEnumerable<string> names)
    {
        var (asked, last, count) = (call.Query("n"), call.Query("last"), int.MaxValue);
        if (asked is not null && !int.TryParse(asked, NumberStyles.None, CultureInfo.InvariantCulture, out count))
            throw RegistryError.Unsupported($"n={asked} is not a number of entries", StatusCodes.Status400BadRequest);
        string[] rest = [.. names.Where(name => string.CompareOrdinal(name, last) > 0).Order(StringComparer.Ordinal)];
        if (count > 0 && rest.Length > count) LinkNext(call, rest[count - 1], "n", asked);
        return [.. rest.Take(count).Select(name => (JsonNode)name)];
    }

    static void LinkNext(RegistryCall call, string last, string parameter, string? value)
    {
        var query = (value is null ? QueryString.Empty : QueryString.Create(parameter, value)).Add("last", last);
        call.Response.Headers.Link = $"<{call.Request.Path}{query}>; rel=\"next\"";
    }
}
