using Gossip.Images.Layers;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Layers;

public sealed class CompressionTests
{
    static readonly byte[] Skippable = [0x5B, 0x2A, 0x4D, 0x18, 3, 0, 0, 0, 7, 7, 7];

    [Fact]
    public void Gzip_members_are_joined_wherever_a_buffer_ends()
    {
        var parts = Enumerable.Range(0, 9_000).Select(i => new[] { (byte)i }).ToList();
        var packed = Enumerable.Range(0, 256).Select(i => BuiltLayer.Pack([(byte)i], Packing.Gzip)).ToList();

        Assert.Equal(parts.SelectMany(part => part), Read([.. parts.SelectMany(part => packed[part[0]])]));
    }

    [Fact]
    public void Zstd_frames_are_joined_and_skippable_ones_left_out() => Assert.Equal(
        [1, 2, 3], Read([.. Skippable, .. BuiltLayer.Pack([1, 2], Packing.Zstd), .. BuiltLayer.Pack([3], Packing.Zstd), .. Skippable]));

    [Fact]
    public void Other_data_is_passed_on() => Assert.All<byte[]>([[], [0x1F], new byte[50]], data => Assert.Equal(data, Read(data)));

    [Theory]
    [InlineData("28B52FFD00A8090000", "limit of 128 MiB")]
    [InlineData("28B52FFD0000490000", "corrupt")]
    [InlineData("FD377A585A00", "xz")]
    [InlineData("425A6839314159265359", "bzip2")]
    public void What_cannot_be_read_is_named(string hex, string error) =>
        Assert.Contains(error, Assert.Throws<InvalidDataException>(() => Read(Convert.FromHexString(hex))).Message);

    static byte[] Read(byte[] blob)
    {
        using var content = Compression.Decompress(new MemoryStream(blob));
        var all = new MemoryStream();
        content.CopyTo(all);
        return all.ToArray();
    }
}
