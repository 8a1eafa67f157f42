using System.Formats.Tar;
using System.Runtime.Versioning;
using Gossip.Volumes.Files;

namespace Gossip.Volumes.Tests.Files;

[SupportedOSPlatform("linux")]
public sealed class ArchiveTests : IDisposable
{
    const string Seconds = "%Ts";

    readonly Shell shell;

    public ArchiveTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        shell = new Shell();
        shell.Run("mkdir from to outside; echo secret >outside/file");
    }

    public void Dispose() => shell.Dispose();

    [Fact]
    public void A_copy_keeps_owners_modes_times_and_links_and_tar_reads_the_same()
    {
        shell.Run($"""
            mkdir -p from/d/locked; cd from/d; seq 30000 >a; ln a b; ln -s ../../outside out; ln -s {new string('t', 120)} long
            echo x >{new string('n', 150)}; echo y >"$(printf 'not\377utf8')"; echo r >locked/r; chmod 500 locked; touch -d 2001-02-03 a
            [ "$(id -u)" != 0 ] || chown -h 3000000:71 a out locked; chmod 4750 a
            """);

        var copied = Copy("d", "copy");

        Assert.Equal(7, copied.Files);
        Assert.Equal(shell.Describe("from/d", Seconds), shell.Describe("to/copy", Seconds));
        File.WriteAllBytes(shell["d.tar"], Archive("d").ToArray());
        shell.Run("tar -xpf d.tar");
        Assert.Equal(shell.Describe("from/d", Seconds), shell.Describe("d", Seconds));
    }

    [Fact]
    public void A_copy_for_a_client_has_no_setuid_or_setgid_file()
    {
        shell.Run("mkdir from/d; echo new >from/d/a; echo old >to/a; ln from/d/a from/d/b; touch to/b; chmod 6755 from/d/a");

        var copied = ArchiveExtractor.Extract(Archive("d/."), ".", shell["to"], "/", clearsSetId: true);

        Assert.Equal(("755\n755\nnew\nnew\n", 1L), (shell.Run("cd to; stat -c %a a b; cat a b"), copied.Cleared));
    }

    [Theory]
    [InlineData("d/f", "new", "new")]
    [InlineData("d/f", "there", "there/f")]
    [InlineData("d/f", "new/", "new/f")]
    [InlineData("d/f", "new/deep/g", "new/deep/g")]
    [InlineData("d", "new", "new/f")]
    [InlineData("d/", "there", "there/d/f")]
    [InlineData("d/.", "there", "there/f")]
    [InlineData("/", "", "d/f")]
    public void The_target_means_what_it_does_to_cp(string source, string target, string expected)
    {
        shell.Run("mkdir from/d to/there; echo 1 >from/d/f");

        Copy(source, target);

        Assert.Equal($"to/{expected}\n", shell.Run("find to -type f"));
    }

    [Fact]
    public void A_link_in_a_volume_is_not_followed_out_of_it()
    {
        shell.Run($"echo new >from/file; for v in from to; do ln -s {shell["outside"]} $v/absolute; ln -s ../outside $v/relative; done");
        shell.Run("ln -s ../outside/file to/file");

        foreach (var link in (string[])["absolute", "relative"])
        {
            Assert.Contains("does not exist", Assert.Throws<VolumeException>(() => Archive($"{link}/file")).Message);
            Assert.Contains("is a link", Assert.Throws<VolumeException>(() => Copy("file", $"{link}/file")).Message);
        }
        Copy("file", "/");

        Assert.Equal("secret\nnew\n", shell.Run("cat outside/* to/file"));
    }

    [Theory]
    [InlineData(TarEntryType.RegularFile, "../outside/file", null)]
    [InlineData(TarEntryType.RegularFile, "link/file", null)]
    [InlineData(TarEntryType.Directory, "link", null)]
    [InlineData(TarEntryType.HardLink, "hard", "../outside/file")]
    [InlineData(TarEntryType.HardLink, "hard", "link/file")]
    public void An_archive_cannot_reach_outside(TarEntryType type, string name, string? target)
    {
        var (before, archive, entry) = (shell.Describe("outside"), new MemoryStream(), new PaxTarEntry(type, name));
        if (target is not null) entry.LinkName = target;
        using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            writer.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, "link") { LinkName = shell["outside"] });
            writer.WriteEntry(entry);
        }
        archive.Position = 0;

        Assert.Throws<VolumeException>(() => ArchiveExtractor.Extract(archive, ".", shell["to"], "/"));

        Assert.Equal(before, shell.Describe("outside"));
    }

    [Fact]
    public void A_cut_archive_leaves_the_old_file()
    {
        shell.Run("seq 30000 >from/f; echo old >to/f");
        var archive = Archive("f");
        archive.SetLength(100_000);

        Assert.Throws<VolumeException>(() => ArchiveExtractor.Extract(archive, "f", shell["to"], "/"));

        Assert.Equal("f\nold\n", shell.Run("ls -A to; cat to/f"));
    }

    [Fact]
    public void A_special_file_is_not_replaced()
    {
        shell.Run("echo 1 >from/f; mkfifo to/pipe");

        Assert.Contains("is not replaced", Assert.Throws<VolumeException>(() => Copy("f", "pipe")).Message);
    }

    MemoryStream Archive(string source)
    {
        var archive = new MemoryStream();
        ArchiveWriter.Write(shell["from"], source, archive);
        archive.Position = 0;
        return archive;
    }

    Extracted Copy(string source, string target) =>
        ArchiveExtractor.Extract(Archive(source), ArchiveWriter.TopOf(source), shell["to"], target);
}
