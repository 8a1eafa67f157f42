using System.Net;
using System.Security.Authentication;
using Gossip.Kubernetes.Security;
using Gossip.Node.Sealing;

namespace Gossip.Kubernetes.Tests.Security;

/// <summary>Who gets through the door of an API with users.</summary>
public sealed class DoorTests
{
    const string Pods = "/api/v1/namespaces/default/pods";

    [Fact]
    public async Task Nobody_reads_without_saying_who_they_are_but_whether_the_node_lives()
    {
        await using var api = SecuredApi.Start();
        using var stranger = api.Client(api.Keyring);
        foreach (var path in (string[])[Pods, "/api/v1/secrets", "/gossip/v1/members", "/apis", "/openapi/v3", "/"])
            Assert.Equal((path, HttpStatusCode.Unauthorized), (path, (await SecuredApi.GetAsync(stranger, path)).Code));
        foreach (var path in (string[])["/livez", "/readyz", "/healthz", "/version"])
            Assert.Equal((path, HttpStatusCode.OK), (path, (await SecuredApi.GetAsync(stranger, path)).Code));
    }

    [Fact]
    public async Task An_administrator_s_certificate_opens_everything_and_another_cluster_s_nothing()
    {
        await using var api = SecuredApi.Start();
        using var admin = api.Client(api.Keyring, "admin", Caller.Masters);
        Assert.Equal(HttpStatusCode.OK, (await SecuredApi.GetAsync(admin, Pods)).Code);

        var (now, others) = (DateTimeOffset.UtcNow, new Authorities(Keyring.Generate()));
        using var foreign = api.Client(
            api.Keyring, others.Primary.IssueClient("admin", [Caller.Masters], now.AddHours(-1), now.AddHours(1)));
        var (code, body) = await SecuredApi.GetAsync(foreign, Pods);
        Assert.Equal(HttpStatusCode.Unauthorized, code);
        Assert.Contains("the client's certificate is not accepted", body, StringComparison.Ordinal);

        using var expired = api.Client(
            api.Keyring, new Authorities(api.Keyring).Primary.IssueClient("admin", [Caller.Masters], now.AddHours(-2), now.AddMinutes(-1)));
        (code, body) = await SecuredApi.GetAsync(expired, Pods);
        Assert.Equal(HttpStatusCode.Unauthorized, code);
        Assert.Contains("expired", body, StringComparison.OrdinalIgnoreCase);
        Assert.Contains("gossip kubeconfig", body, StringComparison.Ordinal);
    }

    [Theory, InlineData(335, 30, true), InlineData(325, 40, false), InlineData(1, 6, false), InlineData(5, 2, true)]
    [InlineData(0.3, 0.1, false)]
    public async Task A_login_warns_before_it_expires(double daysOld, double daysLeft, bool warns)
    {
        await using var api = SecuredApi.Start();
        var now = DateTimeOffset.UtcNow;
        var authority = new Authorities(api.Keyring).Primary;
        using var admin = api.Client(
            api.Keyring, authority.IssueClient("admin", [Caller.Masters], now.AddDays(-daysOld), now.AddDays(daysLeft)));

        using var response = await admin.GetAsync(Pods, TestContext.Current.CancellationToken);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(warns, response.Headers.Warning.Any(warning => warning.Text.Contains("gossip kubeconfig", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_rotated_key_ends_the_certificates_of_the_old_one_once_it_leaves_the_ring()
    {
        await using var api = SecuredApi.Start();
        var (old, next) = (api.Keyring, Keyring.Generate());
        using var admin = api.Client(old, "admin", Caller.Masters);
        Assert.Equal(HttpStatusCode.OK, (await SecuredApi.GetAsync(admin, Pods)).Code);

        api.Keyring = Keyring.Parse($"{next.Reveal()},{old.Reveal()}");
        Assert.Equal(HttpStatusCode.OK, (await SecuredApi.GetAsync(admin, Pods)).Code); // on the connection that it has
        using var later = api.Client(old, "admin", Caller.Masters);
        Assert.Equal(HttpStatusCode.OK, (await SecuredApi.GetAsync(later, Pods)).Code); // and on a new one

        api.Keyring = next;
        Assert.Equal(HttpStatusCode.Unauthorized, (await SecuredApi.GetAsync(admin, Pods)).Code);
        using var lost = api.Client(old, "admin", Caller.Masters);
        var refused = await Assert.ThrowsAsync<HttpRequestException>(() => SecuredApi.GetAsync(lost, Pods));
        Assert.IsType<AuthenticationException>(refused.InnerException);
    }

    [Fact]
    public async Task Plain_HTTP_gets_no_answer()
    {
        await using var api = SecuredApi.Start();
        using var plain = new HttpClient();
        await Assert.ThrowsAsync<HttpRequestException>(() => plain.GetAsync($"http://127.0.0.1:{api.Url.Port}/livez"));
    }
}
