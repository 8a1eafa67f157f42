using System.Globalization;
using Gossip.Core.Backups;

namespace Gossip.Simulation.Tests;

public sealed class BackupChecksTests
{
    const long Minute = 60_000, Hour = 60 * Minute, Day = 24 * Hour, GiB = 1L << 30;

    [Theory, InlineData(1), InlineData(60), InlineData(4 * 60), InlineData(24 * 60), InlineData(25 * 60)]
    public void All_data_of_a_large_repository_is_read_in_about_a_month_however_often_it_is_checked(int minutes)
    {
        var status = new BackupStatus { Since = Day };
        var reads = new int[256];

        for (var now = Day; now < 46 * Day; now += minutes * Minute)
        {
            if (BackupChecks.ShareOf(status, 1000 * GiB, now) is not { } share) continue;
            // As restic selects pack files.
            var subset = Array.ConvertAll(share.Subset.Split('/'), text => int.Parse(text, CultureInfo.InvariantCulture));
            for (var first = subset[0] - 1; first < reads.Length; first += subset[1]) reads[first]++;
            status = status with { DataCheckedAt = now, NextSlice = share.Next };
        }

        Assert.All(reads, count => Assert.InRange(count, 1, 2));
    }

    [Theory, InlineData(0, "1/1"), InlineData(64, "1/1"), InlineData(100, "2/2"), InlineData(1024, "2/16")]
    public void Every_check_reads_what_is_cheap_to_read(long mebibytes, string subset) =>
        Assert.Equal(subset, BackupChecks.ShareOf(new BackupStatus { NextSlice = 130 }, mebibytes << 20, now: 1)?.Subset);

    [Theory, InlineData("", 25), InlineData("unreachable", 1)]
    public void A_repository_is_checked_daily_even_if_backups_are_rare(string error, int hours) =>
        Assert.Equal(Day + hours * Hour, BackupChecks.DueAt(new BackupStatus { CheckedAt = Day, CheckError = error }));

    [Fact]
    public void What_one_namespace_keeps_out_does_not_have_the_backup_repeated()
    {
        var status = new BackupStatus { GoodAt = 5, Failures = 2 }.Succeeded(started: Minute, "lacks shop/data", now: 2 * Minute);

        Assert.Equal((Hour, 5), (BackupSchedule.Parse("@hourly")!.DueAt(status), status.GoodAt));
    }
}
