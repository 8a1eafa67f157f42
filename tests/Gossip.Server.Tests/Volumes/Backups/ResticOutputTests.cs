using Gossip.Volumes.Backups;

namespace Gossip.Volumes.Tests.Backups;

/// <summary>The lines are as restic 0.14 and later print them. ID stands for a file's name.</summary>
public sealed class ResticOutputTests
{
    static readonly string Id = new('a', 64);

    [Theory]
    [InlineData("Pack ID does not match, want ID, got ID", true, 1)]
    [InlineData("pack ID contains 2 errors: [blob ID: decrypting blob <data/bdcdde08> from 2fce001a failed]", true, 1)]
    [InlineData("pack ID: does not exist", true, 0)]
    [InlineData("pack ID: unexpected file size: got 1000000, expected 3000356", true, 0)]
    [InlineData("error: error loading index ID: load <index/b44179cac7>: invalid data returned", true, 0)]
    [InlineData("  decrypting blob <tree/a6007844> from 0484ec8e failed: ciphertext verification failed", true, 0)]
    [InlineData("  tree ID: file \"a\" blob ID not found in index", false, 0)]
    [InlineData("  tree ID: file \"pack ID contains 2 errors\" blob ID not found in index", false, 0)]
    [InlineData("error: failed to load snapshot 9abad56f: LoadRaw(<snapshot/9abad56fcc>): invalid data returned", false, 0)]
    [InlineData("snapshot error 9abad56f: failed to load snapshot: LoadRaw(<snapshot/9abad56fcc>): invalid data returned", false, 0)]
    public void A_check_tells_damage_that_a_backup_would_build_on_from_other_damage(string line, bool misleads, int packs)
    {
        var findings = new CheckFindings();

        findings.Add(line.Replace("want ID", $"want {Id}").Replace("pack ID", $"pack {Id}"));

        Assert.NotEmpty(findings.First);
        Assert.Equal((misleads, packs), (findings.MisleadsBackups, findings.CorruptPacks.Count));
    }

    [Theory]
    [InlineData("Load(<data/10c3dbc283>, 3000200, 0) returned error, retrying after 552ms: connection refused")]
    [InlineData("pack 10c3dbc283 failed to download: StreamPack: i/o timeout")]
    [InlineData("Fatal: repository contains errors")]
    public void A_failed_download_is_no_damage(string line)
    {
        var findings = new CheckFindings();

        findings.Add(line);

        Assert.Empty(findings.First);
        Assert.False(ErrorsOf(line).ShowsDamage);
    }

    [Fact]
    public void A_restore_is_whole_if_only_SELinux_labels_could_not_be_removed()
    {
        const string Label = """{"message_type":"error","error":{"message":"xattr.LRemove /a security.selinux: permission denied"}}""";

        Assert.True(ErrorsOf(Label, Label, "Fatal: There were 2 errors").AreOnlyLabels);
        Assert.False(ErrorsOf(Label, "ignoring error for /b: no space left on device", "Fatal: There were 2 errors").AreOnlyLabels);
        Assert.False(ErrorsOf(Label).AreOnlyLabels);
    }

    static ResticErrors ErrorsOf(params string[] lines)
    {
        var errors = new ResticErrors();
        foreach (var line in lines) errors.Add(line);
        return errors;
    }
}
