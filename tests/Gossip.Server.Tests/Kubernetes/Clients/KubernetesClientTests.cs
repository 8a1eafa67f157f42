using System.Text;
using Gossip.Kubernetes.Tests.Api.Pods;
using k8s;
using k8s.Models;

namespace Gossip.Kubernetes.Tests.Clients;

/// <summary>KubernetesClient, which operators in .NET are made of.</summary>
public sealed class KubernetesClientTests(ShownPod pod) : IClassFixture<ShownPod>, IDisposable
{
    const string Namespace = "default", Web = "web";

    readonly ShownRuntime runtime = pod.Runtime.Anew();
    readonly k8s.Kubernetes client = new(new KubernetesClientConfiguration { Host = pod.Url.ToString() });
    readonly CancellationTokenSource patience = new(ShownPod.Patience);

    public void Dispose()
    {
        client.Dispose();
        patience.Dispose();
    }

    [Fact]
    public async Task A_watch_goes_on_where_a_list_ended()
    {
        var listed = await client.CoreV1.ListNamespacedConfigMapAsync(Namespace, cancellationToken: patience.Token);
        var watch = client.CoreV1.WatchListNamespacedConfigMapAsync(
            Namespace, resourceVersion: listed.ResourceVersion(), cancellationToken: patience.Token).GetAsyncEnumerator(patience.Token);
        var map = new V1ConfigMap { Metadata = new() { Name = "watched" }, Data = new Dictionary<string, string> { ["a"] = "1" } };
        map = await client.CoreV1.CreateNamespacedConfigMapAsync(map, Namespace);
        Assert.Equal((WatchEventType.Added, "1"), await NextAsync());
        map.Data["a"] = "2";
        await client.CoreV1.ReplaceNamespacedConfigMapAsync(map, "watched", Namespace);
        Assert.Equal((WatchEventType.Modified, "2"), await NextAsync());
        await client.CoreV1.DeleteNamespacedConfigMapAsync("watched", Namespace);
        Assert.Equal((WatchEventType.Deleted, "2"), await NextAsync());
        await watch.DisposeAsync();

        async Task<(WatchEventType, string)> NextAsync()
        {
            Assert.True(await watch.MoveNextAsync());
            return (watch.Current.Item1, watch.Current.Item2.Data["a"]);
        }
    }

    [Fact]
    public async Task Logs_are_read_as_they_come()
    {
        runtime.Logs = (_, output, cancel) => output.WriteAsync("one\ntwo\n"u8.ToArray(), cancel).AsTask();
        using var log = new StreamReader(await client.CoreV1.ReadNamespacedPodLogAsync(Web, Namespace, follow: true));
        Assert.Equal("one\ntwo\n", await log.ReadToEndAsync(patience.Token));
    }

    [Fact]
    public async Task A_command_is_typed_to_heard_and_ends_with_its_code()
    {
        runtime.Exec = async (command, console, cancel) =>
        {
            var heard = new byte[5];
            await console.Input!.ReadExactlyAsync(heard, cancel);
            var told = $"{string.Join(' ', command)} {Encoding.UTF8.GetString(heard)}";
            await console.Output.WriteAsync(Encoding.UTF8.GetBytes(told), cancel);
            return 7;
        };
        var said = "";
        var code = await client.NamespacedPodExecAsync(Web, Namespace, "main", ["say", "it"], tty: false, async (input, output, _) =>
        {
            await input.WriteAsync("hello"u8.ToArray());
            said = await new StreamReader(output).ReadToEndAsync();
        }, patience.Token);
        Assert.Equal((7, "say it hello"), (code, said));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(WebSocketProtocol.V4BinaryWebsocketProtocol)]
    public async Task A_port_is_forwarded(string? protocol)
    {
        using var port = new PodPort();
        var socket = await client.WebSocketNamespacedPodPortForwardAsync(Web, Namespace, [port.Number], protocol);
        using var channels = new StreamDemuxer(socket, StreamType.PortForward);
        channels.Start();
        using var data = channels.GetStream((byte?)0, (byte?)0);
        await data.WriteAsync("hello"u8.ToArray());
        var heard = new byte[5];
        await data.ReadExactlyAsync(heard, patience.Token);
        Assert.Equal("hello", Encoding.UTF8.GetString(heard));
    }
}
