using System.Text;
using System.Text.RegularExpressions;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Formats.Units;
using static Gossip.Formats.Tests.Units.UnitFiles;

namespace Gossip.Formats.Tests.Units;

/// <summary>Seeded properties and fuzzing of the parsers.</summary>
public sealed class UnitPropertyTests
{
    readonly Random random = new(29);

    [Fact]
    public void Any_word_survives_quoting_and_continuation_lines()
    {
        for (var round = 0; round < 500; round++)
        {
            string[] words =
                [.. Enumerable.Range(0, 4).Select(_ => random.Join(6, "a", " ", "'", "\"", "\\", "\n", "#", ";", "é", "😀", "$"))];
            var line = string.Concat(words.Select(word => random.Pick(" ", "\t", "\\\n", " \\\n# note\n ") + Quote(word)));
            var diagnostics = new Diagnostics();
            var command = Assert.Single(ExecCommand.AllOf(Read("a.service", $"[Service]\nExecStart=/bin/a{line}", diagnostics)));
            Assert.Equal(words, command.Words.Skip(1));
            Assert.Empty(diagnostics.Errors);
        }

        string Quote(string word) => random.Pick("'", "\"", "") is [var quote]
            ? $"{quote}{word.Replace("\\", "\\\\").Replace($"{quote}", $"\\{quote}").Replace("\n", "\\n")}{quote}"
            : string.Concat(Encoding.UTF8.GetBytes(word).Select(each => $"\\x{each:x2}"));
    }

    [Fact]
    public void The_parts_of_a_time_span_add_up()
    {
        for (var round = 0; round < 500; round++)
        {
            var (hours, minutes, seconds) = (random.Next(99), random.Next(99), random.Next(99));
            var text = $"{hours}{random.Pick("h", " hours ", "hr")}{minutes}{random.Pick("m", "min ")}{seconds}{random.Pick("", "s")}";
            Assert.Equal(new TimeSpan(hours, minutes, seconds), UnitValues.Span(text));
        }
    }

    [Fact]
    public void A_glob_matches_as_its_regular_expression_does()
    {
        for (var round = 0; round < 1_000; round++)
        {
            var (pattern, name) = (random.Join(5, "a", "b", "*", "?", "[ab]", "[^a]", "[b-c]"), random.Join(5, "a", "b", "c"));
            Assert.Equal(Regex.IsMatch(name, $"^{pattern.Replace("?", ".").Replace("*", ".*")}$"), Glob.Matches(pattern, name));
        }
    }

    [Fact]
    public void A_calendar_and_its_cron_form_agree()
    {
        var compared = 0;
        for (var round = 0; round < 500; round++)
        {
            if (CalendarEvent.Parse(Calendar(random)) is not { Zone.Id: "UTC" } calendar || calendar.ToCron() is not { } cron) continue;
            var time = new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero).AddSeconds(random.Next(30_000_000));
            Assert.Equal(CronSchedule.Parse(cron)!.NextAfter(time, TimeZoneInfo.Utc), calendar.NextAfter(time));
            compared++;
        }
        Assert.InRange(compared, 30, 500);
    }

    [Fact]
    public void No_input_makes_the_converter_throw_or_emit_invalid_objects()
    {
        string[] pieces =
        [
            "/a", "a.service", "b@.timer", " ", "%", "%i", "%H", "\\", "\\x", "\\u", "\"", "'", ";", "-", "@", "!", "=", "*", "[", "]",
            "..", "/",
            ":", "~", "1", "0", "99999999999999999999", ".", "s", "G", "yes", "\n", "é", "$(", ",", "<", "CAP_", "daily", "oneshot",
            "\u0001",
        ];
        var keys = UnitKeys.All.Where(key => key.Support == Support.Supported).Select(key => key.Key.Split('.')).ToArray();
        for (var round = 0; round < 800; round++)
        {
            var key = keys[random.Next(keys.Length)];
            var line = $"[{key[0]}]\n{key[1]}={random.Join(random.Next(1, 6), pieces)}";
            var files = new MemoryFiles().Add("a@1.service", Minimal + line).Add("a@1.timer", $"[Timer]\nOnBootSec=1\n{line}");
            string[] paths = [key[0] == "Timer" ? "a@1.timer" : "a@1.service"];
            var diagnostics = Input.Conversion.Of(Input.InputFiles.Read(paths, files), new(), []).Diagnostics;
            Assert.All(diagnostics.Errors, error => Assert.Matches(@"^a@1\.\w+:\d+:", error.ToString()));
            if (diagnostics.Errors.Count == 0 && round % 4 == 0) Converted.Of(files, paths).Valid();
        }
    }

    /// <summary>Mostly valid. systemd rejects lists of days that reach further from the month's end than 25, and Gossip does not.</summary>
    internal static string Calendar(Random random)
    {
        var weekday = random.Pick("", "", "", "Mon ", "tue..Friday ", "Sat,Sun ", "Mon-Wed,Sun, ", "Fri..Mon ");
        var date = random.Pick(
            "", $"{Field(1, 12)}-{Field(1, 31)} ", $"*-*-{Field(1, 31)} ", $"*-{Field(1, 12)}~{Field(1, 24)} ",
            $"{random.Pick("2028", "29", "2026..2040/3")}-{Field(1, 12)}-{Field(1, 31)} ");
        var time = random.Pick($"{Field(0, 23)}:{Field(0, 59)}", $"{Field(0, 23)}:{Field(0, 59)}:{Field(0, 59)}");
        return $"{weekday}{date}{time}{random.Pick("", "", "", " UTC", " Asia/Kolkata")}";

        string Field(int min, int max)
        {
            var (first, last, step) = (random.Next(min, max + 1), random.Next(max / 2, max + 2), random.Next(1, max / 2));
            return random.Pick("*", "*", $"{first:00}", $"{first},{last}", $"{first / 2}..{last}", $"{first}/{step}",
                $"{min}..{last}/{step}");
        }
    }
}
