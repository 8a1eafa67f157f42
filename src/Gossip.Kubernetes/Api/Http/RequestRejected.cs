namespace Gossip.Kubernetes.Api.Http;

/// <summary>Ends a request with a response, from wherever a webhook is called. Unlike a returned 409 or 404, it is never retried.</summary>
sealed class RequestRejected(ApiAnswer answer) : Exception(answer.Body["message"]?.ToString())
{
    public ApiAnswer Answer => answer;
}
