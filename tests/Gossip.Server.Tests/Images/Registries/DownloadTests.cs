using System.Net;
using System.Net.Sockets;
using Gossip.Core.Templates;
using Gossip.Images.Formats;
using Gossip.Images.Registries;
using Gossip.Tests.Images;
using Microsoft.AspNetCore.Http;

namespace Gossip.Images.Tests.Registries;

public sealed class DownloadTests : PullTest
{
    IEnumerable<string> Ranges => Registry.Requests.Select(request => request.Range);

    [Theory]
    [InlineData("redis", "docker.io/library/redis")]
    [InlineData("index.docker.io/redis", "docker.io/library/redis")]
    [InlineData("registry-1.docker.io/team/app", "docker.io/team/app")]
    [InlineData("Registry.Example:5000/app", "registry.example:5000/app")]
    public void Names_have_one_spelling(string text, string expected)
    {
        Assert.True(ImageName.TryRead(text, out var name));
        Assert.Equal(expected, $"{RegistryClient.Canonical(name).Registry}/{RegistryClient.Canonical(name).Repository}");
    }

    [Fact]
    public async Task A_tag_is_resolved_by_HEAD_or_else_by_one_GET()
    {
        Assert.Equal(Image.Digest, await Open().ResolveAsync("1", default));
        Assert.Equal("HEAD", Assert.Single(Registry.Requests).Method);
        foreach (var status in (int[])[200, 405])
        {
            Registry.Requests.Clear();
            Script(Registry, Respond(status));
            await PullAsync(Open());
            Assert.Single(Registry.Requests, request => request.Method == "GET" && request.Path.Contains("/manifests/"));
        }
    }

    [Fact]
    public async Task Bad_manifests_are_rejected()
    {
        Assert.True((await FailsAsync("tag 2 not found", Open().ResolveAsync("2", default))).IsNotFound);
        (string, Func<HttpContext, Task>)[] cases =
        [
            ("does not match its digest", context => context.Response.Body.WriteAsync(BuiltImage.Of().Manifest.Bytes).AsTask()),
            ("schema version 1", Respond(200, """{"schemaVersion":1}""")),
            ("a web page", Respond(200, "<html>", ("Content-Type", "text/html"))),
            ("limit of 4 MiB", Respond(200, new string(' ', Manifest.MaxBytes + 1))),
        ];
        foreach (var (error, response) in cases)
        {
            Always(Registry, response);
            await FailsAsync(error, Open().GetManifestAsync(Image.Digest, default));
        }
    }

    [Fact]
    public async Task A_blob_with_other_content_or_length_is_not_stored()
    {
        foreach (var bytes in (byte[][])[new byte[Layer.Blob.Length], [.. Layer.Blob, 0]])
        {
            Always(Registry, context => context.Response.Body.WriteAsync(bytes).AsTask());
            await FailsAsync("corrupt blob", DownloadAsync());
        }
        Assert.Empty(Directory.GetFiles(Store.Root, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task A_download_goes_on_as_long_as_it_advances()
    {
        Script(Registry, [.. Enumerable.Range(0, 8).Select(i => Part(i * 1000, (i + 1) * 1000))]);

        await DownloadAsync();

        Assert.Equal(["", .. Enumerable.Range(1, 8).Select(i => $"bytes={i * 1000}-")], Ranges);
    }

    [Fact]
    public async Task A_server_may_ignore_or_reject_the_range()
    {
        Script(Registry, Part(0, 70_000), context => context.Response.Body.WriteAsync(Layer.Blob).AsTask());
        await DownloadAsync();
        Script(Registry, Part(0, 70_000), Respond(416));
        await DownloadAsync();

        Assert.Equal(["", "bytes=70000-", "", "bytes=70000-", ""], Ranges);
    }

    [Fact]
    public async Task A_stalled_connection_is_replaced()
    {
        Script(Registry, Part(0, 500, stalls: true));
        var download = DownloadAsync();

        await FastTime.UntilAsync(() => Progress == 500 && Time.HeldTimers == 1);
        Time.FireHeldTimers();

        await download;
        Assert.Equal(["", "bytes=500-"], Ranges);
    }

    [Fact]
    public async Task A_later_pull_of_the_same_repository_resumes_a_failed_one()
    {
        Script(Registry, Part(0, 900), Respond(403));
        await FailsAsync("access denied", DownloadAsync());
        Registry.Add("other", "1", Image);
        Registry.Requests.Clear();

        await DownloadAsync(Open(repository: "other"));
        await DownloadAsync();

        Assert.Equal(["", "bytes=900-"], Ranges);
    }

    [Fact]
    public async Task Retry_After_is_honoured()
    {
        Script(Registry, Respond(429, "", ("Retry-After", "17")),
            Respond(503, "", ("Date", "Mon, 01 Jan 2024 00:00:00 GMT"), ("Retry-After", "Mon, 01 Jan 2024 00:00:45 GMT")), Respond(502));

        await PullAsync(Open());

        Assert.Equal([17, 45, 2], Time.Waits.Select(wait => Math.Round(wait.TotalSeconds)));
    }

    [Fact]
    public async Task Retries_end_and_a_long_Retry_After_holds_for_later_pulls()
    {
        Always(Registry, Respond(500));
        await FailsAsync("(500 from", DownloadAsync());
        Assert.Equal(SourceOrder.MaxAttempts, Registry.Requests.Count);

        Always(Registry, Respond(429, """{"errors":[{"message":"pull limit\nreached"}]}""", ("Retry-After", "21600")));
        await FailsAsync($"21600 s, or use imagePullSecrets or a mirror (429 from {Registry.Host}: pull limit reached)", DownloadAsync());
        await FailsAsync("too many requests", DownloadAsync());
        Assert.Equal(SourceOrder.MaxAttempts + 1, Registry.Requests.Count);

        (Registry.Intercept, Time.Now) = (null, Time.Now + RegistryPauses.MaxPause);
        await DownloadAsync();
    }

    [Fact]
    public async Task A_foreign_layers_URL_is_never_requested()
    {
        var foreign = await StartAsync();
        var layer = BuiltLayer.Random(10).Descriptor with { Urls = [$"{foreign.Url}layer"] };

        await FailsAsync("foreign layers are not fetched", Open().DownloadAsync(layer, Store.Blobs, _ => { }, default));

        Assert.Empty(foreign.Requests);
    }

    [Fact]
    public async Task A_mirror_gets_no_credential_and_the_registry_serves_what_it_lacks_or_corrupts()
    {
        var (empty, mirror) = (await StartAsync(), await StartAsync());
        mirror.Add("cache/team/app", "1", Image);
        Store.Options.Mirrors.Add($"{Registry.Host}={empty.Url}");
        Store.Options.Mirrors.Add($"{Registry.Host}={mirror.Url}v2/cache");
        (Registry.Login, empty.Login) = (AliceLogin, "mirror:only");

        await PullAsync(Open(Alice));
        Assert.Empty(Registry.Requests);
        Script(mirror, context => context.Response.Body.WriteAsync(new byte[1000]).AsTask());
        await DownloadAsync(Open(Alice));

        Assert.Equal(["bytes=1000-", "bytes=1000-", ""], Ranges);
        Assert.All(empty.Requests.Concat(mirror.Requests), request =>
            Assert.Equal(("", $"?ns={Uri.EscapeDataString(Registry.Host)}"), (request.Authorization, request.Query)));
        var error = await FailsAsync("Mirror: tag 2 not found", Open(Alice).ResolveAsync("2", default));
        Assert.True(error.IsNotFound);
    }

    [Fact]
    public async Task A_silent_mirror_costs_one_timeout()
    {
        var mirror = await StartAsync();
        Always(mirror, context => Task.Delay(Timeout.Infinite, context.RequestAborted));
        Store.Options.Mirrors.Add($"{Registry.Host}={mirror.Url}");
        var pull = PullAsync(Open());

        await FastTime.UntilAsync(() => mirror.Requests.Count == 1);
        Time.FireHeldTimers();

        await pull;
        Assert.Single(mirror.Requests);
    }

    [Fact]
    public async Task An_address_that_does_not_answer_is_overtaken()
    {
        using var silent = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        silent.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        silent.Listen(0);
        using var fillsTheQueue = new TcpClient();
        await fillsTheQueue.ConnectAsync((IPEndPoint)silent.LocalEndPoint!);
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux is known to ignore connections when its queue is full");

        using var stream = await RegistryDialer.ConnectAsync(
            [(IPEndPoint)silent.LocalEndPoint!, IPEndPoint.Parse(Registry.Host)], default);

        Assert.Equal(Registry.Host, $"{((NetworkStream)stream).Socket.RemoteEndPoint}");
    }

    [Fact]
    public async Task A_registry_that_is_down_fails_at_once()
    {
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        await FailsAsync($"cannot reach {closed.LocalEndPoint}", PullAsync(Open(host: $"{closed.LocalEndPoint}")));

        Assert.Empty(Time.Waits);
    }

    /// <summary>Promises the rest of the layer, and breaks the connection when the client has got a part.</summary>
    Func<HttpContext, Task> Part(int start, int end, bool stalls = false) => async context =>
    {
        var (response, length) = (context.Response, Layer.Blob.Length);
        if (start > 0) (response.StatusCode, response.Headers.ContentRange) = (206, $"bytes {start}-{length - 1}/{length}");
        response.ContentLength = length - start;
        await response.Body.WriteAsync(Layer.Blob.AsMemory(start..end));
        await (stalls ? Task.Delay(Timeout.Infinite, context.RequestAborted) : FastTime.UntilAsync(() => Progress == end));
        context.Abort();
    };
}
