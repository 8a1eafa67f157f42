using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Membership;
using Gossip.Images.Formats;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Node;
using Gossip.Node.Sealing;
using Gossip.Registry;

namespace Gossip.Kubernetes.Tests.Registry;

/// <summary>A real node with its registry, behind TLS and users. Tests share it, each with repositories of its own.</summary>
public sealed class RegistryRig : IAsyncLifetime
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-registry-");
    readonly Keyring keyring = Keyring.Generate();
    readonly List<HttpClient> clients = [];
    GossipNode node = null!;
    RegistryApi registry = null!;
    AuditLog audit = null!;
    ApiServer server = null!;

    public HttpClient Admin { get; private set; } = null!;

    /// <summary>What the registry is told of its disk of 100 GiB.</summary>
    public Func<long> FreeBytes { get; set; } = () => 50L << 30;

    public string AuditFile => Path.Combine(directory.FullName, "audit");

    public string[] PartialBlobs => Directory.GetFiles(Path.Combine(directory.FullName, "data", "images", "incoming"));

    public async ValueTask InitializeAsync()
    {
        var options = new GossipOptions
        {
            Name = "n1",
            Keyring = keyring,
            BindAddress = "127.0.0.1",
            Port = 0,
            DataFolder = Path.Combine(directory.FullName, "data"),
            Timings = NodeTimings.Local with { SyncWait = TimeSpan.FromMilliseconds(100) },
        };
        options.UseImages();
        node = new GossipNode(Microsoft.Extensions.Options.Options.Create(options));
        await node.StartAsync(default);
        (registry, audit) = (new(() => node, TimeProvider.System, new DiskSpace(_ => (FreeBytes(), 100L << 30))), new(AuditFile));
        server = await ApiServer.StartAsync(
            new KubernetesApi(node.AskAsync, changes: node.ChangesSinceAsync, security: new ApiSecurity(() => keyring), audit: audit)
            {
                Modules = [registry],
            });
        Admin = Client("admin", Caller.Masters);
    }

    /// <param name="user">Null for a client without a certificate.</param>
    public HttpClient Client(string? user = null, params string[] groups)
    {
        var (authorities, now) = (new Authorities(keyring), DateTimeOffset.UtcNow);
        var handler = new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = authorities.Policy() } };
        if (user is not null)
            handler.SslOptions.ClientCertificateContext = TlsIdentity.Create(
                authorities.Primary.IssueClient(user, groups, now - Authorities.Skew, now.AddHours(1)), null);
        clients.Add(new HttpClient(handler) { BaseAddress = server.Url });
        return clients[^1];
    }

    /// <summary>As after <c>docker login</c>.</summary>
    public HttpClient WithPassword(string password)
    {
        var client = Client();
        client.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"anybody:{password}")));
        return client;
    }

    /// <summary>A user who has a role in a new namespace.</summary>
    public async Task<HttpClient> UserAsync(string name, string role, string @namespace)
    {
        await Admin.CallAsync("POST", "/api/v1/namespaces", Json($$$"""{"metadata":{"name":"{{{@namespace}}}"}}"""));
        (await Admin.CallAsync("POST", $"/apis/rbac.authorization.k8s.io/v1/namespaces/{@namespace}/rolebindings", Json($$"""
            {"metadata":{"name":"{{name}}"}, "roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"{{role}}"},
             "subjects":[{"kind":"User","name":"{{name}}"}, {"kind":"ServiceAccount","name":"default","namespace":"{{@namespace}}"}]}
            """))).Is(HttpStatusCode.Created);
        return Client(name);
    }

    public static StringContent Json(string text, string type = "application/json") => new(text, new MediaTypeHeaderValue(type));

    public async ValueTask DisposeAsync()
    {
        foreach (var client in clients) client.Dispose();
        await server.DisposeAsync();
        registry.Dispose();
        await audit.DisposeAsync();
        await node.DisposeAsync();
        directory.Delete(recursive: true);
    }
}

sealed record Reply(HttpResponseMessage Message, string Text)
{
    public JsonNode Json => JsonNode.Parse(Text)!;

    public string this[string header] =>
        Message.Headers.NonValidated.TryGetValues(header, out var values)
            || Message.Content.Headers.NonValidated.TryGetValues(header, out values)
            ? values.ToString()
            : "";

    public Reply Is(HttpStatusCode status, string? code = null)
    {
        Assert.True(Message.StatusCode == status, $"{Message.StatusCode}: {Text}");
        if (code is not null) Assert.Equal(code, (string?)Json["errors"]![0]!["code"]);
        return this;
    }

    public string[] Texts(string list) => [.. Json[list]!.AsArray().Select(item => (string)item!)];
}

static class RegistryRequests
{
    public static async Task<Reply> CallAsync(
        this HttpClient client, string method, string path, HttpContent? content = null, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = content };
        foreach (var (name, value) in headers)
            if (!request.Headers.TryAddWithoutValidation(name, value)) content!.Headers.TryAddWithoutValidation(name, value);
        var response = await client.SendAsync(request);
        return new Reply(response, await response.Content.ReadAsStringAsync());
    }

    public static ByteArrayContent Bytes(string text) => new(Encoding.UTF8.GetBytes(text));

    public static string DigestOf(string text, string algorithm = "sha256") =>
        Digest.Of(Encoding.UTF8.GetBytes(text), algorithm).ToString();

    public static string DescriptorOf(string text, string type) =>
        $$"""{"mediaType":"{{type}}","digest":"{{DigestOf(text)}}","size":{{text.Length}}}""";

    /// <param name="more">Further fields, each followed by a comma.</param>
    public static string ManifestOf(string layer, string more = "") => $$"""
        { "schemaVersion":2, {{more}} "config":{{DescriptorOf("{}", MediaTypes.OciConfig)}},
          "layers":[{{DescriptorOf(layer, MediaTypes.OciLayer)}}] }
        """;

    public static async Task PushBlobAsync(this HttpClient client, string repository, string text)
    {
        var location = (await client.CallAsync("POST", $"/v2/{repository}/blobs/uploads/")).Is(HttpStatusCode.Accepted)["Location"];
        (await client.CallAsync("PUT", $"{location}?digest={DigestOf(text)}", Bytes(text))).Is(HttpStatusCode.Created);
    }

    public static Task<Reply> PutManifestAsync(this HttpClient client, string repository, string reference, string manifest) =>
        client.CallAsync("PUT", $"/v2/{repository}/manifests/{reference}", Bytes(manifest));

    /// <returns>The manifest.</returns>
    public static async Task<string> PushAsync(this HttpClient client, string repository, string tag, string layer)
    {
        await client.PushBlobAsync(repository, "{}");
        await client.PushBlobAsync(repository, layer);
        (await client.PutManifestAsync(repository, tag, ManifestOf(layer))).Is(HttpStatusCode.Created);
        return ManifestOf(layer);
    }
}
