using System.Net.Http.Headers;
using Gossip.Ingress.Routing;
using Gossip.Kubernetes.Ingresses;
using Microsoft.AspNetCore.Http;

namespace Gossip.Ingress.Proxying;

/// <summary>Applies what an Ingress's snippets say about headers.</summary>
static class HeaderChanges
{
    public static void Apply(IEnumerable<HeaderChange> changes, Call call, HttpRequestMessage request)
    {
        foreach (var change in changes.Where(change => change.IsOfRequest))
        {
            // A request keeps Content-Type and its like with its body.
            HttpHeaders?[] places = [request.Headers, request.Content?.Headers];
            foreach (var headers in places)
                if (headers?.NonValidated.Contains(change.Name) == true) headers.Remove(change.Name);
            if (call.Expand(change.Value) is { Length: > 0 } value && !request.Headers.TryAddWithoutValidation(change.Name, value))
                request.Content?.Headers.TryAddWithoutValidation(change.Name, value);
        }
    }

    /// <summary>To whatever response the request gets.</summary>
    public static void ApplyToResponse(HeaderChange[] changes, Call call)
    {
        if (changes.Length == 0) return;
        call.Response.OnStarting(() =>
        {
            // As in nginx, hiding a header and adding it again replaces it, in whichever order they are written.
            foreach (var change in changes.Where(change => !change.IsOfRequest).OrderBy(change => change.IsAdded))
            {
                if (!change.IsAdded) call.Response.Headers.Remove(change.Name);
                if (call.Expand(change.Value) is { Length: > 0 } value) call.Response.Headers.Append(change.Name, value);
            }
            return Task.CompletedTask;
        });
    }
}
