using System.Net;
using Gossip.Images.Registries;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Registries;

public sealed class LoginTests : PullTest
{
    string token = "first";

    [Theory]
    [InlineData("""Bearer realm="https://a/t?x=1,2",service="s",scope="repository:a:pull,push" """,
        "Bearer https://a/t?x=1,2|s|repository:a:pull,push")]
    [InlineData("""Basic realm="a \"b\", c", bearer Realm = https://a/t ,service=s""", "Basic a \"b\", c;bearer https://a/t|s")]
    [InlineData("""Negotiate, Bearer realm="open""", "Negotiate ;Bearer open")]
    [InlineData("=,=\"", "")]
    public void Challenges_are_parsed(string header, string expected) => Assert.Equal(
        expected, string.Join(';', Challenge.Parse(header).Select(one => $"{one.Scheme} {string.Join('|', one.Parameters.Values)}")));

    [Fact]
    public async Task Basic_credentials_are_sent_when_demanded()
    {
        Registry.Login = AliceLogin;

        Assert.True((await FailsAsync("give the pod imagePullSecrets", PullAsync(Open()))).IsDenied);
        Assert.True((await FailsAsync("the pull secret's user", PullAsync(Open(Alice with { Password = "wrong" })))).IsDenied);
        await PullAsync(Open(Alice));
    }

    [Theory]
    [InlineData("token", true)]
    [InlineData("access_token", false)]
    public async Task One_token_from_another_host_serves_a_pull(string field, bool hasLogin)
    {
        var service = await DemandTokensAsync(Registry, field);

        await PullAsync(Open(hasLogin ? Alice : null));

        var request = Assert.Single(service.Requests);
        Assert.Equal(hasLogin ? FakeRegistry.Basic(AliceLogin) : "", request.Authorization);
        Assert.StartsWith("?a=b&service=the%20registry&scope=repository%3Ateam%2Fapp%3Apull", request.Query);
        Assert.DoesNotContain(Registry.Requests, seen => seen.Authorization.StartsWith("Basic"));
    }

    [Fact]
    public async Task A_token_that_ends_during_a_pull_is_renewed()
    {
        var (service, remote) = (await DemandTokensAsync(Registry), Open(Alice));
        await remote.ResolveAsync("1", default);

        token = "second";
        await Task.WhenAll(DownloadAsync(remote), DownloadAsync(remote));
        Time.Now += TimeSpan.FromSeconds(301);
        await DownloadAsync(remote);

        Assert.Equal(3, service.Requests.Count);
    }

    [Fact]
    public async Task Errors_of_a_token_service_show_no_secret()
    {
        var service = await DemandTokensAsync(Registry);
        Always(service, context =>
            Respond(401, $$"""{"errors":[{"message":"{{context.Request.Headers.Authorization}} {{Alice.Password}}"}]}""")(context));
        Assert.True((await FailsAsync(": Basic *** ***)", PullAsync(Open(Alice)))).IsDenied);

        foreach (var body in (string[])["<html>", "{}", """{"token":"a\r\nb: c"}"""])
        {
            Always(service, Respond(200, body));
            await FailsAsync("sent no token", PullAsync(Open(Alice)));
        }
    }

    [Fact]
    public async Task A_redirect_takes_no_credential_along_even_if_the_other_host_asks()
    {
        var storage = await StartAsync();
        storage.Add("team/app", "1", Image);
        var service = await DemandTokensAsync(storage);
        Script(Registry, Respond(401, "", ("WWW-Authenticate", "Basic")), RedirectTo(storage.Url));

        await DownloadAsync(Open(Alice));

        Assert.Equal(["", "Bearer first", ""], storage.Requests.Concat(service.Requests).Select(request => request.Authorization));
    }

    [Fact]
    public async Task A_signed_URL_is_sent_as_it_came()
    {
        const string Signature = "?sig=a%7Eb%2Fc%2bd%41";
        var storage = await StartAsync();
        storage.Add("team/app", "1", Image);
        Script(Registry, context => Respond(302, "", ("Location", $"http://{storage.Host}{context.Request.Path}{Signature}"))(context));

        await DownloadAsync();

        Assert.Equal(Signature, Assert.Single(storage.Requests).Query);
    }

    [Fact]
    public async Task Redirects_are_bounded_and_stay_on_HTTP()
    {
        Script(Registry, RedirectTo(Registry.Url), RedirectTo(""), Respond(303, "", ("Location", $"./{Layer.Descriptor.Digest}")));
        await DownloadAsync();
        Always(Registry, RedirectTo(""));
        await FailsAsync("redirects more than 10 times", DownloadAsync());
        Always(Registry, RedirectTo($"file://{Store.Scratch}"));
        await FailsAsync("not an HTTP URL", DownloadAsync());
    }

    [Fact]
    public void Plain_HTTP_is_followed_only_to_named_hosts()
    {
        var options = new ImageOptions { PlainHttpRegistries = { "registry.test", "storage.test:9000" } };
        using var http = new RegistryHttp(options, Time);
        var from = new Uri("http://registry.test/v2/");

        Assert.Equal(9000, http.Follow(from, "http://storage.test:9000/a").Port);
        Assert.All(["http://storage.test/a", "http://localhost/a"], to => Assert.Throws<RegistryException>(() => http.Follow(from, to)));
    }

    [Fact]
    public async Task HTTPS_needs_a_trusted_authority_and_never_leads_to_HTTP()
    {
        var file = Path.Combine(Store.Scratch, "ca.pem");
        var secure = await StartAsync(FakeRegistry.IssueCertificate("127.0.0.1", file));
        secure.Add("team/app", "1", Image);
        using (var untrusting = new RegistryClient(new ImageOptions(), Time))
            await FailsAsync("--registry-ca", PullAsync(untrusting.Open(new(secure.Host, "team/app", "", ""), null)));
        Store.Options.AuthorityFiles.Add(file);

        await PullAsync(Open(host: secure.Host));

        await FailsAsync("is for another name", PullAsync(Open(host: $"localhost:{secure.Url.Port}")));
        Always(secure, RedirectTo(Registry.Url));
        await FailsAsync("from HTTPS to http", PullAsync(Open(host: secure.Host)));
        Always(secure, Respond(401, "", ("WWW-Authenticate", $"Bearer realm=\"{Registry.Url}\"")));
        await FailsAsync("from HTTPS to http", PullAsync(Open(Alice, secure.Host)));
        Assert.Empty(Registry.Requests);
    }

    [Fact]
    public async Task An_expired_certificate_is_rejected()
    {
        Store.Options.AuthorityFiles.Add(Path.Combine(Store.Scratch, "ca.pem"));
        var secure = await StartAsync(FakeRegistry.IssueCertificate("127.0.0.1", Store.Options.AuthorityFiles[0], expired: true));

        await FailsAsync("this machine's clock", PullAsync(Open(host: secure.Host)));

        Assert.Empty(secure.Requests);
    }

    [Theory]
    [InlineData("https://127.0.0.1:5000", "", true)]
    [InlineData("https://registry.corp.test", "other.test, corp.test", true)]
    [InlineData("https://registry.corp.test", "*.corp.test", true)]
    [InlineData("https://notcorp.test", "corp.test", false)]
    [InlineData("https://corp.test:5000", "corp.test:5000", true)]
    [InlineData("https://corp.test", "corp.test:5000", false)]
    [InlineData("https://10.1.2.3:5000", "10.0.0.0/8", true)]
    [InlineData("https://11.1.2.3", "10.0.0.0/8", false)]
    [InlineData("https://any.test", "*", true)]
    public void NO_PROXY_is_read_as_by_Docker(string url, string noProxy, bool direct) =>
        Assert.Equal(direct, new EnvironmentProxy(new WebProxy("http://proxy.test"), noProxy).IsBypassed(new Uri(url)));

    async Task<FakeRegistry> DemandTokensAsync(FakeRegistry registry, string field = "token")
    {
        var service = await StartAsync();
        Always(service, context => Respond(200, $$"""{"{{field}}":"{{token}}","expires_in":300}""")(context));
        var demand = Respond(401, "", ("WWW-Authenticate", "Basic realm=\"a, b\""),
            ("WWW-Authenticate", $"Bearer realm=\"{service.Url}token?a=b\",service=\"the registry\""));
        registry.Intercept = async context =>
        {
            if (context.Request.Headers.Authorization == $"Bearer {token}") return false;
            await demand(context);
            return true;
        };
        return service;
    }
}
