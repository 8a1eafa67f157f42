using System.Globalization;
using System.Text;
using Gossip.Core.Kinds;

namespace Gossip.Core.Tests.Kinds;

/// <summary>A CronJob's schedule means what it means in Kubernetes.</summary>
public class CronScheduleTests
{
    static readonly DateTimeOffset Created = At("2026-06-01T00:00:20"); // a Monday

    static DateTimeOffset At(string utc) => DateTimeOffset.Parse($"{utc}Z", CultureInfo.InvariantCulture);

    static CronTerms? Read(string schedule, string zone = "") => CronTerms.Read(path => path switch
    {
        "spec.schedule" => Encoding.UTF8.GetBytes($"\"{schedule}\""),
        "spec.timeZone" => Encoding.UTF8.GetBytes($"\"{zone}\""),
        _ => default,
    }, out _) is { } terms ? terms with { Created = Created } : null;

    static string Ticks(CronTerms terms, DateTimeOffset from, int count) => string.Join(' ', Enumerable.Range(0, count)
        .Select(_ => (from = terms.NextAfter(from)!.Value).UtcDateTime.ToString("MM-dd'T'HH:mm", CultureInfo.InvariantCulture)));

    [Theory]
    [InlineData("0 0 10 * fri", "06-05T00:00 06-10T00:00 06-12T00:00")] // either day
    [InlineData("0 0 */10 * FRI", "06-05T00:00 06-11T00:00 06-12T00:00")] // a step is a restriction
    [InlineData("0 0 */1 * 5", "06-05T00:00 06-12T00:00")]
    [InlineData("0 0 1-31 * 5", "06-02T00:00 06-03T00:00")]
    [InlineData("0 0 10 * ?", "06-10T00:00 07-10T00:00")]
    [InlineData("*/90 */25 * * *", "06-02T00:00 06-03T00:00")]
    [InlineData("50/7 3 * * *", "06-01T03:50 06-01T03:57 06-02T03:50")]
    [InlineData("  5,10-20/10  23 31 jul-Aug * ", "07-31T23:05 07-31T23:10 07-31T23:20 08-31T23:05")]
    [InlineData("0 0 29 2 *", "02-29T00:00")]
    [InlineData("@weekly", "06-07T00:00"), InlineData("@midnight", "06-02T00:00"), InlineData("@annually", "01-01T00:00")]
    [InlineData("@every 1h30m", "06-01T01:30 06-01T03:00"), InlineData("@every 1.5h", "06-01T01:30")]
    [InlineData("0 0 L * *", "06-30T00:00"), InlineData("0 0 * * 7", "06-07T00:00")] // as in release 0.1.0
    public void The_next_ticks_are(string schedule, string ticks) =>
        Assert.Equal(ticks, Ticks(Read(schedule)!, Created, ticks.Split(' ').Length));

    [Theory]
    [InlineData(""), InlineData("* * * *"), InlineData("* * * * * *"), InlineData("60 * * * *"), InlineData("* * 0 * *")]
    [InlineData("*/0 * * * *"), InlineData("1/2/3 * * * *"), InlineData("* * * foo *"), InlineData("@reboot"), InlineData("@every 1d")]
    [InlineData("@every 5"), InlineData("@every "), InlineData("@every 9999999999999999999999999h"), InlineData("TZ=UTC * * * * *")]
    public void What_is_no_schedule_is_rejected(string schedule) => Assert.Null(Read(schedule));

    [Fact]
    public void A_day_that_never_comes_has_no_tick() => Assert.Null(Read("0 0 30 2 *")!.NextAfter(Created));

    [Theory]
    [InlineData("Europe/Berlin", "30 2 * * *", "2026-10-24T12:00", "10-25T00:30 10-25T01:30 10-26T01:30")]
    [InlineData("Europe/Berlin", "30 2 * * *", "2026-03-28T12:00", "03-30T00:30")]
    [InlineData("Europe/Berlin", "0 0 * * 1", "2026-03-28T22:30", "03-29T22:00")]
    [InlineData("Asia/Kathmandu", "0 0 2 * *", "2026-06-01T00:00", "06-01T18:15")]
    public void Ticks_follow_the_local_clock(string zone, string schedule, string from, string ticks)
    {
        TestSystem.RequireUnix("time zone names without ICU");
        Assert.Equal(ticks, Ticks(Read(schedule, zone)!, At(from), ticks.Split(' ').Length));
    }
}
