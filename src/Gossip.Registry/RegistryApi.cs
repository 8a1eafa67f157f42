using Gossip.Images;
using Gossip.Images.Pushed;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Gossip.Registry;

/// <summary>The OCI distribution specification 1.1 under <c>/v2/</c>, over the cluster's pushed images. Thread-safe.</summary>
/// <param name="node">Null while it starts.</param>
sealed class RegistryApi(Func<GossipNode?> node, TimeProvider time, DiskSpace? disk = null) : IApiModule, IDisposable
{
    const string HowToLogIn = "run 'gossip image login', or log in with a token as the password";

    readonly Uploads uploads = new(time);

    public ModuleRequest? Match(HttpRequest request) =>
        RegistryPath.Parse(request.Path.Value) is { } path ? new ModuleRequest("registry", path.PermissionFor(request)) : null;

    public async Task HandleAsync(HttpContext context, Permissions permissions)
    {
        SetCommonHeaders(context.Response);
        try
        {
            var path = RegistryPath.Parse(context.Request.Path.Value)!.Value;
            if (path.Repository.Length > 0 && !Repositories.IsName(path.Repository))
                throw RegistryError.NameInvalid(
                    $"'{path.Repository}' is not a repository name: use lower-case letters and digits, joined by '.', '_', '-' or '/'");
            var images = ImageService.Of(node()) ?? throw RegistryError.Unavailable("the node is starting: try again in a moment");
            await RouteAsync(new RegistryCall(context, path, permissions, images));
        }
        catch (ConnectionResetException)
        {
            context.Abort();
        }
        catch (Exception failure) when (ErrorOf(failure) is { } error)
        {
            if (context.Response.HasStarted) context.Abort();
            else if (!context.RequestAborted.IsCancellationRequested) await AnswerWriter.WriteAsync(context, error.ToAnswer());
        }
    }

    public ApiAnswer Translate(HttpContext context, ApiAnswer error)
    {
        SetCommonHeaders(context.Response);
        var message = error.Body["message"]?.ToString() ?? "";
        if (error.Code == StatusCodes.Status401Unauthorized)
        {
            context.Response.Headers.WWWAuthenticate = "Basic realm=\"gossip\"";
            var hasCredentials = context.Request.Headers.Authorization.Count > 0 || context.Connection.ClientCertificate is not null;
            message = $"{(hasCredentials ? message : "authentication is required")}: {HowToLogIn}";
        }
        return RegistryError.Of(error.Code, message).ToAnswer() with { RetryAfter = error.RetryAfter };
    }

    public void Dispose() => uploads.Dispose();

    Task RouteAsync(RegistryCall call) => (call.Path.Endpoint, call.Request.Method) switch
    {
        (Endpoint.Version, "GET" or "HEAD") => call.WriteAsync([]),
        (Endpoint.Catalog, "GET") => ListEndpoints.CatalogAsync(call),
        (Endpoint.Tags, "GET") => ListEndpoints.TagsAsync(call),
        (Endpoint.Referrers, "GET") => ListEndpoints.ReferrersAsync(call),
        (Endpoint.Manifest, "GET" or "HEAD") => ManifestEndpoints.GetAsync(call),
        (Endpoint.Manifest, "PUT") => ManifestEndpoints.PutAsync(call),
        (Endpoint.Manifest, "DELETE") => ManifestEndpoints.DeleteAsync(call),
        (Endpoint.Blob, "GET" or "HEAD") => BlobEndpoints.GetAsync(call),
        (Endpoint.Blob, "DELETE") => BlobEndpoints.DeleteAsync(call),
        (Endpoint.Uploads, "POST") => UploadEndpoints.StartAsync(call),
        (Endpoint.Upload, "GET" or "HEAD" or "PATCH" or "PUT" or "DELETE") => UploadEndpoints.ContinueAsync(call),
        (Endpoint.Login, "GET") => ImageEndpoints.LoginAsync(call, time.GetUtcNow()),
        (Endpoint.Images, "GET") => ImageEndpoints.ListAsync(call),
        (Endpoint.Image, "DELETE") => ImageEndpoints.RemoveAsync(call),
        (Endpoint.Describe, "GET") => ImageEndpoints.DescribeAsync(call, node()),
        (Endpoint.Unknown, _) => throw RegistryError.Unsupported($"the registry has no path {call.Request.Path}", 404),
        _ => throw RegistryError.Unsupported($"{call.Request.Method} is not allowed on {call.Request.Path}"),
    };

    UploadEndpoints UploadEndpoints => field ??= new(uploads, disk ?? DiskSpace.OfThisMachine);

    static RegistryError? ErrorOf(Exception failure) => failure switch
    {
        RegistryError error => error,
        PushException { Error: PushError.BlobUnknown } => RegistryError.ManifestBlobUnknown(failure.Message),
        PushException { Error: PushError.ManifestUnknown } => new RegistryError(404, "MANIFEST_UNKNOWN", failure.Message),
        PushException { Error: PushError.ManifestInvalid } => RegistryError.ManifestInvalid(failure.Message),
        PushException { Error: PushError.TooMany } => RegistryError.Denied(failure.Message),
        PushException => RegistryError.Unavailable(failure.Message),
        BadHttpRequestException bad => RegistryError.Of(bad.StatusCode, bad.Message),
        IOException or UnauthorizedAccessException => RegistryError.Unavailable($"the node cannot use its image store: {failure.Message}"),
        _ => null,
    };

    static void SetCommonHeaders(HttpResponse response)
    {
        response.Headers["Docker-Distribution-API-Version"] = "registry/2.0";
        // A blob is anybody's bytes. A browser that is sent to one must not run it as a page of the API.
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers.ContentSecurityPolicy = "sandbox; default-src 'none'";
    }
}
