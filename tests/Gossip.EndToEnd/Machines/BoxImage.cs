using System.Formats.Tar;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Machines;

/// <summary>
/// An image of this machine's busybox, and its Perl for UDP, as an archive that both Docker and Gossip load. It has the user app, who
/// is also in the group staff and owns /data.
/// </summary>
public static class BoxImage
{
    /// <summary>Responds to /cgi-bin/client over HTTP, and to any datagram, with the address that it sees. SIGUSR1 makes it fail.</summary>
    const string Serve = """
        #!/bin/sh
        trap 'exit 1' USR1
        perl -e 'socket S, 2, 2, 0; bind S, pack "Snx12", 2, shift;
          send S, join(".", unpack "x4C4", $from), 0, $from while $from = recv S, $_, 99, 0' "$1" &
        httpd -f -p "0.0.0.0:$1" -h /www &
        wait
        """;

    /// <summary>Sends a datagram to an address and port, and prints the response.</summary>
    public const string Udp = """
        #!/bin/sh
        perl -e 'alarm 2; socket S, 2, 2, 0; connect S, pack "Sna4x8", 2, $ARGV[1], pack "C4", split /\./, $ARGV[0];
          send S, "hello", 0; defined recv S, $_, 99, 0 or die; print "$_\n"' "$@"
        """;

    /// <summary>The addresses of a name at Docker's resolver. The final dot keeps the search list out, as nginx does.</summary>
    const string Resolve = """
        #!/bin/sh
        nslookup -type=a "$1." 127.0.0.11 2>/dev/null | sed -n '/^Name:/,$s/^Address: *//p'
        """;

    static readonly Lazy<Task<byte[]>> Layer = new(MakeLayerAsync);

    /// <param name="config">JSON that adds to or replaces the image's settings, such as <c>{"User": "app"}</c>.</param>
    public static async Task WriteAsync(string path, string name, string config = "{}")
    {
        var settings = JsonNode.Parse(config)!.AsObject();
        settings["Env"] ??= new JsonArray("PATH=/bin:/usr/bin");
        settings["Cmd"] ??= new JsonArray("serve", "80");
        settings["StopSignal"] ??= "SIGKILL";
        await WriteAsync(path, name, settings, await Layer.Value);
    }

    /// <summary>Any image of one layer.</summary>
    public static async Task WriteAsync(string path, string name, JsonObject settings, byte[] layer)
    {
        var image = new JsonObject
        {
            ["architecture"] = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64",
            ["os"] = "linux",
            ["config"] = settings,
            ["rootfs"] = new JsonObject
            {
                ["type"] = "layers",
                ["diff_ids"] = new JsonArray($"sha256:{Convert.ToHexStringLower(SHA256.HashData(layer))}"),
            },
        };
        await using var archive = new TarWriter(File.Create(path));
        Add(archive, "manifest.json", $$"""[{"Config": "config.json", "RepoTags": ["{{name}}"], "Layers": ["layer.tar"]}]""");
        Add(archive, "config.json", image.ToJsonString());
        archive.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, "layer.tar") { DataStream = new MemoryStream(layer) });
    }

    static async Task<byte[]> MakeLayerAsync()
    {
        var applets = (await Command.OkAsync("/bin/busybox", "--list")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        using var programs = await TestImage.TreeAsync(["/bin/busybox", "/usr/bin/perl"], ("bin", "/bin/busybox", applets));
        using var layer = new MemoryStream();
        await using (var tar = new TarWriter(layer, leaveOpen: true))
        {
            await using var reader = new TarReader(programs);
            while (await reader.GetNextEntryAsync(copyData: true) is { } entry)
                if (entry.Name != "etc/passwd") await tar.WriteEntryAsync(entry);
            Add(tar, "etc/passwd", "root:x:0:0::/root:/bin/sh\napp:x:1000:1001::/home/app:/bin/sh\n");
            Add(tar, "etc/group", "root:x:0:\nstaff:x:50:app\napp:x:1001:\n");
            Add(tar, "bin/serve", Serve);
            Add(tar, "bin/udp", Udp);
            Add(tar, "bin/resolve", Resolve);
            Add(tar, "www/index.html", "hello\n");
            Add(tar, "www/cgi-bin/client", "#!/bin/sh\necho; echo $REMOTE_ADDR\n");
            Add(tar, "www/cgi-bin/version", "#!/bin/sh\necho; echo $VERSION\n");
            tar.WriteEntry(new PaxTarEntry(TarEntryType.Directory, "data") { Mode = (UnixFileMode)0b111_101_000, Uid = 1000, Gid = 1001 });
            Add(tar, "data/from-image", "image\n");
        }
        return layer.ToArray();
    }

    static void Add(TarWriter tar, string path, string text) => tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, path)
    {
        Mode = (UnixFileMode)0b111_101_101,
        DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text)),
    });
}
