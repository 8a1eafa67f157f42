using System.Text;
using Gossip.Tests.Images;

namespace Gossip.Images.Tests.Layers;

static class SampleArchives
{
    /// <summary>cap_net_bind_service and others, with the bytes 0x80 and 0x0A that a reader of text corrupts.</summary>
    public const string Capability = "\x01\0\0\x02\x80\x0A\0\0\0\0\0\0\0\0\0\0\0\0\0\0";

    public const int SparseSize = 40_000;

    /// <summary>A file named <c>sparse</c>, with a block of the letter a at each multiple of 4,096 from 4,096 to 24,576.</summary>
    public static TarBuilder Sparse(TarBuilder tar, string format)
    {
        var offsets = Enumerable.Range(1, 6).Select(i => i * 4096).ToArray();
        var data = Encoding.ASCII.GetBytes(new string('a', 512 * offsets.Length));
        (string, string)[] named = [("GNU.sparse.name", "sparse"), ("GNU.sparse.size", $"{SparseSize}"), ("GNU.sparse.numblocks", "6")];
        var lines = $"6\n{string.Concat(offsets.Select(at => $"{at}\n512\n"))}";
        return format switch
        {
            "0.0" => tar
                .Pax([.. named, .. offsets.SelectMany(at => new[] { ("GNU.sparse.offset", $"{at}"), ("GNU.sparse.numbytes", "512") })])
                .File("sparse", data),
            "0.1" => tar.Pax([.. named, ("GNU.sparse.map", string.Join(',', offsets.Select(at => $"{at},512")))]).File("other/name", data),
            "1.0" => tar.Pax(named[0], ("GNU.sparse.major", "1"), ("GNU.sparse.minor", "0"), ("GNU.sparse.realsize", $"{SparseSize}")).File(
                "other/name", [.. Encoding.ASCII.GetBytes(lines.PadRight(512, '\0')), .. data]),
            _ => tar.Entry('S', "sparse", [.. Map(offsets[4..], 512), .. data], edit: header =>
            {
                "ustar  \0"u8.CopyTo(header.AsSpan(257));
                Map(offsets[..4], 96).CopyTo(header, 386);
                header[482] = 1;
                TarBuilder.Number(header.AsSpan(124, 12), data.Length);
                TarBuilder.Number(header.AsSpan(483, 12), SparseSize);
            }),
        };

        static byte[] Map(int[] offsets, int length)
        {
            var map = new byte[length];
            for (var i = 0; i < offsets.Length; i++)
            {
                TarBuilder.Number(map.AsSpan(24 * i, 12), offsets[i]);
                TarBuilder.Number(map.AsSpan(24 * i + 12, 12), 512);
            }
            return map;
        }
    }

    public static TarBuilder EveryKind() => new TarBuilder()
        .Directory("./", "751")
        .Directory("bin/").Directory("tmp", "1777").Directory("home", "2750", 1000, 50)
        .File("bin/su", "setuid", "4755").File("/bin/wall", "setgid", "2711", 0, 5).File("./home/none", "", "0", 1000, 1000)
        .Pax(("SCHILY.xattr.security.capability", Capability), ("SCHILY.xattr.user.bytes", "\0\n\xFF="))
        .File("bin/ping", "ping", "755", 7, 7)
        .HardLink("bin/ping6", "bin/ping").Symlink("bin/absolute", "/bin/su").Symlink("bin/dangling", "../../nothing")
        .HardLink("bin/linked-link", "./bin/absolute")
        .Pax(("uid", "3000000"), ("gid", "4000000000"), ("mtime", "1234567890.123456789")).File("tmp/pax", "pax")
        .File("tmp/base-256", "", user: 100_000_000, group: 3_000_000_000)
        .File("tmp/caf\xE9 \xFF\n", "not UTF-8").File($"tmp/{new string('n', 200)}", "long").Symlink("tmp/far", new string('t', 300))
        .Pax(("path", "tmp/\xC3\xA9"), ("linkpath", "\xFE")).Symlink("short", "short")
        .Entry('0', "prefixed", [1], edit: header => "tmp"u8.CopyTo(header.AsSpan(345)))
        .Entry('\0', "old/", [], "755").Entry('\0', "old/file", [2])
        .Device("null", '3', 1, 3).Device("disk", '4', 259, 70_000).Entry('6', "fifo", [], "620", 5, 6);
}
