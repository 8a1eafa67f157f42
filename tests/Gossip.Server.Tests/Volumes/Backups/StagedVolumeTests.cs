using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Volumes.Backups;

namespace Gossip.Volumes.Tests.Backups;

/// <summary>A mounted image stands in for a replicated volume.</summary>
[SystemTest]
public sealed class StagedVolumeTests
{
    const int MiB = 1 << 20;

    [Theory]
    [InlineData("directory", 1, TestRepository.Current), InlineData("image", 1, TestRepository.Debian)]
    [InlineData("replicated", 1, TestRepository.Current), InlineData("replicated", 16, TestRepository.Debian)]
    public async Task The_old_files_stay_until_the_new_ones_are_whole(string kind, int mebibytes, string version)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        using var repository = await TestRepository.CreateAsync(version);
        var shell = repository.Shell;
        // Debian's restic restores the sparse file at its full size, which is more than the volume has.
        var sparse = version == TestRepository.Debian ? "40M" : "1k";
        shell.Run($"mkdir -m 750 files; cd files; head -c {mebibytes}M /dev/urandom >a; ln a b; truncate -s {sparse} c; chown 7:8 . a");
        var saved = await repository.SaveAsync();
        var volume = VolumeOf(kind == "directory" ? 0 : 32 * MiB);
        using var mounted = kind == "replicated" ? repository.Store.Mount(shell["replicated"], volume.Size) : null;
        var before = Use(files => shell.Run($"head -c {mebibytes}M /dev/urandom >{files}/old") + shell.Describe(files));

        shell.Run("cp -a repo whole");
        repository.Damage();
        await Assert.ThrowsAsync<DamagedSnapshotException>(StageAsync);
        Assert.Equal(before, Use(files => shell.Describe(files)));

        shell.Run("rm -rf repo; mv whole repo");
        using (var staged = await StageAsync())
        {
            Assert.Equal(before, Use(files => shell.Describe(files)));
            await (mounted is null ? staged.ReplaceLocalAsync(volume, default) : staged.ReplaceReplicatedAsync(mounted.Mount!, default));
        }
        Assert.Equal(shell.Describe("files", "%Ts"), Use(files => shell.Describe(files, "%Ts")));
        Assert.Empty(Directory.GetFileSystemEntries(SnapshotFetcher.ScratchIn(repository.Store)));

        Task<StagedVolume> StageAsync() => mounted is null
            ? StagedVolume.OfLocalAsync(repository.Store, volume, repository.FetcherOf(saved), default)
            : StagedVolume.OfReplicatedAsync(repository.Store, volume.Uid, mounted.Mount!, repository.FetcherOf(saved), default);

        string Use(Func<string, string> work)
        {
            using var open = mounted is null ? repository.Store.Open(volume) : null;
            return work((open ?? mounted!).Directory);
        }
    }

    [Fact]
    public async Task The_many_small_files_of_a_volume_of_release_0_3_fit_in_its_restore()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        using var repository = await TestRepository.CreateAsync(TestRepository.Current);
        repository.Shell.Run("mkdir files; cd files; for name in $(seq 3000); do echo $name >$name; done");
        var volume = VolumeOf(16 * MiB);

        using var staged = await StagedVolume.OfLocalAsync(
            repository.Store, volume, repository.FetcherOf(await repository.SaveAsync()), default);
        await staged.ReplaceLocalAsync(volume, default);

        using var open = repository.Store.Open(volume);
        Assert.Equal(3000, Directory.GetFiles(open.Directory).Length);
    }

    [Theory]
    [InlineData("! cat /dev/urandom >full 2>/dev/null")]
    [InlineData("head -c 16M /dev/urandom >rows; for name in $(seq 40); do echo $name >$name; truncate -s 10M $name; done")]
    public async Task A_volume_that_was_full_or_had_sparse_files_fits_in_a_new_one_of_its_size(string fill)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        using var repository = await TestRepository.CreateAsync(TestRepository.Current);
        var shell = repository.Shell;
        using (var first = repository.Store.Mount(shell["first"], 32 * MiB))
            shell.Run($"(cd {first.Directory}; {fill}); cp -a {first.Directory} files");
        var fetcher = repository.FetcherOf(await repository.SaveAsync());
        using var second = repository.Store.Mount(shell["second"], 32 * MiB);

        using (var staged = await StagedVolume.OfReplicatedAsync(repository.Store, default, second.Mount!, fetcher, default))
            await staged.ReplaceReplicatedAsync(second.Mount!, default);

        Assert.Equal(shell.Describe("files", "%Ts"), shell.Describe(second.Directory, "%Ts"));
    }

    [Fact]
    public async Task A_backup_that_fits_neither_the_volume_nor_the_disk_changes_nothing()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        using var repository = await TestRepository.CreateAsync(TestRepository.Current);
        var shell = repository.Shell;
        shell.Run("mkdir files; head -c 20M /dev/urandom >files/a");
        var fetcher = repository.FetcherOf(await repository.SaveAsync());
        using var small = repository.Store.Mount(shell["small"], 16 * MiB);
        shell.Run($"echo old >{small.Directory}/old");

        var failure = await Assert.ThrowsAsync<VolumeException>(
            () => StagedVolume.OfReplicatedAsync(repository.Store, default, small.Mount!, fetcher, default));
        Assert.Contains("expand its claim", failure.Message);

        // Now the small file system is the node's disk.
        shell.Run($"rm -r node/claims; ln -s {small.Mount} node/claims");
        foreach (var size in (int[])[0, 64 * MiB])
        {
            failure = await Assert.ThrowsAsync<VolumeException>(
                () => StagedVolume.OfLocalAsync(repository.Store, VolumeOf(size), fetcher, default));
            Assert.Contains("too little", failure.Message);
        }
        Assert.Equal("old\n", shell.Run($"cat {small.Directory}/*; ls {small.Mount}/+restore"));
    }

    [Fact]
    public async Task A_new_replicated_volume_has_all_its_blocks_when_it_is_restored()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        using var repository = await TestRepository.CreateAsync(TestRepository.Current);
        repository.Shell.Run("mkdir files; echo rows >files/a");
        var volume = VolumeOf(64 * MiB) with { IsReplicated = true };

        using var staged = await StagedVolume.OfLocalAsync(
            repository.Store, volume, repository.FetcherOf(await repository.SaveAsync()), default);
        await staged.ReplaceLocalAsync(volume, default);

        var allocated = repository.Shell.Run($"du -B1 {repository.Store.ImageOf(volume)} | cut -f1");
        Assert.InRange(long.Parse(allocated, System.Globalization.CultureInfo.InvariantCulture), volume.Size, long.MaxValue);
    }

    static LocalVolume VolumeOf(long size) =>
        new(new ObjectName(PersistentVolumeClaimKind.Kind, "shop", "data"), default, "a", "shop/data", size, FilesState.New, 0, false);
}
