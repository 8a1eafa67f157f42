using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Tokens;
using Gossip.Kubernetes.Tests.Fakes;
using Gossip.Node.Sealing;

namespace Gossip.Kubernetes.Tests.Security.Tokens;

/// <summary>Tokens of service accounts: made on request, taken while they hold, and refused in words.</summary>
public sealed class TokenTests : IAsyncLifetime
{
    const string Accounts = "/api/v1/namespaces/default/serviceaccounts", Pods = "/api/v1/namespaces/default/pods";

    readonly SecuredApi api = SecuredApi.Start(new FakeCluster().WithNode("n1", "process"));
    HttpClient admin = null!;

    public async ValueTask InitializeAsync()
    {
        admin = api.Client(api.Keyring, "admin", Caller.Masters);
        await PostAsync(Accounts, """{"metadata": {"name": "robot"}}""");
        await PostAsync("/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings", """
            {"metadata": {"name": "robots"}, "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"},
             "subjects": [{"kind": "ServiceAccount", "name": "robot", "namespace": "default"}]}
            """);
    }

    public async ValueTask DisposeAsync()
    {
        admin.Dispose();
        await api.DisposeAsync();
    }

    [Fact]
    public async Task A_token_is_made_on_request_and_opens_what_its_account_may()
    {
        var made = await PostAsync($"{Accounts}/robot/token", """{"spec": {"expirationSeconds": 600}}""");
        var token = made["status"]!["token"]!.GetValue<string>();
        Assert.Equal(200, (await GetAsync(token, Pods)).Code);
        Assert.Equal(403, (await GetAsync(token, "/api/v1/nodes")).Code);
        var who = await SendAsync(token, "/apis/authentication.k8s.io/v1/selfsubjectreviews", "{}");
        Assert.Contains("\"username\":\"system:serviceaccount:default:robot\"", who, StringComparison.Ordinal);

        var review = await PostAsync("/apis/authentication.k8s.io/v1/tokenreviews", $$"""{"spec": {"token": "{{token}}"} }""");
        Assert.True(review["status"]!["authenticated"]!.GetValue<bool>());
    }

    [Fact]
    public async Task The_token_of_a_pod_names_the_pod_and_its_node()
    {
        var pod = await PostAsync(Pods, """
            {"metadata": {"name": "agent"},
             "spec": {"runtimeClassName": "process", "containers": [{"name": "a", "image": "none", "command": ["a"]}]}}
            """);
        var made = await PostAsync($"{Accounts}/robot/token", """{"spec": {"boundObjectRef": {"kind": "Pod", "name": "agent"}}}""");

        var review = await PostAsync(
            "/apis/authentication.k8s.io/v1/tokenreviews", $$"""{"spec": {"token": "{{made["status"]!["token"]}}"} }""");

        var node = JsonNode.Parse(await admin.GetStringAsync("/api/v1/nodes/n1"))!;
        Assert.Equal(("agent", $"{pod["metadata"]!["uid"]}"), (Extra("pod-name"), Extra("pod-uid")));
        Assert.Equal(("n1", $"{node["metadata"]!["uid"]}"), (Extra("node-name"), Extra("node-uid")));
        Assert.StartsWith("JTI=", Extra("credential-id"), StringComparison.Ordinal);

        string Extra(string key) => $"{review["status"]!["user"]!["extra"]![$"authentication.kubernetes.io/{key}"]![0]}";
    }

    [Theory]
    [InlineData("Secret", "missing", "", 404), InlineData("Pod", "missing", "", 404)]
    [InlineData("Secret", "there", "1", 409), InlineData("ConfigMap", "there", "", 400)]
    public async Task A_token_is_not_bound_to_a_missing_object(string kind, string name, string uid, int code)
    {
        await PostAsync("/api/v1/namespaces/default/secrets", """{"metadata": {"name": "there"}}""");
        var request = $$"""{"spec": {"boundObjectRef": {"kind": "{{kind}}", "name": "{{name}}", "uid": "{{uid}}"} } }""";

        using var response = await admin.PostAsync($"{Accounts}/robot/token", new StringContent(request, null, "application/json"));

        Assert.Equal(code, (int)response.StatusCode);
    }

    [Fact]
    public async Task A_review_accepts_a_token_for_any_of_its_audiences_and_names_the_accounts_uid()
    {
        var token = (await PostAsync($"{Accounts}/robot/token", """{"spec": {"audiences": ["vault"]}}"""))["status"]!["token"];
        async Task<JsonNode> ReviewAsync(string audiences) => (await PostAsync("/apis/authentication.k8s.io/v1/tokenreviews",
            $$"""{"spec": {"token": "{{token}}", "audiences": [{{audiences}}]} }"""))["status"]!;

        var status = await ReviewAsync("\"other\", \"vault\"");
        Assert.Equal((true, """["vault"]"""), ((bool)status["authenticated"]!, status["audiences"]!.ToJsonString()));
        Assert.NotEmpty((string)status["user"]!["uid"]!);
        Assert.False((bool)(await ReviewAsync(""))["authenticated"]!);
    }

    [Fact]
    public async Task A_token_Secret_is_filled_when_it_is_read_and_its_token_ends_with_it()
    {
        const string Secrets = "/api/v1/namespaces/default/secrets";
        async Task<string> CreateAsync(string name)
        {
            var created = await PostAsync(Secrets, $$$"""
                {"type": "kubernetes.io/service-account-token",
                 "metadata": {"name": "{{{name}}}", "annotations": {"kubernetes.io/service-account.name": "robot"}} }
                """);
            Assert.Null(created["data"]);
            var data = JsonNode.Parse(await admin.GetStringAsync($"{Secrets}/{name}"))!["data"]!.AsObject();
            Assert.Equal(["ca.crt", "namespace", "token"], data.Select(pair => pair.Key).Order());
            return Encoding.UTF8.GetString(Convert.FromBase64String((string)data["token"]!));
        }
        var (kept, revoked) = (await CreateAsync("kept"), await CreateAsync("revoked"));

        await admin.DeleteAsync($"{Secrets}/revoked");
        await CreateAsync("revoked");

        Assert.Equal(200, (await GetAsync(kept, Pods)).Code);
        Assert.Equal(401, (await GetAsync(revoked, Pods)).Code);
        await admin.DeleteAsync($"{Accounts}/robot");
        Assert.Equal(HttpStatusCode.NotFound, (await admin.GetAsync($"{Secrets}/kept")).StatusCode);
    }

    [Fact]
    public async Task A_token_that_does_not_hold_is_refused_in_words()
    {
        var (now, seal) = (DateTimeOffset.UtcNow, TokenSeal.Of(api.Keyring));
        var good = new AccountToken("default", "robot", "", "", "", [AccountToken.Api], now, now.AddMinutes(10));
        Assert.Equal(200, (await GetAsync(seal.Sign(good), Pods)).Code);

        (string Token, string Because)[] refused =
        [
            (seal.Sign(good with { Expires = now.AddSeconds(-1) }), "it expired at"),
            (seal.Sign(good with { IssuedAt = now.AddHours(2), Expires = now.AddHours(3) }), "it is not valid before"),
            (seal.Sign(good with { Audiences = ["vault"] }), "it is for vault"),
            (seal.Sign(good with { Account = "nobody" }), "there is no service account default/nobody"),
            (seal.Sign(good with { AccountUid = "0-1" }), "was deleted and recreated"),
            (seal.Sign(good with { Pod = "gone", PodUid = "0-2" }), "its pod gone is gone"),
            (TokenSeal.Of(Keyring.Generate()).Sign(good), "it was not signed by this cluster"),
            (seal.Sign(good)[..^2], "it was not signed by this cluster"),
            (seal.Sign(good).Replace('.', ','), "it was not signed by this cluster"),
            ("eyJhbGciOiJub25lIn0.e30.", "it was not signed by this cluster"),
            ("x", "it was not signed by this cluster"),
            (new string('x', 9000), "it was not signed by this cluster"),
        ];
        foreach (var (token, because) in refused)
        {
            var (code, body) = await GetAsync(token, Pods);
            Assert.True(code == 401 && body.Contains(because, StringComparison.Ordinal), $"{because}: {code} {body}");
        }
    }

    [Fact]
    public async Task A_clock_that_is_five_minutes_off_does_not_matter()
    {
        var (now, seal) = (DateTimeOffset.UtcNow, TokenSeal.Of(api.Keyring));
        var ahead = new AccountToken("default", "robot", "", "", "", [AccountToken.Api], now.AddMinutes(5), now.AddMinutes(65));
        Assert.Equal(200, (await GetAsync(seal.Sign(ahead), Pods)).Code);
    }

    [Fact]
    public void Any_changed_letter_makes_it_nobody_s()
    {
        var seal = TokenSeal.Of(api.Keyring);
        var then = DateTimeOffset.UnixEpoch;
        var token = seal.Sign(new AccountToken("default", "robot", "", "p", "u", ["a"], then, then));
        Assert.Equal("robot", seal.Open(token)!.Account);
        for (var at = 0; at < token.Length - 1; at++) // of the last letter two bits are of no meaning
            Assert.Null(seal.Open($"{token[..at]}{(token[at] == 'A' ? 'B' : 'A')}{token[(at + 1)..]}"));
    }

    [Fact]
    public void Tokens_of_a_file_name_users_and_groups()
    {
        var tokens = new StaticTokens(["# first start", "0123456789abcdef,ann,1,\"dev,ops\"", "fedcba9876543210,bob"]);
        Assert.Equal(["dev", "ops", Caller.Authenticated], tokens.Find("0123456789abcdef")!.Groups);
        Assert.Equal("bob", tokens.Find("fedcba9876543210")!.Name);
        Assert.Null(tokens.Find("0123456789abcdeF"));
        var wrong = Assert.Throws<FormatException>(() => new StaticTokens(["short,ann"]));
        Assert.DoesNotContain("short,", wrong.Message, StringComparison.Ordinal);
        Assert.Throws<FormatException>(() => new StaticTokens(["0123456789abcdef"]));
    }

    async Task<(int Code, string Body)> GetAsync(string token, string path)
    {
        using var client = api.Client(api.Keyring);
        client.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", $"Bearer {token}");
        var (code, body) = await SecuredApi.GetAsync(client, path);
        return ((int)code, body);
    }

    async Task<string> SendAsync(string token, string path, string body)
    {
        using var client = api.Client(api.Keyring);
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        using var answer = await client.PostAsync(path, new StringContent(body, Encoding.UTF8, "application/json"));
        return await answer.Content.ReadAsStringAsync();
    }

    async Task<JsonNode> PostAsync(string path, string body)
    {
        using var answer = await admin.PostAsync(path, new StringContent(body, Encoding.UTF8, "application/json"));
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.StatusCode == HttpStatusCode.Created, $"{path}: {text}");
        return JsonNode.Parse(text)!;
    }
}
