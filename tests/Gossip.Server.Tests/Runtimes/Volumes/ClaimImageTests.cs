using System.Diagnostics;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Tests.Volumes;

[SystemTest]
public sealed class ClaimImageTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("gossip-image-").FullName;

    public ClaimImageTests() =>
        Assert.SkipUnless(ClaimImages.Possible && InstalledPrograms.Find("strace") is not null, "needs root and strace");

    string Image => Path.Combine(directory, "image");

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public void The_format_follows_neither_the_distribution_nor_the_first_size()
    {
        Use(500, "true");
        var small = Run("dumpe2fs -h image");
        File.Delete(Image);
        Use(512, "true");
        var large = Run("dumpe2fs -h image");

        Assert.Equal(Field(small, "Filesystem features"), Field(large, "Filesystem features"));
        Assert.DoesNotContain("orphan_file", large);
        Assert.DoesNotContain("metadata_csum_seed", large);
        Assert.Equal(("4096", "64000", "65536"), (Field(small, "Block size"), Field(small, "Inode count"), Field(large, "Inode count")));
    }

    /// <summary>Release 0.3 made images with the distribution's defaults.</summary>
    [Theory, InlineData(false, 1), InlineData(false, 8), InlineData(true, 1), InlineData(true, 100)]
    public void Growing_that_was_killed_is_finished_at_the_next_mount(bool isOld, int atWrite)
    {
        if (isOld) Run("mkfs.ext4 -q -m 0 image 64M");
        var sum = Use(64, "head -c 20M /dev/urandom >mount/data; cksum <mount/data");
        Run($"e2fsck -fp image; ! strace -o /dev/null -e inject=pwrite64:signal=KILL:when={atWrite} resize2fs image 2048M");
        Assert.True(ImageHeader.Read(Image).IsHalfGrown);

        Assert.Equal(sum, Use(2048, "cksum <mount/data"));

        Assert.Equal(new ImageHeader(2048L << 20, 2048L << 20, HasErrors: false), ImageHeader.Read(Image));
        Run("e2fsck -fn image");
    }

    [Fact]
    public void A_finished_pod_frees_its_image_in_a_mount_namespace_that_was_copied_while_it_ran()
    {
        var pod = new PodFolder(Path.Combine(directory, "pod"));
        ClaimImages.Mount(Image, new Bytes(16 << 20), Directory.CreateDirectory(pod.VolumePath("data")).FullName);
        using var other = Process.Start(new ProcessStartInfo("unshare", ["--mount", "sh", "-c", "echo; exec cat"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        other.StandardOutput.ReadLine();
        var before = File.ReadAllText($"/proc/{other.Id}/mounts");

        pod.Rest();

        var after = File.ReadAllText($"/proc/{other.Id}/mounts");
        other.StandardInput.Close();
        Assert.Contains(pod.Path, before);
        Assert.DoesNotContain(pod.Path, after);
    }

    [Fact]
    public void An_error_that_is_safe_to_repair_is_repaired()
    {
        Use(64, "echo row >mount/table");
        Run("debugfs -w -R 'sif /table links_count 5' image; debugfs -w -R 'ssv state 3' image");

        Assert.Equal("1 row", Use(64, "echo $(stat -c %h mount/table) $(cat mount/table)"));
        Assert.False(ImageHeader.Read(Image).HasErrors);
    }

    [Fact]
    public void Any_other_error_names_the_command_that_repairs_it()
    {
        Use(64, "mkdir mount/cache; touch mount/cache/a; echo row >mount/table");
        Run("debugfs -w -R 'zap_block -f /cache -o 0 -l 40 -p 0x55 0' image; debugfs -w -R 'ssv state 3' image");

        var error = Assert.Throws<IOException>(() => Use(64, "true")).Message;
        Run($"{error[error.LastIndexOf("e2fsck -fy", StringComparison.Ordinal)..]} || [ $? = 1 ]");

        Assert.Equal("row", Use(64, "cat mount/table"));
    }

    static string Field(string header, string name) =>
        header.Split('\n').Single(line => line.StartsWith($"{name}:", StringComparison.Ordinal))[(name.Length + 1)..].Trim();

    string Use(long mebibytes, string script)
    {
        var mount = Directory.CreateDirectory(Path.Combine(directory, "mount")).FullName;
        ClaimImages.Mount(Image, new Bytes(mebibytes << 20), mount);
        try
        {
            return Run(script);
        }
        finally
        {
            // Removing the directory also unmounts it in the namespaces that other tests made meanwhile.
            Run("umount mount; rmdir mount; while [ -n \"$(losetup -j image)\" ]; do sleep 0.1; done");
        }
    }

    string Run(string script) =>
        ProgramRunner.Run("sh", ["-ec", $"PATH=$PATH:/usr/sbin:/sbin; cd \"$0\"; {script}", directory], TimeSpan.FromMinutes(2));
}
