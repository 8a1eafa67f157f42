using System.Collections.Concurrent;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Gossip.Dashboard.Loopback;
using static System.Net.HttpStatusCode;

namespace Gossip.Kubernetes.Tests.Gateways;

/// <summary>The server of <c>gossip ui</c>, in front of a node that only records what reaches it.</summary>
public sealed class LoopbackGatewayTests : IAsyncLifetime
{
    readonly RecordingNode node = new();
    DashboardServer server = null!;
    PageClient page = null!;

    public async ValueTask InitializeAsync()
    {
        var link = new NodeLink(
            new Uri("https://node.test/behind/"), new HttpMessageInvoker(node), new AuthenticationHeaderValue("Bearer", "users-own"));
        server = await DashboardServer.StartAsync(0, () => link);
        page = new PageClient(server.Url.AbsoluteUri);
    }

    public async ValueTask DisposeAsync()
    {
        page.Dispose();
        node.Dispose();
        await server.DisposeAsync();
    }

    [Fact]
    public async Task A_link_logs_in_once()
    {
        var login = LoginOf(server.NewLink());
        Assert.Equal(Unauthorized, await page.CodeAsync("api/stream"));
        Assert.Equal(Unauthorized, await page.CodeAsync("api/login", """{"code": "guess"}"""));
        Assert.Empty(node.Requests);

        page.Token = (string?)JsonNode.Parse(await page.TextAsync("api/login", login))!["token"];

        Assert.Equal(OK, await page.CodeAsync("api/stream"));
        Assert.Contains("press Enter", await page.TextAsync("api/login", login));
    }

    [Fact]
    public void A_code_expires_and_a_new_one_replaces_it()
    {
        var time = new ManualTime();
        var sessions = new Sessions(time);
        var (replaced, expired) = (sessions.NewCode(), sessions.NewCode());
        Assert.Null(sessions.Redeem(replaced));
        time.Now += Sessions.CodeLifetime;
        Assert.Null(sessions.Redeem(expired));
        Assert.True(sessions.IsValid(sessions.Redeem(sessions.NewCode())!));
    }

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("""{"code": 1}""")]
    public async Task A_malformed_login_is_a_bad_request(string body) => Assert.Equal(BadRequest, await page.CodeAsync("api/login", body));

    [Fact]
    public async Task The_node_gets_the_users_credentials_and_nothing_of_the_browsers()
    {
        await LogInAsync();

        await page.CodeAsync("api/nodes/n1/cordon?a=b%26c", "{}",
            "Authorization: Bearer other", "Cookie: a=b", "Impersonate-User: admin", $"Origin: http://{server.Url.Authority}");

        var request = Assert.Single(node.Requests);
        Assert.Equal("https://node.test/behind/gossip/v1/dashboard/nodes/n1/cordon?a=b%26c", request.RequestUri!.AbsoluteUri);
        Assert.Equal(["Authorization", "User-Agent"], request.Headers.Select(header => header.Key).Order());
        Assert.Equal("users-own", request.Headers.Authorization!.Parameter);
    }

    [Theory]
    [InlineData("Origin: http://127.0.0.1:1")]
    [InlineData("Origin: null")]
    [InlineData("Sec-Fetch-Site: same-site")]
    [InlineData("Sec-Fetch-Site: cross-site")]
    [InlineData("Host: rebound.test")]
    [InlineData("Host: localhost.rebound.test")]
    public async Task Another_page_is_refused_even_with_the_token(string header)
    {
        await LogInAsync();
        Assert.Equal(Forbidden, await page.CodeAsync("api/stream", null, header));
        Assert.Equal(Forbidden, await page.CodeAsync("api/nodes/n1/cordon", "{}", header));
        Assert.Empty(node.Requests);
    }

    [Theory]
    [InlineData("api/../../../api/v1/secrets/../../../..%2f")]
    [InlineData("api/%252e%252e/%252e%252e/%252e%252e/api/v1/secrets")]
    [InlineData("api/..%2f..%2f..%2fapi/v1/secrets")]
    [InlineData("api/..%5c..%5c..%5capi/v1/secrets")]
    [InlineData("api//api/v1/secrets")]
    [InlineData("gossip/v1/members")]
    public async Task No_path_leads_to_the_rest_of_the_API(string path)
    {
        await LogInAsync();
        Assert.Equal(NotFound, await page.CodeAsync(path));
        Assert.Empty(node.Requests);
    }

    [Fact]
    public async Task A_node_that_cannot_be_reached_is_named()
    {
        await LogInAsync();
        node.IsDown = true;
        using var response = await page.SendAsync("api/stream");
        Assert.Equal(ServiceUnavailable, response.StatusCode);
        Assert.Contains("Cannot reach the node at https://node.test: refused", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task The_page_may_not_be_framed_and_is_not_sent_twice()
    {
        using var first = await page.SendAsync("");
        Assert.Equal("text/html", first.Content.Headers.ContentType!.MediaType);
        Assert.Contains("frame-ancestors 'none'", first.Headers.GetValues("Content-Security-Policy").Single());
        Assert.Equal(NotModified, await page.CodeAsync("", null, $"If-None-Match: {first.Headers.ETag}"));
    }

    static string LoginOf(string link) => $$"""{"code": "{{link.Split("#login=")[1]}}"}""";

    async Task LogInAsync() =>
        page.Token = (string?)JsonNode.Parse(await page.TextAsync("api/login", LoginOf(server.NewLink())))!["token"];

    sealed class RecordingNode : HttpMessageHandler
    {
        public ConcurrentQueue<HttpRequestMessage> Requests { get; } = [];
        public bool IsDown { get; set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (IsDown) throw new HttpRequestException("refused");
            if (request.Content is { } body) await body.CopyToAsync(Stream.Null, cancellationToken);
            Requests.Enqueue(request);
            return new HttpResponseMessage(OK) { Content = new StringContent("{}") };
        }
    }

    sealed class ManualTime : TimeProvider
    {
        public DateTimeOffset Now { get; set; }
        public override DateTimeOffset GetUtcNow() => Now;
    }
}
