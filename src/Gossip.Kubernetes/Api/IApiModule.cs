using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// Paths that another project serves on the API's port. They share its browser guard, users, roles, request limits and audit log.
/// </summary>
interface IApiModule
{
    /// <summary>Null if the path is not this module's. Called before authentication, so it only reads the request line.</summary>
    ModuleRequest? Match(HttpRequest request);

    /// <summary>Writes the response to a request that was authorized.</summary>
    Task HandleAsync(HttpContext context, Permissions permissions);

    /// <summary>Puts an error of the API, which is a Kubernetes Status, in the form that this module's clients read.</summary>
    ApiAnswer Translate(HttpContext context, ApiAnswer error);
}
