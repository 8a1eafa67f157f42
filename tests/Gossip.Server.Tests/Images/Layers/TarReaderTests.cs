using System.Text;
using Gossip.Images.Layers;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Layers;

public sealed class TarReaderTests
{
    static readonly string[] SparseFormats = ["gnu", "0.0", "0.1", "1.0"];

    [Fact]
    public void Names_numbers_and_attributes_keep_their_bytes()
    {
        var entries = Read(SampleArchives.EveryKind().ToArray()).ToDictionary(read => read.Entry.Name, read => read.Entry);

        Assert.Equal(SampleArchives.Capability, Encoding.Latin1.GetString(entries["bin/ping"].Attributes.Extended[0].Value));
        Assert.Equal((100_000_000u, 3_000_000_000u), (entries["tmp/base-256"].Attributes.User, entries["tmp/base-256"].Attributes.Group));
        Assert.Equal(new UnixTime(1234567890, 123456789), entries["tmp/pax"].Attributes.Modified);
        Assert.Equal(("\xFE", 300), (entries["tmp/\xC3\xA9"].LinkTarget, entries["tmp/far"].LinkTarget.Length));
        Assert.Equal((TarKind.Directory, (259u, 70_000u)), (entries["old/"].Kind, entries["disk"].Device));
        Assert.Superset(new HashSet<string> { "tmp/caf\xE9 \xFF\n", "tmp/prefixed" }, entries.Keys.ToHashSet());
    }

    [Fact]
    public void Every_format_of_sparse_files_gives_the_same_extents() => Assert.All(SparseFormats, format =>
    {
        var read = Read(SampleArchives.Sparse(new TarBuilder(), format).File("next").ToArray());

        Assert.Equal(["sparse", "next"], read.Select(one => one.Entry.Name));
        Assert.Equal((SampleArchives.SparseSize, new string('a', 3072)), (read[0].Entry.Size, read[0].Data));
        Assert.Equal(Enumerable.Range(1, 6).Select(i => new Extent(i * 4096, 512)), read[0].Entry.Extents);
    });

    [Theory]
    [InlineData(512 + 4)]
    [InlineData(1024)]
    [InlineData(1024 + 100)]
    [InlineData(1536)]
    public void An_archive_may_end_without_padding_or_end_blocks(int length) =>
        Assert.Equal("data", Assert.Single(Read(new TarBuilder().File("a", "data").ToArray()[..length])).Data);

    [Fact]
    public void Oddities_of_real_archives_are_read()
    {
        var tar = new TarBuilder().Entry('g', "pax_global_header", "13 comment=a\n"u8.ToArray())
            .Entry('5', "sized", [], edit: header => TarBuilder.Number(header.AsSpan(124, 12), 4096))
            .Pax(("size", "2"), ("mtime", "-1.25")).Entry('0', "large", "ab"u8.ToArray(), edit: header => header.AsSpan(124, 12).Clear())
            .Entry('7', "typed", [], "100644", edit: header => TarBuilder.Number(header.AsSpan(136, 12), -5));

        Assert.Equal(
            [
                ("sized", "", new UnixTime(TarBuilder.Time), 0x1A4u), ("large", "ab", new(-2, 750_000_000), 0x1A4),
                ("typed", "", new(-5), 0x1A4),
            ],
            Read(tar.ToArray()).Select(read => (read.Entry.Name, read.Data, read.Entry.Attributes.Modified, read.Entry.Attributes.Mode)));
    }

    [Fact]
    public void Malformed_archives_are_rejected()
    {
        (string Error, byte[] Archive)[] cases =
        [
            ("middle of an entry", new TarBuilder().File("a", "data").ToArray()[..514]),
            ("middle of an entry", new TarBuilder().File("a").ToArray()[..300]),
            ("middle of an entry", new TarBuilder().Pax(("path", "a")).ToArray()),
            ("not a tar archive", Encoding.ASCII.GetBytes(new string('x', 600))),
            ("empty block", [.. new byte[512], .. new TarBuilder().File("hidden").ToArray()]),
            ("out of range", new TarBuilder().File("a", user: 1L << 32).ToArray()),
            ("out of range", new TarBuilder().File("a", group: uint.MaxValue).ToArray()),
            ("zero byte", new TarBuilder().Pax(("path", "a\0b")).File("a").ToArray()),
            ("malformed record", new TarBuilder().Entry('x', "pax", "99 a=b\n"u8.ToArray()).File("a").ToArray()),
            ("limit of 1 MiB", Sized('L', 1L << 40)),
            ("negative size", Sized('0', -512)),
            ("malformed map", new TarBuilder().Pax(("GNU.sparse.map", "0,2,1,2"), ("GNU.sparse.size", "9")).File("a", "abcd").ToArray()),
            ("unknown tar type", new TarBuilder().Entry('M', "a", []).ToArray()),
        ];

        Assert.All(cases, bad => Assert.Contains(bad.Error, Assert.Throws<InvalidDataException>(() => Read(bad.Archive)).Message));

        static byte[] Sized(char type, long size) =>
            new TarBuilder().Entry(type, "a", [], edit: header => TarBuilder.Number(header.AsSpan(124, 12), size)).ToArray();
    }

    [Fact]
    public void Mutated_archives_are_read_or_rejected() => Fuzz(seed: 1, rounds: 500);

    [Fact, SystemTest]
    public void Many_mutated_archives_are_read_or_rejected() => Fuzz(seed: 2, rounds: 20_000);

    /// <summary>Checksums are repaired, so that the mutations get past them.</summary>
    static void Fuzz(int seed, int rounds)
    {
        byte[][] samples = [SampleArchives.EveryKind().ToArray(), .. SparseFormats.Select(f => SampleArchives.Sparse(new(), f).ToArray())];
        byte[] special = [0, 0x80, 0xFF, .. "01789-.,= \nxgLKS/"u8];
        var (random, rejected) = (new Random(seed), 0);
        for (var round = 0; round < rounds; round++)
        {
            var archive = samples[round % samples.Length].ToArray();
            for (var edits = random.Next(1, 5); edits > 0; edits--)
            {
                var block = archive.AsSpan(random.Next(Math.Min(archive.Length / 512, random.Next(2) == 0 ? 3 : 99)) * 512, 512);
                var (isHeader, at) = (new TarHeader(block).HasValidChecksum, random.Next(block.LastIndexOfAnyExcept((byte)0) + 2) % 512);
                block.Slice(at, Math.Min(random.Next(2) == 0 ? 1 : random.Next(1, 20), 512 - at))
                    .Fill(random.Next(4) == 0 ? (byte)random.Next(256) : special[random.Next(special.Length)]);
                if (isHeader) TarBuilder.SetChecksum(block);
            }
            try
            {
                foreach (var (entry, _) in Read(random.Next(8) == 0 ? archive[..random.Next(archive.Length)] : archive))
                    Assert.True(!entry.Name.Contains('\0') && entry.Extents.All(part => part.Offset + part.Length <= entry.Size));
            }
            catch (InvalidDataException)
            {
                rejected++;
            }
        }
        Assert.InRange(rejected, rounds / 10, rounds * 9 / 10);
    }

    static List<(TarEntry Entry, string Data)> Read(byte[] archive)
    {
        var (reader, entries) = (new TarReader(new MemoryStream(archive)), new List<(TarEntry, string)>());
        while (reader.Next() is { } entry)
        {
            var data = new byte[Math.Min(entry.Extents.Sum(extent => extent.Length), archive.Length)];
            reader.Read(data);
            entries.Add((entry, Encoding.Latin1.GetString(data)));
        }
        return entries;
    }
}
