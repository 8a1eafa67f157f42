using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Gossip.AspNetCore.Tests;

/// <summary>The minimum rate of a forwarded request's body. Kestrel checks it once a second, by the real clock.</summary>
[SystemTest]
public sealed class DataRateTests
{
    const string Chunked = "Transfer-Encoding: chunked", Small = "Content-Length: 4";

    static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(2), Pause = TimeSpan.FromSeconds(4.5);

    [Fact]
    public async Task Only_the_time_in_which_the_app_waits_at_its_own_rate_counts()
    {
        await using var pair = new HostPair
        {
            Build = builder => builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MinRequestBodyDataRate = new(240, GracePeriod)),
        };
        await pair.StartAsync(room => room.MapPost("/{how}", ReadAsync));

        var responses = await Task.WhenAll(
            SendAsync(pair, "no-rate", Small, "ab", "cd"),
            SendAsync(pair, "pause", Small, "ab", "cd"),
            SendAsync(pair, "pause", Chunked, "2\r\nab\r\n", "2\r\ncd\r\n0\r\n\r\n"),
            SendAsync(pair, "read", Small, "ab", rest: null),
            SendAsync(pair, "read", Chunked, "2\r\nab\r\n", rest: null));
        Assert.All(responses[..3], response => Assert.Contains("got abcd", response));
        Assert.All(responses[3..], response => Assert.StartsWith("HTTP/1.1 408", response));
        Assert.DoesNotContain(pair.Cluster.Warnings, line => line.Contains(nameof(NullReferenceException)));
    }

    static async Task<string> ReadAsync(string how, HttpContext http)
    {
        if (how == "no-rate") http.Features.GetRequiredFeature<IHttpMinRequestBodyDataRateFeature>().MinDataRate = null;
        var body = new byte[4];
        await http.Request.Body.ReadExactlyAsync(body.AsMemory(0, 2));
        if (how == "pause") await Task.Delay(Pause);
        await http.Request.Body.ReadExactlyAsync(body.AsMemory(2));
        return $"got {Encoding.ASCII.GetString(body)}";
    }

    static async Task<string> SendAsync(HostPair pair, string how, string header, string start, string? rest)
    {
        await using var stream = await pair.PostAsync($"/a/{how}", header, start);
        if (rest is not null)
        {
            await Task.Delay(Pause);
            await stream.WriteAsync(Encoding.ASCII.GetBytes(rest));
        }
        using var reader = new StreamReader(stream);
        return await reader.ReadToEndAsync().WaitAsync(WebCluster.Timeout);
    }
}
