using System.IO.Pipelines;
using System.Net;
using Gossip.Kubernetes.Security;
using Gossip.Node.Streams;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Kubernetes.Draining;

/// <summary>Sends requests to this node's own API for a user, without a connection.</summary>
sealed class LocalRequests(RequestDelegate api, Caller caller)
{
    /// <summary>Returns once the response has begun. The token also ends the work behind its body.</summary>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        var body = new Pipe();
        var head = new ResponseHead();
        var context = new DefaultHttpContext { RequestAborted = cancel };
        context.Features.Set(new DelegatedCaller(caller));
        context.Features.Set<IHttpResponseFeature>(head);
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(new ResponseBody(head, body.Writer)));
        await FillAsync(context.Request, request, cancel);
        _ = ServeAsync(context, head, body.Writer);
        await head.Started.Task.WaitAsync(cancel);

        // A request that is cancelled ends without a response, which would look like a success.
        cancel.ThrowIfCancellationRequested();
        var response = new HttpResponseMessage((HttpStatusCode)head.StatusCode) { Content = new StreamContent(body.Reader.AsStream()) };
        response.Headers.TryAddWithoutValidation("Warning", (IEnumerable<string?>)head.Headers.Warning);
        return response;
    }

    static async Task FillAsync(HttpRequest local, HttpRequestMessage request, CancellationToken cancel)
    {
        var url = request.RequestUri!.OriginalString.Split('?', 2);
        local.Method = request.Method.Method;
        local.Path = PathString.FromUriComponent($"/{url[0]}");
        local.QueryString = url is [_, var query] ? new QueryString($"?{query}") : default;
        local.Headers.UserAgent = "gossip-drain";
        if (request.Content is not { } content) return;
        var bytes = await content.ReadAsByteArrayAsync(cancel);
        local.Body = new MemoryStream(bytes);
        local.ContentLength = bytes.Length;
        local.ContentType = content.Headers.ContentType?.MediaType;
    }

    async Task ServeAsync(HttpContext context, ResponseHead head, PipeWriter body)
    {
        try
        {
            await api(context);
            await context.Response.CompleteAsync();
            await head.CompleteAsync();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            head.Started.TrySetException(error);
        }
        finally
        {
            await body.CompleteAsync();
        }
    }

    sealed class ResponseHead : HttpResponseFeature
    {
        readonly List<Func<Task>> onCompleted = [];

        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override bool HasStarted => Started.Task.IsCompleted;

        public override void OnCompleted(Func<object, Task> callback, object state) => onCompleted.Add(() => callback(state));

        public async Task CompleteAsync()
        {
            Started.TrySetResult();
            foreach (var callback in onCompleted) await callback();
        }
    }

    sealed class ResponseBody(ResponseHead head, PipeWriter body) : OutputStream
    {
        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            head.Started.TrySetResult();
            await body.WriteAsync(buffer, cancellationToken);
        }
    }
}
