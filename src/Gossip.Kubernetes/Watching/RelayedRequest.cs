using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;
using Gossip.Node.Streams;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Kubernetes.Watching;

/// <summary>
/// A request that another node has authenticated and authorized. On the stream between the nodes, it and the head of the response are
/// each a length and a JSON object. The response's body follows to the end of the stream.
/// </summary>
sealed record RelayedRequest(string Path, string Query, string Accept, Caller Caller)
{
    /// <summary>Kestrel takes 8 kB of request line and 32 kB of headers.</summary>
    const int MaxHeadBytes = 256 << 10;

    public string Method { get; init; } = HttpMethods.Get;

    /// <summary>JSON, and small enough for the head.</summary>
    public string Body { get; init; } = "";

    public static RelayedRequest Of(HttpContext context) => new(
        context.Request.Path.Value!, context.Request.QueryString.Value ?? "", context.Request.Headers.Accept.ToString(),
        context.Features.GetRequiredFeature<Caller>())
    {
        Method = context.Request.Method,
    };

    public Task WriteAsync(Stream to, CancellationToken ct) => WriteHeadAsync(to, new JsonObject
    {
        ["path"] = Path,
        ["query"] = Query,
        ["accept"] = Accept,
        ["method"] = Method,
        ["body"] = Body,
        ["user"] = Caller.ToUserInfo(),
    }, ct);

    public static async Task<RelayedRequest> ReadAsync(Stream from, CancellationToken ct)
    {
        var head = await ReadHeadAsync(from, ct);
        var caller = Caller.FromUserInfo(head["user"]);
        return new RelayedRequest(head["path"].AsText(), head["query"].AsText(), head["accept"].AsText(), caller)
        {
            Method = head["method"].AsText() == HttpMethods.Post ? HttpMethods.Post : HttpMethods.Get,
            Body = head["body"].AsText(),
        };
    }

    /// <summary>A request to this node's API, whose response goes to the stream.</summary>
    public HttpContext ToContext(Stream output, CancellationToken ct)
    {
        var context = new DefaultHttpContext { RequestAborted = ct };
        context.Request.Method = Method;
        context.Request.ContentType = MediaTypes.Json;
        context.Request.Body = new MemoryStream(Encoding.UTF8.GetBytes(Body));
        context.Request.Path = new PathString(Path);
        context.Request.QueryString = new QueryString(Query);
        context.Request.Headers.Accept = Accept;
        context.Features.Set(this);
        context.Features.Set(new HostedCaller(Caller, IsReadOnly: Method == HttpMethods.Get));
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(new ResponseBody(context.Response, output)));
        return context;
    }

    /// <exception cref="IOException">The stream has ended, or holds something else.</exception>
    public static async Task<JsonNode> ReadHeadAsync(Stream from, CancellationToken ct)
    {
        var prefix = new byte[sizeof(int)];
        await from.ReadExactlyAsync(prefix, ct);
        var length = BinaryPrimitives.ReadInt32BigEndian(prefix);
        if (length is <= 0 or > MaxHeadBytes) throw new IOException($"a relayed request or response has a head of {length} bytes");
        var json = new byte[length];
        await from.ReadExactlyAsync(json, ct);
        return JsonNode.Parse(json)!;
    }

    static async Task WriteHeadAsync(Stream to, JsonObject head, CancellationToken ct)
    {
        var json = JsonBytes.Plain(head);
        var bytes = new byte[sizeof(int) + json.Length];
        BinaryPrimitives.WriteInt32BigEndian(bytes, json.Length);
        json.CopyTo(bytes, sizeof(int));
        await to.WriteAsync(bytes, ct);
    }

    /// <summary>Puts the response's head before its first bytes.</summary>
    sealed class ResponseBody(HttpResponse response, Stream output) : OutputStream
    {
        bool hasStarted;

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await FlushAsync(cancellationToken);
            await output.WriteAsync(buffer, cancellationToken);
        }

        public override async Task FlushAsync(CancellationToken cancellationToken)
        {
            if (hasStarted) return;
            hasStarted = true;
            var head = new JsonObject { ["code"] = response.StatusCode, ["type"] = response.ContentType };
            await WriteHeadAsync(output, head, cancellationToken);
        }
    }
}
