using System.Security.Cryptography;
using Gossip.Volumes.Backups;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Tests.Backups;

/// <summary>A script stands in for restic.</summary>
public sealed class ResticRunnerTests : IDisposable
{
    const string Locked = "echo 'repository is already locked exclusively by PID 7 on far by root (UID 0, GID 0)' >&2; exit 1";

    readonly Shell shell;

    public ResticRunnerTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        shell = new Shell();
    }

    public void Dispose() => shell.Dispose();

    [Fact]
    public async Task It_is_the_first_to_be_killed_when_memory_is_short()
    {
        var score = "";

        await Runner("cat /proc/self/oom_score_adj").RunAsync(new("prune") { OnOutput = line => score = line }, default);

        Assert.Equal("1000", score);
    }

    [Theory, InlineData(10), InlineData(5 << 20)]
    public async Task It_waits_for_a_lock_and_loses_none_of_its_input(int length)
    {
        var bytes = RandomNumberGenerator.GetBytes(length);
        var writes = 0;
        var runner = Runner($"[ $1 = unlock ] && exit; [ $(grep -c backup calls) = 3 ] || {{ {Locked}; }}; cat >saved");

        await runner.RunAsync(new("backup") { Write = WriteAsync }, default);

        Assert.Equal(bytes, File.ReadAllBytes(shell["saved"]));
        Assert.Equal(1, writes);
        Assert.Equal(["backup", "unlock", "backup", "unlock", "backup"], File.ReadAllLines(shell["calls"]));

        async Task WriteAsync(Stream input)
        {
            writes++;
            foreach (var chunk in bytes.Chunk(10_000)) await input.WriteAsync(chunk);
        }
    }

    [Fact]
    public async Task A_lock_that_stays_is_named_with_its_expiry()
    {
        var runner = Runner($"[ $1 = unlock ] || {{ {Locked}; }}");

        var failure = await Assert.ThrowsAsync<VolumeException>(() => runner.RunAsync(new("prune") { LockTimeout = default }, default));

        Assert.Matches("locked by PID 7 on far.*30 minutes", failure.Message);
    }

    [Fact]
    public async Task One_that_only_prints_its_status_is_stopped_and_its_lock_removed()
    {
        Assert.SkipUnless(File.Exists("/proc/self/io"), "needs a kernel that counts IO");
        var runner = Runner("""[ $1 = unlock ] && exit; echo '{"message_type":"status"}'; exec sleep 600""", TimeSpan.FromSeconds(1));

        var failure = await Assert.ThrowsAsync<ResticException>(() => runner.RunAsync(new("backup"), default));

        Assert.Contains("made no progress", failure.Message);
        Assert.Equal(["backup", "unlock"], File.ReadAllLines(shell["calls"]));
    }

    [Theory, InlineData("--sparse --exclude-xattr", "--sparse --exclude-xattr security.selinux "), InlineData("--verify", "")]
    public async Task A_restore_leaves_SELinux_labels_alone_where_restic_can(string help, string options)
    {
        await new Restic(Runner($"echo '{help}'")).RestoreAsync("0123abcd", "/target", _ => { }, default);

        Assert.Equal($"restore --no-lock --json {options}--target /target 0123abcd", File.ReadAllLines(shell["calls"])[^1]);
    }

    [Fact]
    public async Task A_failed_repair_can_be_repeated_and_the_fullest_copy_of_the_pack_stays()
    {
        var runner = Runner("""
            [ $1 = version ] && echo 'restic 0.18.1 compiled with go1.25.1 on linux/amd64'
            [ "$2" = packs ] || exit 0
            set -eC
            case $(grep -c packs calls) in
              2) echo whole >"$OLDPWD/pack-$3" ;;
              *) echo cut >"$OLDPWD/pack-$3"; echo 'no space left on device' >&2; exit 1 ;;
            esac
            """);
        var repair = new RepositoryRepair(runner, BackupCall.Unwatched);
        var findings = new CheckFindings { CorruptPacks = { "0123abcd" } };

        await Assert.ThrowsAsync<ResticException>(() => repair.RepairAsync(findings, default));
        await repair.RepairAsync(findings, default);
        await Assert.ThrowsAsync<ResticException>(() => repair.RepairAsync(findings, default));

        Assert.Equal("whole\n", File.ReadAllText(Assert.Single(Directory.GetFiles(shell["node"], "pack-*", SearchOption.AllDirectories))));
    }

    ResticRunner Runner(string script, TimeSpan? stallTimeout = null)
    {
        // Written by another process, because a file that a child of ours still has open cannot be run.
        shell.Run($"touch config; cat >restic <<'END'\n#!/bin/sh\ncd {shell.Root}; echo \"$*\" >>calls\n{script}\nEND\nchmod +x restic");
        var settings = new BackupSettings([new(BackupSettings.RepositoryKey, shell.Root), new(BackupSettings.PasswordKey, "x")]);
        return new ResticRunner(settings, new VolumeStore(shell["node"]), "a", BackupCall.Unwatched)
        {
            Program = shell["restic"],
            StallTimeout = stallTimeout ?? TimeSpan.FromMinutes(5),
        };
    }
}
