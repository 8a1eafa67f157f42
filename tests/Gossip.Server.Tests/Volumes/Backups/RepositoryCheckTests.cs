using Gossip.Core.Backups;
using Gossip.Volumes.Backups;

namespace Gossip.Volumes.Tests.Backups;

[SystemTest]
public sealed class RepositoryCheckTests
{
    const string Corrupt = "dd if=/dev/zero of=$pack bs=4k seek=9 count=1 conv=notrunc status=none";

    [Theory]
    [InlineData(TestRepository.Current, "rm $pack"), InlineData(TestRepository.Current, Corrupt)]
    [InlineData(TestRepository.Debian, "rm $pack")]
    public async Task The_next_backup_uploads_lost_data_again_which_also_heals_the_old_one(string version, string damage)
    {
        using var repository = await TestRepository.CreateAsync(version);
        repository.Shell.Run("mkdir files; head -c 300000 /dev/urandom >files/table");
        var old = await repository.BackUpAsync();
        // As a failed repair leaves it.
        repository.Damage($"touch {repository.Restic.Runner.Home}/pack-$(basename $pack)");
        repository.Damage(damage);

        var check = repository.NewCheck();
        await check.RunAsync(default);
        Assert.StartsWith("backup 1 is damaged", check.Record(new BackupStatus(), 1).Damage);

        await repository.BackUpAsync();
        Assert.Equal([BackupState.Complete, BackupState.Complete], (await check.MarkAsync(default)).Select(one => one.State));
        await repository.FetcherOf(old).ReadThroughAsync(default);
        Assert.StartsWith("the repository had lost data", check.Damage);
    }

    [Theory, InlineData(TestRepository.Current), InlineData(TestRepository.Debian)]
    public async Task A_small_repository_is_read_in_full_unless_other_programs_use_it_too(string version)
    {
        using var repository = await TestRepository.CreateAsync(version);
        repository.Shell.Run("mkdir files; echo row >files/table");
        await repository.BackUpAsync();
        Assert.True(await ReadsDataAsync());

        await repository.Restic.SaveAsync(repository.Shell["files"], ["photos"], _ => { }, default);
        Assert.False(await ReadsDataAsync());

        async Task<bool> ReadsDataAsync()
        {
            var check = repository.NewCheck();
            await check.RunAsync(default);
            Assert.Equal("", check.Error);
            return check.Record(new BackupStatus { NextSlice = 7 }, 1).NextSlice != 7;
        }
    }

    [Theory, InlineData(TestRepository.Current), InlineData(TestRepository.Debian)]
    public async Task Damage_that_a_restore_meets_is_marked_and_stays_until_it_is_given_up(string version)
    {
        using var repository = await TestRepository.CreateAsync(version);
        repository.Shell.Run("mkdir files; head -c 300000 /dev/urandom >files/table");
        var old = await repository.BackUpAsync();
        repository.Shell.Run("echo other >files/table");
        await repository.BackUpAsync();
        var pack = Path.GetFileName(repository.Shell.Run("ls -S repo/data/*/* | head -1").Trim());
        repository.Damage();

        var met = await Assert.ThrowsAsync<DamagedSnapshotException>(() => repository.FetcherOf(old).ReadThroughAsync(default));
        await repository.NewCheck().MarkUnreadableAsync(met.Snapshot, default);
        var listed = await repository.Restic.ListAsync(default);
        Assert.Equal(["Damaged True False", "Complete False False"],
            listed.Select(one => $"{one.State} {one.NeedsFullCheck} {one.CanRead(old.Snapshot)}"));
        // An old restic cannot remove the file from a bucket, and this finds the backups that need it.
        var users = await new RepositoryRepair(repository.Restic.Runner, BackupCall.Unwatched).UsersOfAsync([pack], default);
        Assert.Equal([old.Snapshot[..8]], users);

        var check = repository.NewCheck();
        await check.RunAsync(default);
        Assert.Contains("--remove-damaged", check.Damage);
        Assert.Equal(["1"], await check.RemoveDamagedAsync(default));
        Assert.Empty(check.Warnings());
        await repository.Restic.Runner.RunAsync(new("check", "--read-data"), default);
    }
}
