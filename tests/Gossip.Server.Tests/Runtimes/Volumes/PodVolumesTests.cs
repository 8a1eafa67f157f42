using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Tests.Volumes;

public sealed class PodVolumesTests : IDisposable
{
    readonly string root = Directory.CreateTempSubdirectory("gossip-volumes").FullName;
    PodPolicy policy = PodPolicy.Default;
    PodFolder Folder => new(Path.Combine(root, "pod"));

    public PodVolumesTests() => TestSystem.RequireLinux("pods' volumes");

    public void Dispose()
    {
        if (Directory.Exists(Folder.Path)) Folder.Delete(note => Assert.Fail(note.Detail));
        Directory.Delete(root, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Files_change_all_at_once_and_those_that_are_gone_vanish(bool inMemory)
    {
        var volumes = Of(new FilesVolume("config", 0b110_100_100, inMemory, []));
        volumes.Create([new("config", [File("a", "1"), File("sub/b", "1")])]);
        var link = new FileInfo(At("config", "a")).LinkTarget;
        volumes.Update([new("config", [File("a", "2"), File("c", "2")])]);

        Assert.Equal("2", System.IO.File.ReadAllText(At("config", "a")));
        Assert.Equal("2", System.IO.File.ReadAllText(At("config", "c")));
        Assert.False(Path.Exists(At("config", "sub")));
        Assert.Equal("..data/a", link);
        Assert.Equal(["..2", "..data", "a", "c"], Names("config"));
    }

    [Fact]
    public void A_directory_that_is_mounted_by_its_subPath_keeps_its_files_through_updates()
    {
        var volumes = Of(new FilesVolume("config", 0b110_100_100, false, []));
        volumes.Create([new("config", [File("sub/a", "1")])]);
        var mounted = volumes.Source(new VolumeMount("config", "/site", "sub", true));
        volumes.Update([new("config", [File("sub/a", "2")])]);
        volumes.Update([new("config", [File("sub/a", "3")])]);

        Assert.Equal("1", System.IO.File.ReadAllText(Path.Combine(mounted, "a")));
        Assert.False(Path.Exists(At("config", "..2")));
    }

    [Fact]
    public void A_write_that_was_cut_short_is_made_anew()
    {
        var volumes = Of(new FilesVolume("config", 0b110_100_100, false, []));
        volumes.Create([new("config", [File("a", "1")])]);
        Directory.CreateDirectory(At("config", "..2"));
        System.IO.File.WriteAllText(At("config", "..2/half"), "");
        System.IO.File.CreateSymbolicLink(At("config", "..data_next"), "..2");
        volumes.Update([new("config", [File("a", "2")])]);

        Assert.Equal(["..2", "..data", "a"], Names("config"));
        Assert.False(Path.Exists(At("config", "..2/half")));
    }

    [Fact]
    public void A_file_has_the_mode_it_was_given()
    {
        Of(new FilesVolume("config", 0, false, []))
            .Create([new("config", [new VolumeFile("run.sh", Encoding.UTF8.GetBytes("x"), 0b101_000_000)])]);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserExecute, new FileInfo(At("config", "..data/run.sh")).UnixFileMode);
    }

    [Theory]
    [InlineData("../outside")]
    [InlineData("planted")]
    [InlineData("planted/deeper")]
    public void A_part_that_leads_out_of_its_volume_is_refused(string part)
    {
        Directory.CreateDirectory(Path.Combine(root, "outside"));
        var volumes = Of(new EmptyDirVolume("data", false, null));
        volumes.Create([]);
        Directory.CreateSymbolicLink(At("data", "planted"), Path.Combine(root, "outside"));

        Assert.Throws<VolumeError>(() => volumes.Source(new VolumeMount("data", "/data", part, false)));
        Assert.Empty(Directory.EnumerateFileSystemEntries(Path.Combine(root, "outside")));
    }

    [Fact]
    public void A_part_of_a_folder_is_made_and_an_absent_part_of_files_is_an_empty_directory()
    {
        var volumes = Of(new EmptyDirVolume("data", false, null), new FilesVolume("config", 0, false, []));
        volumes.Create([new("config", [File("redis.conf", "")])]);

        Assert.True(Directory.Exists(volumes.Source(new VolumeMount("data", "/data", "a/b", false))));
        Assert.EndsWith("/redis.conf", volumes.Source(new VolumeMount("config", "/redis.conf", "redis.conf", false)));
        Assert.Empty(Directory.GetFileSystemEntries(volumes.Source(new VolumeMount("config", "/x", "absent", false))));
    }

    [Fact]
    public void A_new_part_has_the_mode_of_its_volume_and_a_host_path_is_created()
    {
        var volumes = Of(new EmptyDirVolume("data", false, null), new HostPathVolume("host", $"{root}/new/deep", ""));
        volumes.Create([]);

        Assert.Equal(0b111_111_111, (int)new FileInfo(volumes.Source(new VolumeMount("data", "/data", "a/b", false))).UnixFileMode);
        Assert.True(Directory.Exists(volumes.Source(new VolumeMount("host", "/host", "", false))));
    }

    [Fact]
    [SystemTest]
    public void A_used_claim_is_given_to_the_fsGroup_and_no_link_is_followed()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        var folder = new PodFolder($"{root}/pods/pod");
        var template = Template(new ClaimVolume("data", "default/data"));
        new PodVolumes(folder, template, policy).Create([]);
        var claim = folder.ClaimPath("default/data");
        OwnerOnly.CreateFolder($"{claim}/old");
        foreach (var file in (string[])[$"{claim}/old/file", $"{root}/outside"]) OwnerOnly.Write(file, "");
        System.IO.File.CreateSymbolicLink($"{claim}/link", $"{root}/outside");
        new PodVolumes(folder, template with { FsGroup = 2000 }, policy).Create([]);

        string[] paths = [claim, $"{claim}/old", $"{claim}/old/file", $"{root}/outside"];
        Assert.Equal(
            "2777 2770 660 600", string.Join(' ', paths.Select(path => Convert.ToString((int)new FileInfo(path).UnixFileMode, 8))));
    }

    [Theory]
    [InlineData("/", "/host", true)]
    [InlineData("/", "/host/", true)]
    [InlineData("/usr", "/host", false)]
    public void The_node_s_data_is_masked_in_a_parent_directory(string path, string target, bool isMasked)
    {
        policy = new PodPolicy([root]);
        var container = new ContainerSpec("main", "", [], [], [], "", [], Resources.Zero, Resources.Zero)
        {
            Mounts = [new("host", target, "", true)],
        };

        Assert.Equal(isMasked, Of(new HostPathVolume("host", path, "")).MasksOf(container).Contains(($"/host{root}", true)));
    }

    [Theory]
    [InlineData("Directory", false)]
    [InlineData("File", false)]
    [InlineData("DirectoryOrCreate", true)]
    [InlineData("FileOrCreate", true)]
    [InlineData("", true)]
    public void A_path_of_the_host_is_what_its_type_says(string type, bool fine)
    {
        var volumes = Of(new HostPathVolume("host", Path.Combine(root, "absent"), type));
        if (fine) volumes.Create([]);
        else Assert.Contains("absent", Assert.Throws<VolumeError>(() => volumes.Create([])).Message);
    }

    [Fact]
    [SystemTest]
    public void A_pinned_subPath_stays_what_it_was_when_a_container_replaces_it_with_a_link()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        var volumes = Of(new EmptyDirVolume("data", false, null));
        volumes.Create([]);
        var (mount, pin) = (new VolumeMount("data", "/data", "part", false), Path.Combine(Folder.Path, "subpaths", "pin"));
        volumes.PinnedSource(mount, pin);
        OwnerOnly.Write(At("data", "part/own"), "");
        var source = volumes.PinnedSource(mount, pin); // as at a restart

        Directory.Move(At("data", "part"), At("data", "moved"));
        Directory.CreateSymbolicLink(At("data", "part"), root);

        Assert.Equal(["own"], Directory.GetFileSystemEntries(source).Select(Path.GetFileName));
        Assert.Single(MountTable.Read(), one => one.Path == pin);
        Assert.Contains("leads out", Assert.Throws<VolumeError>(() => volumes.PinnedSource(mount, pin)).Message);
    }

    PodVolumes Of(params Volume[] volumes) => new(Folder, Template(volumes), policy);

    static PodTemplate Template(params Volume[] volumes) => new(
        1, Labels.Empty, Labels.Empty, [], Resources.Zero, Labels.Empty, [], [], "", "", PodRestartPolicy.Always, TimeSpan.Zero,
        null) { Volumes = [.. volumes] };

    string At(string volume, string path) => Path.Combine(Folder.VolumePath(volume), path);
    IEnumerable<string> Names(string volume) =>
        Directory.EnumerateFileSystemEntries(Folder.VolumePath(volume)).Select(path => Path.GetFileName(path))
            .Order(StringComparer.Ordinal);
    static VolumeFile File(string path, string content) => new(path, Encoding.UTF8.GetBytes(content), 0b110_100_100);
}
