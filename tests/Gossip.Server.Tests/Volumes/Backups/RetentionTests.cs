using System.Text.Json.Nodes;
using Gossip.Volumes.Backups;

namespace Gossip.Volumes.Tests.Backups;

public sealed class RetentionTests
{
    static readonly DateTimeOffset Start = new(2026, 3, 2, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Each_rule_keeps_the_last_backup_of_its_latest_periods()
    {
        var all = Enumerable.Range(0, 40).Select(half => Backup(12 * half)).ToArray();

        Assert.Equal([324, 420, 444, 456, 468], Kept(new Retention([2, 0, 3, 2, 0, 0]), all));
    }

    [Fact]
    public void Failures_never_age_out_the_last_complete_backup_and_go_once_another_is_complete()
    {
        StoredBackup[] failing =
            [Backup(0), Backup(24, BackupState.Unfinished),
                .. Enumerable.Range(2, 400).Select(day => Backup(24 * day, BackupState.Incomplete))];
        var retention = new Retention([0, 0, 2, 0, 0, 0]);

        Assert.Equal([0, 9600, 9624], Kept(retention, failing));
        Assert.Equal([0, 9648], Kept(retention, [.. failing, Backup(9648)]));
    }

    [Fact]
    public void Damaged_backups_keep_their_turn_and_never_age_out_a_complete_one()
    {
        StoredBackup[] all = [Backup(0), Backup(1), Backup(2, BackupState.Damaged), Backup(3, BackupState.Damaged), Backup(4)];

        Assert.Equal([1, 3, 4], Kept(new Retention([2, 0, 0, 0, 0, 0]), all));
    }

    [Fact]
    public void A_namespace_that_keeps_its_volume_out_costs_the_others_no_history()
    {
        var skipping = Enumerable.Range(1, 5).Select(day => Backup(24 * day, BackupState.Incomplete) with { OnlySkips = true });

        Assert.Equal([0, 96, 120, 144], Kept(new Retention([0, 0, 3, 0, 0, 0]), [Backup(0), .. skipping, Backup(144)]));
    }

    [Fact]
    public void Backups_of_other_clusters_and_from_a_clock_that_was_ahead_neither_count_nor_go() =>
        Assert.Equal(
            [1, 9000, 2], Kept(new Retention([1, 0, 0, 0, 0, 0]), [Backup(0), Backup(1) with { Cluster = "b" }, Backup(9000), Backup(2)]));

    [Theory]
    [InlineData(2, 0, true, "Complete")]
    [InlineData(2, 1, true, "Incomplete")]
    [InlineData(1, 0, true, "Damaged")]
    [InlineData(2, 0, false, "Unfinished")]
    public void A_backup_is_complete_only_with_its_index_and_all_parts(int parts, int missing, bool hasIndex, string expected)
    {
        var index = new BackupIndex { ImagesSnapshot = "", Missing = [.. Enumerable.Repeat("x", missing)] };
        var snapshots = Enumerable.Repeat((string[])[], parts).Concat(hasIndex ? [StoredBackup.TagsOf(index)] : []).Select((tags, number) =>
            new JsonObject
            {
                ["id"] = $"{number}",
                ["tags"] = new JsonArray([.. StoredBackup.TagsOf("one", "a", Start).Concat(tags).Select(tag => (JsonNode)tag)]),
            });

        var backup = Assert.Single(StoredBackup.Read(new JsonArray([.. snapshots])));

        Assert.Equal((expected, Start, parts), ($"{backup.State}", backup.Time, backup.Parts.Length));
    }

    [Fact]
    public void A_backup_that_leaves_a_volume_out_once_ages_out_none_that_has_it() => Assert.Equal(
        [1, 3], Kept(new Retention([1, 0, 0, 0, 0, 0]), [Backup(0), Backup(1), Partial(2), Partial(3)]));

    static StoredBackup Partial(int hour) => Backup(hour) with { IsPartial = true };

    static StoredBackup Backup(int hour, BackupState state = BackupState.Complete) =>
        new($"{hour}", "a", Start.AddHours(hour), state, 0, 0, null, []);

    static int[] Kept(Retention retention, StoredBackup[] all) =>
        [.. all.Except(retention.Expired(all, all[^1])).Select(one => (int)(one.Time - Start).TotalHours)];
}
