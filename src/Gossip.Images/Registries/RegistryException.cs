using System.Net;

namespace Gossip.Images.Registries;

/// <summary>A registry did not give what was requested. The message has the cause and the remedy, and never a secret.</summary>
/// <remarks>They come first and are short: a pod's status has about 100 characters for them, after the image's name.</remarks>
sealed class RegistryException(string message) : Exception(message)
{
    /// <summary>Null if no response came.</summary>
    public HttpStatusCode? Status { get; init; }

    /// <summary>Whether the same request may succeed in a moment.</summary>
    public bool IsTransient { get; init; }

    /// <summary>Whether no connection could be made, or no TLS on it. An untrusted certificate is not this.</summary>
    public bool IsUnreachable { get; init; }

    public TimeSpan? RetryAfter { get; init; }

    public bool IsDenied => Status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
    public bool IsNotFound => Status == HttpStatusCode.NotFound;
}
