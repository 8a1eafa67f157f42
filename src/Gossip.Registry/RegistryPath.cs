using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Registry;

enum Endpoint : byte
{
    Unknown,
    Version,
    Catalog,
    Tags,
    Referrers,
    Manifest,
    Blob,
    Uploads,
    Upload,

    // Extensions, for `gossip image`.
    Login,
    Images,
    Image,

    /// <summary>For `gossip apply`. Its repository is a namespace.</summary>
    Describe,
}

/// <summary>What a path under <c>/v2/</c> names. Its parts are not validated yet.</summary>
/// <param name="Reference">A tag, a digest or an upload's id.</param>
readonly record struct RegistryPath(Endpoint Endpoint, string Repository = "", string Reference = "")
{
    /// <summary>From the end, because a repository's name may itself have parts such as <c>blobs</c>.</summary>
    public static RegistryPath? Parse(string? path)
    {
        if (path is not ("/v2" or ['/', 'v', '2', '/', ..])) return null;
        return path.Split('/')[2..] switch
        {
            [] or [""] => new(Endpoint.Version),
            ["_catalog"] => new(Endpoint.Catalog),
            ["_gossip", "login"] => new(Endpoint.Login),
            ["_gossip", "images"] => new(Endpoint.Images),
            [var @namespace, "_gossip", "describe"] => new(Endpoint.Describe, @namespace),
            [.. var name, "_gossip", "images", var reference] => Of(Endpoint.Image, name, reference),
            [.. var name, "blobs", "uploads"] => Of(Endpoint.Uploads, name),
            [.. var name, "blobs", "uploads", var id] => Of(id.Length == 0 ? Endpoint.Uploads : Endpoint.Upload, name, id),
            [.. var name, "blobs", var digest] => Of(Endpoint.Blob, name, digest),
            [.. var name, "manifests", var reference] => Of(Endpoint.Manifest, name, reference),
            [.. var name, "referrers", var digest] => Of(Endpoint.Referrers, name, digest),
            [.. var name, "tags", "list"] => Of(Endpoint.Tags, name),
            _ => new RegistryPath(Endpoint.Unknown),
        };

        static RegistryPath Of(Endpoint endpoint, string[] name, string reference = "") =>
            string.Join('/', name) is { Length: > 0 } repository ? new(endpoint, repository, reference) : new(Endpoint.Unknown);
    }

    public Permission PermissionFor(HttpRequest request) => (Endpoint, request.Method) switch
    {
        (Endpoint.Unknown or Endpoint.Version, _) => new Permission("get", Path: "/v2/"),
        (Endpoint.Catalog or Endpoint.Login or Endpoint.Images, _) => new Permission("get", Path: request.Path.Value!),
        // The node calls a registry with the namespace's pull secrets, as it does for anyone who may start a workload there.
        (Endpoint.Describe, _) => new Permission("create", "apps", "deployments", Repository),
        (Endpoint.Uploads or Endpoint.Upload, _) => Repositories.PermissionTo(Repositories.Push, Repository),
        (_, "GET" or "HEAD") => Repositories.PermissionTo(Repositories.Pull, Repository),
        (_, "DELETE") => Repositories.PermissionTo(Repositories.Delete, Repository),
        _ => Repositories.PermissionTo(Repositories.Push, Repository),
    };
}
