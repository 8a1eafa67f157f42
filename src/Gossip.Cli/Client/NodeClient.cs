using System.Net;
using System.Net.WebSockets;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Draining;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Webhooks;
using Gossip.Node;

namespace Gossip.Cli.Client;

/// <summary>
/// The client of a node's HTTP API, for the CLI. Objects go by Kubernetes' paths; only what Kubernetes has no word for
/// has paths of its own, under <c>/gossip/v1</c>. Throws <see cref="CliFailure"/> with the server's words.
/// </summary>
sealed class NodeClient : IDisposable
{
    /// <summary>Of an answer that is read whole, in bytes: far more than 100,000 pods take.</summary>
    const int AnswerMax = 1 << 29;

    /// <summary>For one request, so that one that crashes its node does not go round the cluster.</summary>
    const int MaxMoves = 2;

    /// <summary>How long a node may be silent before a client that can move checks it.</summary>
    static readonly TimeSpan CheckAfter = TimeSpan.FromSeconds(3);

    readonly HttpClient http;
    readonly SocketsHttpHandler handler;
    readonly string server;
    readonly Failover? failover;
    bool isChecked, hasWarnedOfLogin;
    IReadOnlyDictionary<string, string>? savedLevels;

    /// <param name="credentials">Null for those that this user has for the server.</param>
    /// <param name="connect">Another way than this machine's network.</param>
    /// <param name="mayMove">Whether another node of the cluster may take this one's place.</param>
    public NodeClient(
        string server, TimeSpan? timeout = null, ApiCredentials? credentials = null,
        Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? connect = null, bool mayMove = false)
    {
        this.server = server;
        var address = ReadServer(server);
        Credentials = credentials ??= ApiCredentials.Find(address);
        handler = credentials.CreateHandler();
        handler.ConnectCallback ??= connect;
        // The callback dials the node, not a proxy. And init, leave and doctor call this machine's node at its own address.
        handler.UseProxy = connect is null && !handler.Proxy!.IsBypassed(address)
            && !(IPAddress.TryParse(address.IdnHost, out var ip) && MachineFacts.HasAddress(ip));
        http = new HttpClient(handler)
        {
            BaseAddress = address, Timeout = timeout ?? DefaultTimeout, MaxResponseContentBufferSize = AnswerMax,
        };
        http.DefaultRequestHeaders.Authorization = credentials.Header;
        if (mayMove) failover = Failover.For(address, credentials);
    }

    /// <summary>For one request. Tests lengthen it for slow machines.</summary>
    public static TimeSpan DefaultTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The node that it talks to now.</summary>
    public string Server => Address == http.BaseAddress ? server : Failover.NameOf(Address);

    public Uri Address => failover?.Current ?? http.BaseAddress!;

    public ApiCredentials Credentials { get; }

    /// <summary>This client, for the code that nodes run too.</summary>
    public ApiClient Api => field ??= new((request, cancel) => SendAsync(request, cancel, HttpCompletionOption.ResponseHeadersRead));

    /// <summary>False for manifests that the user did not write.</summary>
    public bool WarnsAboutSleep { get; init; } = true;

    /// <summary>
    /// A URL of a node's API, with a folder or without. Its address is written in full: the platform's reader takes http://10.1 for
    /// 10.0.0.1.
    /// </summary>
    static Uri ReadServer(string server)
    {
        var whole = server.EndsWith('/') ? server : server + "/";
        if (!Uri.TryCreate(whole, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
            throw new CliFailure($"--server '{server}' is not a URL such as https://127.0.0.1:8080", 2);
        if (address.UserInfo.Length > 0 || address.Query.Length > 0 || address.Fragment.Length > 0)
            throw new CliFailure($"--server '{server}' must have no user, query or fragment, like https://127.0.0.1:8080", 2);
        if (address.HostNameType == UriHostNameType.IPv4 && !server.Contains($"//{address.Host}", StringComparison.Ordinal))
            throw new CliFailure($"--server '{server}' would mean {address.Host}: write the address as four decimal numbers", 2);
        return address;
    }

    public async Task<IReadOnlyList<MemberInfo>> MembersAsync(CancellationToken cancel) =>
        (await GetAsync("gossip/v1/members", cancel)).Part("members").As(ResponseJson.Default.ListMemberInfo);

    public async Task<WhyInfo> WhyAsync(string ns, string pod, CancellationToken cancel) =>
        (await GetAsync($"gossip/v1/why/{Uri.EscapeDataString(ns)}/{Uri.EscapeDataString(pod)}", cancel))
            .As(ResponseJson.Default.WhyInfo);

    public async Task<JsonNode> GetAsync(string path, CancellationToken cancel)
    {
        using var response = await SendAsync(HttpMethod.Get, path, null, cancel);
        return await ReadAsync(response, cancel);
    }

    /// <summary>GET, or null when there is no such object.</summary>
    public async Task<JsonNode?> FindAsync(string path, CancellationToken cancel)
    {
        using var response = await SendAsync(HttpMethod.Get, path, null, cancel);
        return response.StatusCode == HttpStatusCode.NotFound ? null : await ReadAsync(response, cancel);
    }

    /// <summary>From now on, schemas, rules and policies that the user could remove only warn.</summary>
    /// <param name="podSecurity">By namespace, the level that it enforced in the backup.</param>
    public void BeginRestore(IReadOnlyDictionary<string, string> podSecurity)
    {
        http.DefaultRequestHeaders.Add(Requester.RestoreHeader, "true");
        savedLevels = podSecurity;
    }

    public async Task<JsonNode> PostAsync(string path, JsonNode body, CancellationToken cancel)
    {
        using var response = await SendAsync(HttpMethod.Post, path, body, cancel);
        return await ReadAsync(response, cancel);
    }

    public async Task<JsonNode> PutAsync(string path, JsonNode body, CancellationToken cancel)
    {
        using var response = await SendAsync(HttpMethod.Put, path, body, cancel);
        return await ReadAsync(response, cancel);
    }

    public async Task<JsonNode> DeleteAsync(string path, CancellationToken cancel)
    {
        using var response = await SendAsync(HttpMethod.Delete, path, null, cancel);
        return await ReadAsync(response, cancel);
    }

    /// <summary>PATCH, as a merge patch. That only sets fields, so it is repeated if its response is lost.</summary>
    public async Task<JsonNode> PatchAsync(string path, JsonNode patch, CancellationToken cancel, bool warns = true)
    {
        using var response = await SendAsync(
            HttpMethod.Patch, path, patch, cancel, type: "application/merge-patch+json", isIdempotent: true);
        if (warns)
            foreach (var warning in response.Headers.Warning) Display.Output.Note($"warning: {warning.Text.Trim('"')}");
        return await ReadAsync(response, cancel);
    }

    /// <summary>POST whose refusal is an answer: null when it was taken, else the status code and the server's words.</summary>
    public async Task<(HttpStatusCode Code, string Message)?> TryPostAsync(string path, JsonNode body, CancellationToken cancel)
    {
        using var response = await SendAsync(HttpMethod.Post, path, body, cancel);
        if (response.IsSuccessStatusCode) return null;
        var status = Parse(await response.Content.ReadAsStringAsync(cancel)) as JsonObject;
        if (status?["details"] is JsonObject details && details["causes"] is JsonArray and [.., JsonObject last]
            && last.TextOrNone("message") is { Length: > 0 } cause) return (response.StatusCode, cause);
        return (response.StatusCode, Said(response, status));
    }

    /// <summary>A request for which some error codes are expected. With one of those, the body is null.</summary>
    public async Task<(HttpStatusCode Code, JsonNode? Body)> TryAsync(
        HttpMethod method, string path, JsonNode? body, HttpStatusCode[] expected, CancellationToken cancel)
    {
        using var response = await SendAsync(method, path, body, cancel);
        // Only the cluster knows whether a node acts on these kinds, and what selects a sleeper. The files gave the other warnings.
        var showsAll = body?["kind"]?.ToString() is "Ingress" or "NetworkPolicy" || body?["spec"]?["loadBalancerIP"] is not null;
        foreach (var text in response.Headers.Warning.Select(warning => warning.Text.Trim('"')))
            if (showsAll || Requester.IsAboutExpression(text)
                || WarnsAboutSleep && text.StartsWith(SleepWarnings.Prefix, StringComparison.Ordinal))
                Display.Output.Note($"warning: {text}");
        return (response.StatusCode, expected.Contains(response.StatusCode) ? null : await ReadAsync(response, cancel));
    }

    /// <summary>GET of a stream, whose end may be far.</summary>
    public async Task<Stream> StreamAsync(string path, CancellationToken cancel)
    {
        var response = await SendAsync(HttpMethod.Get, path, null, cancel, HttpCompletionOption.ResponseHeadersRead);
        if (!response.IsSuccessStatusCode) await ReadAsync(response, cancel);
        return await response.Content.ReadAsStreamAsync(cancel);
    }

    /// <summary>Carries an answer to its end, saying so when it is cut.</summary>
    public static async Task CarryAsync(Stream answer, Stream to, CancellationToken cancel)
    {
        var buffer = new byte[32 * 1024];
        while (true)
        {
            int read;
            try
            {
                read = await answer.ReadAsync(buffer, cancel);
            }
            catch (Exception cut) when (cut is HttpRequestException or IOException)
            {
                throw new CliFailure("the output is incomplete: the pod, its node or the connection was lost");
            }
            if (read == 0) return;
            await to.WriteAsync(buffer.AsMemory(0, read), cancel);
        }
    }

    /// <summary>Opens a console in a pod.</summary>
    public async Task<WebSocket> ConnectAsync(string path, CancellationToken cancel)
    {
        await ChooseNodeAsync(cancel);
        var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol("v5.channel.k8s.io");
        if (http.DefaultRequestHeaders.Authorization is { } shown) socket.Options.SetRequestHeader("Authorization", shown.ToString());
        try
        {
            var scheme = Address.Scheme == "https" ? "wss" : "ws";
            var at = new UriBuilder(new Uri(Address, path)) { Scheme = scheme }.Uri;
            await socket.ConnectAsync(at, new HttpMessageInvoker(handler, disposeHandler: false), cancel);
            return socket;
        }
        catch (WebSocketException)
        {
            socket.Dispose();
            // Why, only the body says, and of that a socket that did not open shows nothing: ask once more without one.
            await PostAsync(path, new JsonObject(), cancel);
            throw new CliFailure($"the node at {Server} did not open a session in the container");
        }
    }

    async Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string path, JsonNode? body, CancellationToken cancel,
        HttpCompletionOption until = HttpCompletionOption.ResponseContentRead, string type = "application/json", bool isIdempotent = false)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Options.Set(ApiClient.Idempotent, isIdempotent);
        if (savedLevels?.GetValueOrDefault(body.Below("metadata", "namespace").AsText()) is { } level)
            request.Headers.Add(Requester.SavedLevelHeader, level);
        if (body is not null) request.Content = new StringContent(body.ToJsonString(JsonBytes.PlainOptions), Encoding.UTF8, type);
        return await SendAsync(request, cancel, until);
    }

    /// <summary>
    /// Any request. A response with an error code is returned like any other. If the node is lost, a read or an idempotent write goes
    /// to another one. Any other write does so only if it cannot have arrived.
    /// </summary>
    public async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancel, HttpCompletionOption until = HttpCompletionOption.ResponseContentRead)
    {
        await ChooseNodeAsync(cancel);
        var isRead = request.Method == HttpMethod.Get || request.Method == HttpMethod.Head;
        var mayRepeat = isRead || request.Options.TryGetValue(ApiClient.Idempotent, out var isIdempotent) && isIdempotent;
        var mayBeDone = false;
        for (var moves = 0; ; moves++)
        {
            var at = Address;
            try
            {
                var response = await SendToAsync(at, request, mayRepeat, until, cancel);
                ShowLoginWarning(response);
                return response;
            }
            catch (Exception error) when (error is HttpRequestException or OperationCanceledException && !cancel.IsCancellationRequested)
            {
                mayBeDone |= !isRead && error is not HttpRequestException
                {
                    HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                        or HttpRequestError.SecureConnectionError or HttpRequestError.ProxyTunnelError,
                };
                if (failover is null || mayBeDone && !mayRepeat) throw Explain(error, at, mayBeDone);
                var responds = Address != at || await failover.CheckAsync(http.SendAsync, cancel) is null;

                // A floating address that has moved breaks its connections, and then responds again.
                if (!responds || moves >= (Address == at ? 1 : MaxMoves)) throw Explain(error, at, mayBeDone);
            }
        }
    }

    /// <summary>Every response repeats it, so it is shown once and taken out.</summary>
    void ShowLoginWarning(HttpResponseMessage response)
    {
        var warnings = response.Headers.Warning;
        if (warnings.FirstOrDefault(one => one.Text.Contains(LoginLifetime.WarningPrefix, StringComparison.Ordinal)) is not { } found)
            return;
        warnings.Remove(found);
        if (!Interlocked.Exchange(ref hasWarnedOfLogin, true)) Display.Output.Note($"warning: {found.Text.Trim('"')}");
    }

    /// <summary>Before the first request, so that a write starts at a node that has just responded.</summary>
    async Task ChooseNodeAsync(CancellationToken cancel)
    {
        if (failover is null || isChecked) return;
        if (await failover.CheckAsync(http.SendAsync, cancel) is { } error) throw Explain(error, Address, mayBeDone: false);
        isChecked = true;
    }

    async Task<HttpResponseMessage> SendToAsync(
        Uri at, HttpRequestMessage original, bool mayRepeat, HttpCompletionOption until, CancellationToken cancel)
    {
        // A message can be sent only once.
        var request = new HttpRequestMessage(original.Method, new Uri(at, original.RequestUri!)) { Content = original.Content };
        foreach (var (name, values) in original.Headers) request.Headers.TryAddWithoutValidation(name, values);
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var sending = http.SendAsync(request, until, abandon.Token);
        // A machine that loses power closes no connection, and some commands have no timeout.
        while (mayRepeat && failover is not null && await Task.WhenAny(sending, Task.Delay(CheckAfter, CancellationToken.None)) != sending)
        {
            await failover.CheckAsync(http.SendAsync, cancel);
            if (Address != at) await abandon.CancelAsync();
        }
        return await sending;
    }

    CliFailure Explain(Exception error, Uri at, bool mayBeDone)
    {
        var name = at == http.BaseAddress ? server : Failover.NameOf(at);
        if (error.InnerException is AuthenticationException)
            return new CliFailure($"the certificate of {name} is not from a cluster that you know, or not for this name", 1,
                "Use the node's IP address, or give the node the name with --api-name.",
                "For a new cluster or key, ask an administrator for a kubeconfig. With the cluster's key, make one:",
                $"gossip kubeconfig --merge --key-file FILE --server {name}");
        if (mayBeDone)
            return new CliFailure($"the node at {name} did not respond to a change, which may or may not have been made. "
                + "Check that before you run the command again");
        return error is HttpRequestException failed
            ? new CliFailure($"cannot reach a node at {name} ({failed.HttpRequestError}). "
                + (at.IsLoopback || IPAddress.TryParse(at.IdnHost, out var ip) && MachineFacts.HasAddress(ip)
                    ? "Start one with 'gossip init' or 'gossip run', or choose another with --server"
                    : "Check that it runs, or choose another with --server"))
            : new CliFailure($"the node at {name} did not respond in time; try another with --server");
    }

    public static async Task<JsonNode> ReadAsync(HttpResponseMessage response, CancellationToken cancel)
    {
        var node = Parse(await response.Content.ReadAsStringAsync(cancel));
        if (!response.IsSuccessStatusCode) throw new CliFailure(Said(response, node)) { Status = response.StatusCode };
        return node
            ?? throw new CliFailure($"the server at {response.RequestMessage?.RequestUri} is not a Gossip node: it did not send JSON");
    }

    static JsonNode? Parse(string text)
    {
        try
        {
            return JsonNode.Parse(text);
        }
        catch (JsonException)
        {
            return null; // not ours: told with the status code
        }
    }

    /// <summary>The message of a Kubernetes Status or of a registry's error; of any other answer its code.</summary>
    static string Said(HttpResponseMessage response, JsonNode? status) =>
        ((status as JsonObject)?["errors"] is JsonArray and [var first, ..] ? first : status) is JsonObject fields
        && fields["message"] is JsonValue value && value.TryGetValue(out string? said) && said.Length > 0
            ? said
            : $"{(int)response.StatusCode} {response.ReasonPhrase}";

    public void Dispose() => http.Dispose();
}
