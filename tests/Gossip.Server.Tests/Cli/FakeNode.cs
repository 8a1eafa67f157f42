using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Gossip.Kubernetes.Security;
using Gossip.Node.Sealing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Gossip.Cli.Tests;

/// <summary>What a node was asked.</summary>
/// <param name="Path">With the query.</param>
sealed record Asked(string Method, string Path, string Body)
{
    /// <summary>From the client's certificate.</summary>
    public string? User { get; init; }

    public bool IsForDrain => Path.Contains("/drain?", StringComparison.Ordinal);

    public override string ToString() => $"{Method} {Path} {Body}";
}

/// <summary>What it answers.</summary>
sealed record Answer(string Json, int Code = 200)
{
    /// <summary>The connection is closed in place of a response.</summary>
    public static readonly Answer None = new("", 0);
}

/// <summary>A node's HTTP API as a test wants it: answers by a function, and remembers what it was asked.</summary>
sealed class FakeNode : IAsyncDisposable
{
    readonly WebApplication app;
    readonly ConcurrentQueue<Asked> asked = new();

    FakeNode(WebApplication app) => this.app = app;

    public string Url { get; private set; } = "";
    public IReadOnlyList<Asked> Asked => [.. asked];

    public void Forget() => asked.Clear();

    /// <summary>It runs no drains, as a node of 0.6.0. So the command runs them, and the function gets each of their steps.</summary>
    public static Task<FakeNode> StartWithoutDrainsAsync(Func<Asked, Answer> answer) =>
        StartAsync(asked => asked.IsForDrain ? new Answer("{}", 404) : answer(asked));

    /// <param name="key">Of the cluster whose certificate it shows; null for plain HTTP.</param>
    public static async Task<FakeNode> StartAsync(Func<Asked, Answer> answer, Keyring? key = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen =>
        {
            if (key is null) return;
            var certificates = new ServerCertificates(new ApiSecurity(() => key), [], TimeProvider.System);
            listen.UseHttps(new TlsHandshakeCallbackOptions
            {
                OnConnection = _ => new(certificates.For(IPAddress.Loopback)),
                HandshakeTimeout = TestTimeout.Hang,
            });
        }));
        var node = new FakeNode(builder.Build());
        node.app.Run(async context =>
        {
            using var reader = new StreamReader(context.Request.Body);
            var path = context.Request.Path + context.Request.QueryString;
            var question = new Asked(context.Request.Method, path, await reader.ReadToEndAsync())
            {
                User = context.Connection.ClientCertificate?.GetNameInfo(X509NameType.SimpleName, forIssuer: false),
            };
            node.asked.Enqueue(question);
            var told = answer(question);
            if (told == Answer.None)
            {
                context.Abort();
                return;
            }
            context.Response.StatusCode = told.Code;
            context.Response.ContentType = "application/json";
            await context.Response.WriteAsync(told.Json);
        });
        await node.app.StartAsync();
        node.Url = node.app.Urls.Single();
        return node;
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();
}
