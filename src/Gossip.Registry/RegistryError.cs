using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;

namespace Gossip.Registry;

/// <summary>Ends a request with one of the distribution specification's errors.</summary>
sealed class RegistryError(int status, string code, string message) : Exception(message)
{
    public ApiAnswer ToAnswer() =>
        new(status, new JsonObject { ["errors"] = new JsonArray(new JsonObject { ["code"] = code, ["message"] = Message }) });

    public static RegistryError BlobUnknown(string message) => new(404, "BLOB_UNKNOWN", message);
    public static RegistryError UploadInvalid(string message, int status = 400) => new(status, "BLOB_UPLOAD_INVALID", message);
    public static RegistryError UploadUnknown(string message) => new(404, "BLOB_UPLOAD_UNKNOWN", message);
    public static RegistryError DigestInvalid(string message) => new(400, "DIGEST_INVALID", message);
    public static RegistryError ManifestBlobUnknown(string message) => new(400, "MANIFEST_BLOB_UNKNOWN", message);
    public static RegistryError ManifestInvalid(string message, int status = 400) => new(status, "MANIFEST_INVALID", message);
    public static RegistryError NameInvalid(string message) => new(400, "NAME_INVALID", message);
    public static RegistryError NameUnknown(string repository) => new(404, "NAME_UNKNOWN", $"there is no repository {repository}");
    public static RegistryError SizeInvalid(string message, int status = 400) => new(status, "SIZE_INVALID", message);
    public static RegistryError Denied(string message, int status = 403) => new(status, "DENIED", message);
    public static RegistryError Unsupported(string message, int status = 405) => new(status, "UNSUPPORTED", message);
    public static RegistryError TooManyRequests(string message) => new(429, "TOOMANYREQUESTS", message);
    public static RegistryError Unavailable(string message) => new(503, "UNAVAILABLE", message);

    public static RegistryError ManifestUnknown(string repository, string reference) =>
        new(404, "MANIFEST_UNKNOWN", $"{repository} has no image {reference}: see 'gossip image list'");

    /// <summary>For an error of the API that is around the registry.</summary>
    public static RegistryError Of(int status, string message) => status switch
    {
        401 => new(status, "UNAUTHORIZED", message),
        403 => Denied(message),
        429 => TooManyRequests(message),
        503 => Unavailable(message),
        >= 500 => new(status, "UNKNOWN", message),
        _ => Unsupported(message, status),
    };
}
