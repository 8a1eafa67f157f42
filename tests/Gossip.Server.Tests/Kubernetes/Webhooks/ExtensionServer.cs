using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Security;
using Gossip.Node.Sealing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Gossip.Kubernetes.Tests.Webhooks;

/// <summary>An HTTPS server on loopback with an authority of its own: a webhook, or an extension API server.</summary>
sealed class ExtensionServer : IAsyncDisposable
{
    readonly CertificateAuthority authority = new Authorities(Keyring.Generate()).Primary;
    readonly ConcurrentDictionary<string, RequestDelegate> paths = new();
    WebApplication app = null!;

    public int Port { get; private set; }

    public string CaBundle => Convert.ToBase64String(Encoding.ASCII.GetBytes(authority.Certificate.ExportCertificatePem()));

    /// <summary>The <c>request</c> of each review, in order of arrival.</summary>
    public ConcurrentQueue<JsonNode> Reviewed { get; } = new();

    /// <summary>For paths without a webhook.</summary>
    public RequestDelegate Otherwise { get; set; } = context => context.Response.WriteAsync("no such webhook");

    public static async Task<ExtensionServer> StartAsync(string address = "127.0.0.1")
    {
        var (server, names) = (new ExtensionServer(), new SubjectAlternativeNameBuilder());
        names.AddIpAddress(IPAddress.Parse(address));
        names.AddDnsName("hook.default.svc");
        var certificate = server.authority.IssueServer(names, DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1));
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Parse(address), 0, listen =>
            listen.UseHttps(new HttpsConnectionAdapterOptions
            {
                ServerCertificate = TlsIdentity.WithStoredKey(certificate),
                ClientCertificateMode = ClientCertificateMode.AllowCertificate,
                ClientCertificateValidation = (_, _, _) => true,
            })));
        server.app = builder.Build();
        server.app.UseWebSockets().Run(context => server.paths.GetValueOrDefault(context.Request.Path.Value!, server.Otherwise)(context));
        await server.app.StartAsync();
        server.Port = new Uri(server.app.Urls.Single()).Port;
        return server;
    }

    /// <summary>Adds a webhook, and returns its <c>clientConfig</c> in YAML.</summary>
    /// <param name="respond">Makes the <c>response</c> to a <c>request</c>, without its uid.</param>
    public string Serve(Func<JsonNode, JsonObject> respond, string? path = null) => Serve(path: path, handle: async context =>
    {
        var review = (await JsonNode.ParseAsync(context.Request.Body))!;
        Reviewed.Enqueue(review["request"]!.DeepClone());
        var response = review["response"] = respond(review["request"]!);
        response["uid"] ??= review["request"]!["uid"]!.DeepClone();
        await context.Response.WriteAsync(review.ToJsonString());
    });

    public string Serve(RequestDelegate handle, string? path)
    {
        paths[path ??= $"/{Guid.NewGuid()}"] = handle;
        return $"{{url: 'https://127.0.0.1:{Port}{path}', caBundle: {CaBundle}}}";
    }

    public static JsonObject Allow(string? patch = null) => patch is null
        ? new() { ["allowed"] = true }
        : new() { ["allowed"] = true, ["patchType"] = "JSONPatch", ["patch"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(patch)) };

    public static JsonObject Deny(string message) =>
        new() { ["allowed"] = false, ["status"] = new JsonObject { ["code"] = 403, ["message"] = message } };

    /// <summary>The path and the YAML of a configuration with one webhook, which is called NAME.test.example.</summary>
    /// <param name="phase">Mutating or Validating.</param>
    public static (string Path, string Body) Configuration(
        string phase, string name, string client, string resources, string operations = "CREATE, UPDATE", string more = "",
        string versions = "'*'") =>
        ($"/apis/admissionregistration.k8s.io/v1/{phase.ToLowerInvariant()}webhookconfigurations", $$"""
            metadata: {name: {{name}}}
            webhooks:
            - name: {{name}}.test.example
              admissionReviewVersions: [v1]
              sideEffects: None
              clientConfig: {{client}}
              rules: [{apiGroups: ['*'], apiVersions: [{{versions}}], operations: [{{operations}}], resources: [{{resources}}]}]
              {{more}}
            """);

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync(new CancellationToken(canceled: true));
        await app.DisposeAsync();
    }
}
