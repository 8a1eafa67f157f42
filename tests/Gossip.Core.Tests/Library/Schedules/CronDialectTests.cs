using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Schedules;

namespace Gossip.Core.Tests.Schedules;

public class CronDialectTests
{
    static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    static readonly string[] QuartzExpressions =
    [
        .. from day in "1 2 7 2-6 1-7 6-2 6-3/2 1,4,7 2/2 */3 /2 2-6/2 6L 1L L 2#1 7#5 mon MON-FRI FRI-MON SAT,SUN FRIL TUE#2".Split(' ')
           select $"0 0 9 ? * {day}",
        .. from day in "* 1 31 1/1 5/10 */7 28-3 27-5/3 1,15 L L-3 LW L-2W 1W 15W 28W".Split(' ') select $"0 15 10 {day} * ?",
        .. from month in "2 */3 2/5 11-2 10-4/2 JAN,JUL NOV-FEB".Split(' ') select $"0 0 0 29 {month} ?",
        .. from year in "* 2020 2031 2030-2032 2031,2035 2030/3 */4".Split(' ') select $"0 0 0 1 1,6 ? {year}",
        .. from time in "* * *;0/15 /20 3;50-10/7 0 0;0 45-15/4 1;0 0 22-2;0 0 21-5/2;0 0 1,2;5,10-12 3/25 */5".Split(';')
           select $"{time} ? * WED",
    ];

    static List<DateTimeOffset> Runs(NextOccurrence next)
    {
        List<DateTimeOffset> runs = [];
        for (var at = next(Start); at is { UtcDateTime.Year: < 2060 } run && runs.Count < 100; at = next(run)) runs.Add(run);
        return runs;
    }

    static NextOccurrence Ours(string text, CronSyntax syntax, TimeZoneInfo? zone = null) =>
        CronParser.Parse(CronParser.Split(text), zone ?? TimeZoneInfo.Utc, syntax);

    static NextOccurrence RealQuartz(string text, TimeZoneInfo zone) => new Quartz.CronExpression(text, zone).GetNextValidTimeAfter;

    [Theory]
    [InlineData(0)]
    [InlineData(13)]
    [InlineData(-9.5)]
    public void The_Quartz_dialect_agrees_with_Quartz(double offset)
    {
        var zone = TimeZoneInfo.CreateCustomTimeZone("z", TimeSpan.FromHours(offset), "z", "z");

        Assert.All(QuartzExpressions, text => Assert.Equal(Runs(RealQuartz(text, zone)), Runs(Ours(text, CronSyntax.Quartz, zone))));
    }

    [Fact]
    public void A_step_of_zero_is_no_step_as_in_Quartz_3() =>
        Assert.Equal(Runs(Ours("0 0 1,2 ? * WED", CronSyntax.Quartz)), Runs(Ours("0 0/0 1,2 ? * WED", CronSyntax.Quartz)));

    [Fact]
    public void Exactly_what_Quartz_reads_differently_is_ambiguous() => Assert.All(
        QuartzExpressions.Where(text => CronParser.TryParse(CronParser.Split(text), TimeZoneInfo.Utc, default, out _) is not null),
        text => Assert.Equal(
            Runs(RealQuartz(text, TimeZoneInfo.Utc)).SequenceEqual(Runs(Ours(text, default))), CronAmbiguity.Explain(text) is null));

    [Theory]
    [InlineData("0 30 2 ? * SUN")]
    [InlineData("0 0 0 ? * SUN,MON")]
    [InlineData("0 */30 0-3 ? 3,10 SUNL")]
    public void The_Quartz_dialect_treats_daylight_saving_like_the_default(string text)
    {
        static TimeZoneInfo.TransitionTime LastSunday(int month, int hour) =>
            TimeZoneInfo.TransitionTime.CreateFloatingDateRule(new DateTime(1, 1, 1, hour, 0, 0), month, 5, DayOfWeek.Sunday);
        var rule = TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
            new(2000, 1, 1), new(2100, 1, 1), TimeSpan.FromHours(1), LastSunday(3, 0), LastSunday(10, 3));
        var zone = TimeZoneInfo.CreateCustomTimeZone("z", TimeSpan.FromHours(1), "z", "z", "z", [rule]);

        Assert.Equal(Runs(Ours(text, default, zone)), Runs(Ours(text, CronSyntax.Quartz, zone)));
    }

    [Theory]
    [InlineData("0 3 1 * MON", true)]
    [InlineData("0 3 1-7 2 0,6", true)]
    [InlineData("0 3 1-31 * 1", true)]
    [InlineData("0 3 31 2 1", true)]
    [InlineData("*/20 3 * * 1-5", false)]
    [InlineData("0 3 1,15 * *", false)]
    [InlineData("@weekly", false)]
    public void The_five_field_dialects_agree_with_a_CronJob(string text, bool isAmbiguous)
    {
        var expected = Runs(after => CronSchedule.Parse(text)!.NextAfter(after, TimeZoneInfo.Utc));

        Assert.Equal(expected, Runs(Ours(text, CronSyntax.Unix)));
        Assert.Equal(expected, Runs(Ours(text, CronSyntax.CronJob)));
        Assert.Equal(isAmbiguous, CronAmbiguity.Explain(text) is not null);
    }

    [Theory]
    [InlineData("Unix", "0 0 */10 * MON", "2030-01-21")]
    [InlineData("CronJob", "0 0 */10 * MON", "2030-01-07")]
    [InlineData("Unix", "0 0 20 * 7", "2030-01-06")]
    [InlineData("CronJob", "@every 24h", "2030-01-02")]
    [InlineData("Quartz", "0 0 0 20 * 2", "2030-01-07")]
    [InlineData("Quartz", "0 0 0 LW-2 * ?", "2030-01-29")]
    [InlineData("Quartz", "0 0 0 31 2 ?", null)]
    public void Each_dialect_has_its_own_rules(string dialect, string text, string? day) =>
        Assert.Equal(day, Ours(text, Enum.Parse<CronSyntax>(dialect))(Start)?.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture));

    [Theory]
    [InlineData("0 0 * * 1/2")]
    [InlineData("0 0 */2 * 1")]
    [InlineData("0 12 * * ? *")]
    [InlineData("0 0 9 ? * MON/2")]
    [InlineData("0 0 9 1 * MON")]
    public void A_warning_quotes_the_expression(string text) => Assert.Contains($"'{text}'", CronAmbiguity.Explain(text));

    [Theory]
    [InlineData("Quartz", "0 0 9 ? * 0", "from 1 to 7")]
    [InlineData("Quartz", "0 0 9 ? * 2,", "from 1 to 7")]
    [InlineData("Quartz", "0 0 9 ? * MON/2", "list the values")]
    [InlineData("Quartz", "0 3 * * *", "CronDialect.Hangfire")]
    [InlineData("Unix", "0 0 3 * * *", "five fields")]
    [InlineData("Unspecified", "0 0 9 ? * L", "CronDialect.Quartz")]
    [InlineData("Unspecified", "H 3 * * *", "write a number")]
    public void An_error_names_the_remedy(string dialect, string text, string remedy) =>
        Assert.Contains(remedy, Assert.Throws<FormatException>(() => Ours(text, Enum.Parse<CronSyntax>(dialect))).Message);
}
