using System.Text.Json.Nodes;
using Gossip.Images;
using Gossip.Images.Formats;
using Gossip.Images.Pushed;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Registry;

/// <summary>One authorized request, whose repository has a valid name.</summary>
sealed record RegistryCall(HttpContext Context, RegistryPath Path, Permissions Permissions, ImageService Images)
{
    public HttpRequest Request => Context.Request;
    public HttpResponse Response => Context.Response;
    public CancellationToken Aborted => Context.RequestAborted;
    public string Repository => Path.Repository;
    public PushedImages Pushed => Images.Pushed;
    public bool IsHead => HttpMethods.IsHead(Request.Method);

    /// <summary>Null if it is absent or empty.</summary>
    public string? Query(string name) => Request.Query[name].ToString() is { Length: > 0 } value ? value : null;

    public static Digest ParseDigest(string? text) => Digest.TryParse(text)
        ?? throw RegistryError.DigestInvalid($"'{text}' is not a digest: write sha256: or sha512: and the hash in lower-case hex");

    /// <summary>The path's tag or digest, of an image that should exist.</summary>
    public string Reference() =>
        Path.Reference.Contains(':', StringComparison.Ordinal) ? ParseDigest(Path.Reference).ToString()
        : Repositories.IsTag(Path.Reference) ? Path.Reference
        : throw RegistryError.ManifestUnknown(Repository, Path.Reference);

    public void SetDigest(Digest digest) => Response.Headers["Docker-Content-Digest"] = digest.ToString();

    /// <param name="collection"><c>blobs</c> or <c>manifests</c>.</param>
    public void Created(string collection, Digest digest)
    {
        SetDigest(digest);
        Response.Headers.Location = $"/v2/{Repository}/{collection}/{digest}";
        Response.StatusCode = StatusCodes.Status201Created;
    }

    /// <summary>Sets the headers of content that its digest names.</summary>
    /// <returns>False if the client has it already.</returns>
    public bool Describe(string mediaType, Digest digest, long size)
    {
        SetDigest(digest);
        Response.Headers.ETag = $"\"{digest}\"";
        Response.Headers.CacheControl = "no-cache, private";
        if (Request.Headers.IfNoneMatch == Response.Headers.ETag)
        {
            Response.StatusCode = StatusCodes.Status304NotModified;
            return false;
        }
        (Response.ContentType, Response.ContentLength) = (mediaType, size);
        return true;
    }

    public Task WriteAsync(JsonObject body, string mediaType = "application/json") =>
        AnswerWriter.WriteAsync(Context, new ApiAnswer(StatusCodes.Status200OK, body) { ContentType = mediaType });
}
