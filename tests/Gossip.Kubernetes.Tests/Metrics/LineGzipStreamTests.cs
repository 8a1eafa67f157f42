using System.IO.Compression;
using System.Text;
using Gossip.Kubernetes.Metrics;

namespace Gossip.Kubernetes.Tests.Metrics;

public sealed class LineGzipStreamTests
{
    /// <summary>Each line is an earlier one with a few edits, which makes matches of every length and distance.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(12)]
    [InlineData(300)]
    [InlineData(5000)]
    [InlineData(40_000)]
    public async Task Zlib_reads_back_any_bytes(int maxLine)
    {
        var random = new Random(maxLine);
        List<byte[]> lines = [[]];
        for (var size = 0; size < 300_000; size += lines[^1].Length + 1)
        {
            var fresh = new byte[random.Next(maxLine + 1)];
            random.NextBytes(fresh);
            var earlier = lines[^random.Next(1, Math.Min(lines.Count, 9) + 1)];
            var line = random.Next(4) == 0 ? [.. fresh.Where(value => value != '\n')] : earlier;
            var cut = random.Next(line.Length + 1);
            lines.Add([.. line[..cut], .. fresh.Take(random.Next(3)), .. line.Skip(cut + random.Next(3))]);
        }
        byte[] text = [.. lines.SelectMany(line => line.Append((byte)'\n')).SkipLast(1)];

        Assert.Equal(text, Unpack(await PackAsync(text, random.Next(1000, 100_000))));
    }

    [Fact]
    public async Task Nothing_and_noise_are_valid_too()
    {
        var noise = new byte[200_000];
        new Random(1).NextBytes(noise);
        for (var i = 0; i < noise.Length; i++) noise[i] |= 0xC0; // the longest codes

        Assert.Empty(Unpack(await PackAsync([], 1)));
        Assert.Equal(noise, Unpack(await PackAsync(noise, noise.Length)));
    }

    [Fact]
    public async Task Metrics_shrink_to_a_fifth()
    {
        var text = Encoding.UTF8.GetBytes(string.Concat(
            from pod in Enumerable.Range(0, 500)
            from phase in (string[])["Pending", "Running", "Failed"]
            select $"kube_pod_status_phase{{namespace=\"default\",pod=\"web-{pod}\",phase=\"{phase}\"}} 0\n"));

        Assert.InRange((await PackAsync(text, text.Length)).Length, 1, text.Length / 5);
    }

    static async Task<byte[]> PackAsync(byte[] text, int block)
    {
        using var packed = new MemoryStream();
        await using var gzip = new LineGzipStream(packed);
        foreach (var part in text.Chunk(block)) await gzip.WriteAsync(part);
        await gzip.CompleteAsync(default);
        return packed.ToArray();
    }

    static byte[] Unpack(byte[] packed)
    {
        using var text = new MemoryStream();
        using var gzip = new GZipStream(new MemoryStream(packed), CompressionMode.Decompress);
        gzip.CopyTo(text);
        Assert.Equal(text.Length, BitConverter.ToUInt32(packed, packed.Length - 4)); // .NET accepts a stream without its trailer
        return text.ToArray();
    }
}
