using System.Net;
using System.Text;
using FsCheck.Xunit;
using Gossip.Kubernetes.Api.Http;

namespace Gossip.Kubernetes.Tests.Api.Http;

public sealed class PackedListTests
{
    /// <summary>.NET's reader checks the sum and the length at the end.</summary>
    [Fact]
    public async Task A_long_list_is_the_same_in_gzip_also_after_a_change()
    {
        await using var served = await ServedCluster.StartAsync();
        using var packed = new HttpClient(new SocketsHttpHandler { AutomaticDecompression = DecompressionMethods.GZip })
        {
            BaseAddress = served.Http.BaseAddress,
        };
        const string maps = "api/v1/namespaces/default/configmaps";
        var value = new string('x', 1000);
        for (var i = 0; i < 200; i++)
            await served.PostAsync(maps, $$$"""{"metadata": {"name": "map-{{{i}}}"}, "data": {"value": "{{{value}}}{{{i}}}"}}""");
        Assert.Equal(await served.Http.GetStringAsync(maps), await packed.GetStringAsync(maps));
        await served.Http.DeleteAsync($"{maps}/map-100");
        Assert.Equal(await served.Http.GetStringAsync(maps), await packed.GetStringAsync(maps));

        using var request = new HttpRequestMessage(HttpMethod.Get, maps) { Headers = { AcceptEncoding = { new("gzip", 0) } } };
        using var plain = await served.Http.SendAsync(request);
        Assert.Empty(plain.Content.Headers.ContentEncoding);
    }

    [Property]
    public bool Sums_of_two_texts_join_to_that_of_both(byte[] first, byte[] second) =>
        Checksum.Join(Checksum.Of(first), Checksum.Of(second), second.Length) == Checksum.Of([.. first, .. second]);

    [Fact]
    public void The_sum_is_that_of_gzip() => Assert.Equal(0xCBF43926, Checksum.Of(Encoding.ASCII.GetBytes("123456789")));
}
