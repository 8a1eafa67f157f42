using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Images.Formats;
using Gossip.Images.Pushed;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Access;
using Gossip.Kubernetes.Security.Tokens;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Registry;

/// <summary>What <c>gossip image</c> needs beyond the specification, under the extension name <c>_gossip</c>.</summary>
static class ImageEndpoints
{
    const int MaxUsersShown = 5;

    public static Task LoginAsync(RegistryCall call, DateTimeOffset now)
    {
        var caller = call.Permissions.Caller;
        var body = new JsonObject { ["user"] = caller.Name };
        if (call.Context.Features.Get<ApiSecurity>() is { } security
            && new LoginTokens(security, call.Context.Features.GetRequiredFeature<ModuleRequest>().Module).Issue(call.Context, caller, now)
                is var (token, expires))
            (body["token"], body["expires"]) = (token, expires.UtcDateTime);
        return call.WriteAsync(body);
    }

    /// <summary>One entry for each tag, and one for each image that has no tag and is not part of an index.</summary>
    public static async Task ListAsync(RegistryCall call)
    {
        var (catalog, images) = (await call.Pushed.CatalogAsync(call.Aborted), new JsonArray());
        var tags = catalog.AllTags.ToLookup(tag => (tag.Repository, tag.Digest), tag => tag.Tag);
        var repositories = catalog.All.GroupBy(manifest => manifest.Repository).Where(each => call.Permissions.MayPull(each.Key));
        foreach (var repository in repositories.OrderBy(each => each.Key, StringComparer.Ordinal))
        {
            var manifests = repository.ToDictionary(each => each.Digest);
            var children = repository.SelectMany(each => each.Children).ToHashSet();
            foreach (var image in repository.OrderByDescending(each => each.PushedAt))
                foreach (var tag in tags[(repository.Key, image.Digest)].Order(StringComparer.Ordinal).DefaultIfEmpty(""))
                    if (tag.Length > 0 || !children.Contains(image.Digest))
                        images.Add((JsonNode)EntryOf(image, tag, PartsOf([image.Digest], manifests).Values, catalog));
        }
        await call.WriteAsync(new JsonObject { ["images"] = images });
    }

    /// <summary>What the name in <c>image</c> leads to, in any registry, under the pull policy in <c>policy</c>.</summary>
    public static async Task DescribeAsync(RegistryCall call, GossipNode? node)
    {
        var running = node?.Current ?? throw RegistryError.Unavailable("the node is stopping: try another");
        var policy = Enum.TryParse<PullPolicy>(call.Query("policy"), out var named) ? named : PullPolicy.IfNotPresent;
        try
        {
            var query = new ImageQuery(call.Repository, call.Query("image") ?? "", policy);
            await call.WriteAsync((await running.DescribeImageAsync(query, call.Aborted)).ToJson());
        }
        catch (ImageUnavailable absent)
        {
            throw new RegistryError(StatusCodes.Status404NotFound, "MANIFEST_UNKNOWN", absent.Message);
        }
    }

    public static async Task RemoveAsync(RegistryCall call)
    {
        var reference = call.Reference();
        var found = await call.Pushed.FindAsync(call.Repository, reference, call.Aborted)
            ?? throw RegistryError.ManifestUnknown(call.Repository, reference);
        var catalog = await call.Pushed.CatalogAsync(call.Aborted);
        var isLost = LostBy(catalog, found, reference);
        if (call.Query("force") != "true" && ImageUsers.Of(catalog.View, call.Repository, isLost).ToArray() is { Length: > 0 } users)
            throw RegistryError.Denied(
                $"it is used by {Describe(users, call.Permissions)}, whose new pods could not start. Pass --force to remove it anyway",
                StatusCodes.Status409Conflict);
        var response = new JsonObject { ["digest"] = found.Digest.ToString() };
        // Only a warning, or no image could be removed until ten later ones were rolled out.
        if (ImageUsers.AfterRollback(catalog.View, call.Repository, isLost).ToArray() is { Length: > 0 } earlier)
            response["warning"] = $"an older revision of {Describe(earlier, call.Permissions)} names it. Push it again before a rollback";
        await call.Pushed.RemoveAsync(call.Repository, reference, call.Aborted);
        await call.WriteAsync(response);
    }

    static JsonObject EntryOf(PushedManifest image, string tag, IReadOnlyCollection<PushedManifest> parts, ImageCatalog catalog) => new()
    {
        ["image"] = $"{PushedImages.Registry}/{image.Repository}{(tag.Length > 0 ? $":{tag}" : $"@{image.Digest}")}",
        ["repository"] = image.Repository,
        ["tag"] = tag,
        ["digest"] = image.Digest.ToString(),
        ["size"] = parts.SelectMany(part => part.Blobs).DistinctBy(blob => blob.Digest).Sum(blob => blob.Size),
        ["pushedAt"] = image.PushedAt.UtcDateTime,
        ["copies"] = parts.Min(catalog.LiveCopies),
        ["manifests"] = new JsonArray([.. parts.Select(part => new JsonObject
        {
            ["digest"] = part.Digest.ToString(),
            ["holders"] = new JsonArray([.. catalog.CopiesOf(part).Live.Select(node => (JsonNode)node.Member.Card.Name)]),
        })]),
    };

    /// <summary>Whether a name in the image's repository would no longer resolve.</summary>
    static Func<ImageName, bool> LostBy(ImageCatalog catalog, PushedManifest image, string reference)
    {
        var (digest, tags) = (image.Digest, catalog.Tags(image.Repository).ToArray());
        var manifests = catalog.Manifests(image.Repository).ToDictionary(each => each.Digest);
        var isByDigest = reference == digest.ToString();
        var lostTags = tags.Where(each => isByDigest && each.Digest == digest).Select(each => each.Tag).Append(reference).ToHashSet();
        var kept = PartsOf(tags.Where(each => !lostTags.Contains(each.Tag)).Select(each => each.Digest), manifests).Keys;
        var lost = PartsOf([digest], manifests).Keys.Append(digest).Except(kept).ToHashSet();
        if (isByDigest)
        {
            // An index is of no use without one of its entries.
            lost.UnionWith(manifests.Where(each => each.Value.Children.Contains(digest)).Select(each => each.Key).Append(digest));
            lostTags.UnionWith(tags.Where(each => lost.Contains(each.Digest)).Select(each => each.Tag));
        }
        return name =>
            Digest.TryParse(name.Digest) is { } named ? lost.Contains(named) : lostTags.Contains(name.Tag is "" ? "latest" : name.Tag);
    }

    /// <summary>These manifests, and those that they list.</summary>
    static Dictionary<Digest, PushedManifest> PartsOf(IEnumerable<Digest> roots, Dictionary<Digest, PushedManifest> manifests)
    {
        var (parts, next) = (new Dictionary<Digest, PushedManifest>(), new Stack<Digest>(roots));
        while (next.TryPop(out var digest))
            if (manifests.TryGetValue(digest, out var manifest) && parts.TryAdd(digest, manifest))
                foreach (var child in manifest.Children) next.Push(child);
        return parts;
    }

    /// <summary>Names only the workloads whose pods the caller may see.</summary>
    static string Describe(ObjectName[] users, Permissions permissions)
    {
        List<string> shown = [.. users.Where(user => permissions.Allow(new Permission("list", Resource: "pods", Namespace: user.Namespace)))
            .Take(MaxUsersShown).Select(user => $"{user.Kind} {user.Namespace}/{user.Name}")];
        if (users.Length - shown.Count is > 0 and var rest) shown.Add(rest == 1 ? "another workload" : $"{rest} other workloads");
        return string.Join(", ", shown);
    }
}
