using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Tokens;
using Gossip.Node.Sealing;
using Microsoft.AspNetCore.Http;
using static System.Net.HttpStatusCode;
using static Gossip.Kubernetes.Tests.Registry.RegistryRequests;

namespace Gossip.Kubernetes.Tests.Registry;

public sealed class RegistryAccessTests(RegistryRig rig) : IClassFixture<RegistryRig>
{
    const string Login = "/v2/_gossip/login";

    [Fact]
    public async Task Without_valid_credentials_every_path_asks_for_a_login()
    {
        foreach (var client in (HttpClient[])[rig.Client(), rig.WithPassword(""), rig.WithPassword("wrong")])
            foreach (var path in (string[])["/v2/", "/v2", "/v2/_catalog", Login, "/v2/web/manifests/1", "/v2/x"])
            {
                var refused = (await client.CallAsync("GET", path)).Is(Unauthorized, "UNAUTHORIZED");
                Assert.Equal(
                    ("Basic realm=\"gossip\"", "registry/2.0"), (refused["WWW-Authenticate"], refused["Docker-Distribution-API-Version"]));
            }
    }

    [Fact]
    public async Task A_role_in_a_namespace_covers_the_repositories_below_its_name()
    {
        var (editor, viewer) = (await rig.UserAsync("eve", "edit", "shop"), await rig.UserAsync("val", "view", "shop"));
        await rig.Admin.PushAsync("bank/vault", "1", "secret");
        await editor.PushAsync("shop/web", "1", "public");

        foreach (var repository in (string[])["bank/web", "shop", "shop2/web"])
            (await editor.CallAsync("POST", $"/v2/{repository}/blobs/uploads/")).Is(Forbidden, "DENIED");
        (await viewer.CallAsync("GET", "/v2/shop/web/manifests/1")).Is(OK);
        (await viewer.CallAsync("GET", "/v2/bank/vault/tags/list")).Is(Forbidden);
        (await viewer.PutManifestAsync("shop/web", "2", ManifestOf("public"))).Is(Forbidden);
        (await viewer.CallAsync("DELETE", "/v2/shop/web/manifests/1")).Is(Forbidden);
        (await viewer.CallAsync("DELETE", "/v2/shop/web/_gossip/images/1")).Is(Forbidden);
        Assert.Equal(["shop/web"], (await viewer.CallAsync("GET", "/v2/_catalog")).Texts("repositories"));
        Assert.Single((await viewer.CallAsync("GET", "/v2/_gossip/images")).Json["images"]!.AsArray());

        // Knowing a digest gives no way to a blob.
        foreach (var from in (string[])["&from=bank/vault", "&from=shop/../bank/vault", ""])
            (await editor.CallAsync("POST", $"/v2/shop/web/blobs/uploads/?mount={DigestOf("secret")}{from}")).Is(Accepted);
        (await editor.PutManifestAsync("shop/web", "2", ManifestOf("secret"))).Is(BadRequest, "MANIFEST_BLOB_UNKNOWN");
        (await editor.CallAsync("GET", $"/v2/shop/web/blobs/{DigestOf("secret")}")).Is(NotFound);
        foreach (var (to, from) in ((string, string)[])[("a", "&from=shop/web"), ("b", "")])
            (await editor.CallAsync("POST", $"/v2/shop/{to}/blobs/uploads/?mount={DigestOf("public")}{from}")).Is(Created);

        var upload = (await rig.Admin.CallAsync("POST", "/v2/shop/web/blobs/uploads/"))["Location"];
        (await editor.CallAsync("DELETE", upload)).Is(NotFound);
        const string Line = "\"user\":\"val\",\"verb\":\"delete\",\"resource\":\"images\",\"group\":\"gossip.dev\","
            + "\"namespace\":\"shop\",\"name\":\"web\",\"code\":403";
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!(await File.ReadAllTextAsync(rig.AuditFile)).Contains(Line)) await Task.Delay(10, timeout.Token);
    }

    [Fact]
    public async Task Only_those_who_may_deploy_read_copied_files_or_have_an_image_described()
    {
        var (editor, viewer) = (await rig.UserAsync("ed", "edit", "mill"), await rig.UserAsync("vic", "view", "mill"));
        await editor.PushAsync("mill/gossip-files/data", "1", "rows");

        foreach (var path in (string[])["manifests/1", $"blobs/{DigestOf("rows")}"])
        {
            (await editor.CallAsync("GET", $"/v2/mill/gossip-files/data/{path}")).Is(OK);
            (await viewer.CallAsync("GET", $"/v2/mill/gossip-files/data/{path}")).Is(Forbidden);
        }
        Assert.Empty((await viewer.CallAsync("GET", "/v2/_catalog")).Texts("repositories"));
        const string Describe = "_gossip/describe?image=gossip.internal/mill/gossip-files/data:1";
        (await viewer.CallAsync("GET", $"/v2/mill/{Describe}")).Is(Forbidden);
        (await editor.CallAsync("GET", $"/v2/bank/{Describe}")).Is(Forbidden);
        var foreign = (await rig.Admin.CallAsync("GET", $"/v2/bank/{Describe}")).Is(NotFound);
        Assert.Contains("only for pods in the namespace mill", foreign.Json.ToJsonString());
    }

    [Fact]
    public async Task A_login_has_the_roles_of_the_certificate_and_works_only_for_images()
    {
        var user = await rig.UserAsync("lou", "edit", "login");
        var login = (await user.CallAsync("GET", Login)).Is(OK).Json;
        var token = (string)login["token"]!;
        var docker = rig.WithPassword(token);

        await docker.PushAsync("login/web", "1", "layer");
        Assert.InRange((DateTimeOffset)login["expires"]!, DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddHours(1));
        (await docker.CallAsync("POST", "/v2/web/blobs/uploads/")).Is(Forbidden);
        (await docker.CallAsync("GET", "/api/v1/namespaces/login/pods")).Is(Unauthorized);
        (await rig.Client().CallAsync("GET", "/api/v1/namespaces/login/pods", null, ("Authorization", $"Bearer {token}"))).Is(Unauthorized);

        var account = (string)(await user.CallAsync(
            "POST", "/api/v1/namespaces/login/serviceaccounts/default/token", RegistryRig.Json("""{"spec":{}}""")))
                .Json["status"]!["token"]!;
        (await rig.WithPassword(account).CallAsync("GET", "/v2/login/web/manifests/1")).Is(OK);
        (await rig.Client().CallAsync("GET", "/v2/login/web/manifests/1", null, ("Authorization", $"Bearer {account}"))).Is(OK);

        // Nothing that can be revoked is exchanged for a login, and a login does not renew itself.
        Assert.Null((await docker.CallAsync("GET", Login)).Is(OK).Json["token"]);
        Assert.Null((await user.CallAsync("GET", Login, null, ("Authorization", $"Bearer {account}"))).Is(OK).Json["token"]);
        Assert.Null((await user.CallAsync("GET", Login, null, ("Impersonate-User", "system:serviceaccount:login:default")))
            .Is(OK).Json["token"]);
    }

    [Fact]
    public void A_login_ends_after_30_days_or_with_the_key()
    {
        var (key, now) = (Keyring.Generate(), DateTimeOffset.UtcNow);
        var logins = new LoginTokens(new ApiSecurity(() => key), "registry");
        var context = new DefaultHttpContext();
        context.Connection.ClientCertificate = new Authorities(key).Primary.IssueClient("ann", [], now, now.AddYears(1));
        var token = logins.Issue(context, Caller.Known("ann", []), now)!.Value.Token;

        Assert.Equal("ann", logins.Open(token, now.AddDays(29))?.Who?.Name);
        Assert.Contains("expired", logins.Open(token, now.AddDays(31))?.Wrong);
        Assert.Null(new LoginTokens(new ApiSecurity(Keyring.Generate), "registry").Open(token, now));
        Assert.Null(new LoginTokens(new ApiSecurity(() => key), "dashboard").Open(token, now));
    }

    [Theory]
    [InlineData("Origin", "https://example.test", 403)]
    [InlineData("Sec-Fetch-Site", "cross-site", 403)]
    [InlineData("Content-Type", "text/plain", 415)]
    public async Task A_web_page_cannot_push_with_the_certificate_of_its_browser(string header, string value, int status)
    {
        var refused = await rig.Admin.CallAsync(
            "POST", $"/v2/page/blobs/uploads/?digest={DigestOf("x")}", Bytes("x"), ("User-Agent", "Mozilla/5.0"), (header, value));

        Assert.Equal(status, (int)refused.Message.StatusCode);
    }
}
