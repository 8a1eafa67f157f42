using System.Net;
using System.Text;
using Gossip.Cli.Demo;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Tests.Hosting;

/// <summary>Two host apps, each with an address of its own, whose copies of a workload answer HTTP at one port.</summary>
public sealed class GossipHttpTests
{
    [Fact]
    public async Task A_host_app_calls_the_copies_of_a_workload_and_the_pods_of_a_service_by_name()
    {
        TestSystem.RequireLinux(TestSystem.LoopbackRange);
        await using var cluster = new NodeCluster();
        var port = FreePorts.Take();
        using var listening = new SemaphoreSlim(0);
        async Task AnswerAsync(WorkloadContext context, CancellationToken stop)
        {
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            var address = IPAddress.Parse(context.Node == "a" ? "127.0.0.1" : "127.0.0.2");
            builder.WebHost.ConfigureKestrel(server => server.Listen(address, port));
            await using var app = builder.Build();
            app.MapGet("/", () => Results.Text(context.Node));
            await app.StartAsync(stop);
            listening.Release();
            await Task.Delay(Timeout.Infinite, stop);
        }
        foreach (var (name, address) in ((string, string)[])[("a", "127.0.0.1"), ("b", "127.0.0.2")])
            await cluster.StartAsync(name, options =>
            {
                options.BindAddress = address;
                options.AddOnEveryHost("mailer", AnswerAsync);
            });
        for (var i = 0; i < 2; i++) Assert.True(await listening.WaitAsync(TimeSpan.FromSeconds(60))); // ready does not mean listening
        await NodeCluster.UntilAsync(
            cluster["a"], view => view.Pods.Where(pod => pod.Ready).Select(pod => pod.NodeName).Distinct().Count() == 2);

        var services = new ServiceCollection().AddSingleton(cluster["a"]);
        services.AddHttpClient("mail").ConfigurePrimaryHttpMessageHandler(GossipHttp.CreateHandler);
        await using var provider = services.BuildServiceProvider();
        using var mail = provider.GetRequiredService<IHttpClientFactory>().CreateClient("mail");
        mail.DefaultRequestHeaders.ConnectionClose = true; // each call is a connection of its own
        Assert.Equal(["a", "b"], await CallersOf(mail, $"http://mailer:{port}/"));

        ObjectField[] fields =
        [
            new("spec.selector", """{"app":"mailer"}"""u8.ToArray()),
            new("spec.ports", Encoding.UTF8.GetBytes($$"""[{"port":80,"targetPort":{{port}}}]""")),
        ];
        await cluster["b"].AskAsync(new CreateObject(new ObjectName("Service", "default", "post"), "v1", [.. fields]));
        await NodeCluster.UntilAsync(cluster["a"], view => view.Endpoints.Any(one => one.Ready.Length == 2));
        Assert.Equal(["a", "b"], await CallersOf(mail, "http://post/"));
        Assert.Equal("a", await mail.GetStringAsync($"http://127.0.0.1:{port}/"));
        var refused = await Assert.ThrowsAsync<HttpRequestException>(() => mail.GetStringAsync("http://post:81/"));
        Assert.Contains("no replica of post is ready on port 81", refused.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_name_resolves_as_soon_as_the_app_has_seen_it()
    {
        await using var cluster = new NodeCluster();
        var node = await cluster.StartAsync("a");
        var names = new Gossip.Node.Cluster.ClusterNames(node);
        ObjectField[] fields = [new("spec.selector", """{"app":"none"}"""u8.ToArray()), new("spec.ports", """[{"port":80}]"""u8.ToArray())];
        foreach (var name in (string[])["one", "two", "three"])
        {
            Assert.Null(await names.FindAsync(name, 80, default));
            await node.AskAsync(new CreateObject(new ObjectName("Service", "default", name), "v1", [.. fields]));
            await node.LookAsync();
            Assert.NotNull(await names.FindAsync(name, 80, default));
        }
    }

    /// <summary>Of 40 calls: that one of two gets none of them happens once in 5 * 10^11.</summary>
    static async Task<string[]> CallersOf(HttpClient client, string url)
    {
        var answers = new SortedSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < 40; i++) answers.Add(await client.GetStringAsync(url));
        return [.. answers];
    }
}
