using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Core.Kinds;
using Gossip.Formats.Units;
using static Gossip.Formats.Tests.Units.UnitFiles;

namespace Gossip.Formats.Tests.Units;

/// <summary>Comparisons with systemd's own parsers. No command of any unit is run.</summary>
[SystemTest]
public sealed class SystemdTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-units-");
    readonly Random random = new(29);

    public void Dispose() => directory.Delete(recursive: true);

    static string[] Corpus => Directory.GetFiles(FormatCorpus.DirectoryOf("fleet"), "*.service", SearchOption.AllDirectories);

    [Fact]
    public void Every_unit_of_the_corpus_converts()
    {
        Assert.Equal(76, Corpus.Length);
        Assert.All(Corpus, path =>
        {
            var converted = Converted.Of(new DiskFiles(), [path.Replace("@.", "@1.")]).Valid();
            Assert.Single(converted.Objects);
            Assert.Equal(converted.Conversion.Diagnostics.Warnings.Count, converted.Warnings.Length);
            Assert.DoesNotContain(converted.Warnings, warning => warning.Contains("not a known key"));
        });
    }

    [Fact]
    public void Commands_of_the_corpus_are_parsed_as_by_systemd() => Assert.Equal(76, Compare(
        [.. Corpus.Select((path, index) => ($"u{index}{Path.GetFileName(path).Replace("@.", "@1.")}", File.ReadAllText(path)))]));

    [Fact]
    public void Generated_commands_are_parsed_as_by_systemd()
    {
        string[] pieces =
        [
            "a", "b", " ", " ", "\t", "'c d'", "\"e 'f\"", "''", "\\n", "\\s", "\\x41", "\\101", "\\u00e9", "\\q", "\\ ", "\\\\", "\\\"",
            "\\x0",
            "\\000", " \\; ", ";", " ; /bin/b ", "$A", "${A}", "$$", "%%", "%i", "%I", "%n", "%N", "%p", "%P", "%j", "%f", "%t", "% ", "#",
            "é",
            "\\\n", "\\\n#c\n", "'\\''", "\"\\t\"",
        ];
        var units = Enumerable.Range(0, 300).Select(index => ($@"g-{index}@x-y\x2dz.service",
            $"[Service]\nType=oneshot\nExecStart={random.Pick("", "-", "+", ":-", "!", "-!!")}/bin/a {random.Join(10, pieces)}\n"));
        Assert.InRange(Compare([.. units]), 250, 300);
    }

    [Fact]
    public void Calendars_elapse_when_systemd_says()
    {
        string[] known =
        [
            "minutely", "hourly", "daily", "weekly", "monthly", "quarterly", "semiannually", "yearly", "Daily UTC", "Wed", "*-02-29",
            "02-30",
            "Mon *-05~07/1", "@1900000000", "*:*/5", "24:00", "12", "2:30 Europe/Berlin", "*-10-31 2:30 Europe/Berlin", "weekly Asia/Tokyo",
        ];
        var start = new DateTimeOffset(2027, 3, 26, 23, 59, 58, TimeSpan.Zero);
        Assert.All(known.Concat(Enumerable.Range(0, 120).Select(_ => UnitPropertyTests.Calendar(random))), text =>
        {
            var said = Analyze("calendar", "--iterations=5", $"--base-time=@{start.ToUnixTimeSeconds()}", text);
            var calendar = CalendarEvent.Parse(text);
            Assert.Equal(said.Contains("Next elapse"), calendar is not null);
            List<string> ours = [];
            for (var next = calendar?.NextAfter(start); next is { } time && ours.Count < 5; next = calendar!.NextAfter(time))
                ours.Add(time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture));
            Assert.Equal(Regex.Matches(said, @"(?:elapse|#\d): \w+ (\S+ \S+)").Select(found => found.Groups[1].Value), ours);
        });
    }

    [Fact]
    public void Time_spans_are_as_long_as_systemd_says() => Assert.All(Enumerable.Range(0, 60), _ =>
    {
        var text = random.Join(3, "1", "20 ", "1.5", ".5", "3s", "2 min", "4m", "5ms", "1.25h ", "2d", "1w", "1M", "1y", "7us", "2 x", "3.")
            .Trim();
        var said = Regex.Match(Analyze("timespan", text), @"s: (\d+)");
        Assert.True((said.Success ? said.Groups[1].Value : "") == $"{UnitValues.Span(text)?.Ticks / 10}", text);
    });

    [Fact]
    public void Every_directive_of_systemd_is_in_the_table()
    {
        Assert.SkipUnless(File.Exists("/lib/systemd/systemd"), "systemd is not installed");
        using var dump =
            Process.Start(new ProcessStartInfo("/lib/systemd/systemd", "--dump-configuration-items") { RedirectStandardOutput = true })!;
        var keys = UnitSyntax.Read(new SourceFile("dump", dump.StandardOutput.ReadToEnd()), new Diagnostics())
            .FindAll(entry => entry.Section is "Unit" or "Service" or "Timer" or "Install");
        Assert.InRange(keys.Count, 300, 1_000);
        Assert.Empty(keys.Where(entry => UnitKeys.Find(entry.Section, entry.Key) is null).Select(entry => $"{entry.Section}.{entry.Key}"));
    }

    /// <returns>How many units both accepted.</returns>
    int Compare((string Name, string Text)[] units)
    {
        foreach (var (name, text) in units) File.WriteAllText(Path.Combine(directory.FullName, name), text);
        var dumps = Analyze(["verify", "--man=no", .. units.Select(unit => Path.Combine(directory.FullName, unit.Name))])
            .Split("-> Unit ").Skip(1).ToLookup(dump => dump[..dump.IndexOf(":\n", StringComparison.Ordinal)]);
        var accepted = 0;
        Assert.All(units, unit =>
        {
            var diagnostics = new Diagnostics();
            var ours = ExecCommand.AllOf(Read(unit.Name, unit.Text, diagnostics)).Select(command => command.Words.Select(OnThisMachine));
            var dump = dumps[unit.Name].FirstOrDefault(dump => dump.Contains("Unit Load State: loaded"));
            Assert.Equal(dump is not null, diagnostics.Errors.Count == 0);
            if (dump is null) return;
            accepted++;
            Assert.Equal(Regex.Matches(dump, "Command Line: (.*)").Select(line => ShellWords(line.Groups[1].Value)), ours);
        });
        return accepted;
    }

    static string OnThisMachine(string word) =>
        Regex.Replace(word, "%[%H]", found => found.Value == "%%" ? "%" : System.Net.Dns.GetHostName());

    /// <summary>systemd prints a word bare, or in double quotes with backslashes.</summary>
    static IEnumerable<string> ShellWords(string line) =>
        Regex.Matches(line, @"""((?:\\.|[^""\\])*)""|[^ ]+").Select(word => word.Groups[1].Success
        ? Regex.Replace(word.Groups[1].Value, @"\\(.)", escape =>
            escape.Groups[1].Value switch { "n" => "\n", "t" => "\t", var same => same })
        : word.Value);
}
