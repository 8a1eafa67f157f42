using System.Text.RegularExpressions;
using Gossip.EndToEnd.Machines;
using Gossip.Volumes.Replication;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>
/// Scripts keep working: the last release and this build each run the sessions in <c>Commands/</c> on a fresh machine. Every exit code and
/// every JSON value of the release must come back.
/// </summary>
/// <remarks>
/// Each line of a session is a shell command. One that starts with <c>gossip</c> is recorded, and must succeed unless <c>!</c> precedes it.
/// After <c># varies:</c> it names the fields that differ between two runs of one build. A line that starts with <c>until</c> is repeated
/// until it succeeds.
/// </remarks>
[SystemTest]
[Costly("BehaviourTests, StoredClusterTests")]
public sealed class CommandValuesTests
{
    /// <summary>Sentences for people, which may be reworded.</summary>
    const string Prose = "message problem headline why detail fix remarks lines outlook";

    static readonly string Sessions = Path.Combine(Releases.Repository, "tests", "Gossip.EndToEnd", "Compatibility", "Commands");

    [Theory, InlineData("stored-cluster"), InlineData("machine")]
    public Task Every_command_returns_the_values_and_the_exit_code_of_the_last_release(string session) => CompareAsync(session);

    internal static async Task CompareAsync(string session)
    {
        var obstacle = Link.Obstacle ?? BackupTools.Obstacle ?? ReplicaPrograms.Missing().Select(one => $"needs {one}").FirstOrDefault();
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");

        var released = await RecordAsync(session, await Releases.DirectoryAsync(Releases.Latest));
        var current = await RecordAsync(session, release: null);

        TestContext.Current.TestOutputHelper?.WriteLine($"{released.Distinct().Count(fact => fact.Contains(" = "))} values were compared");
        ReleasedFacts.AssertKept(released, current);
    }

    [Fact]
    public async Task The_sessions_have_every_released_command_and_use_its_json_option()
    {
        var lines = Directory.GetFiles(Sessions, "*.txt").SelectMany(File.ReadLines).Select(line => line.TrimStart('!', ' ')).ToArray();

        Assert.Empty(Missing(CommandLineTests.RootOf(await Releases.DirectoryAsync(Releases.Latest)), "gossip", inheritsJson: false));

        IEnumerable<string> Missing(System.CommandLine.Command parent, string prefix, bool inheritsJson)
        {
            foreach (var command in parent.Subcommands)
            {
                var path = $"{prefix} {command.Name}";
                var hasJson = inheritsJson || command.Options.Any(option => option.Name == "--json");
                var use = new Regex($"^{path}{(command.Subcommands.Count > 0 ? "(?! [a-z])" : "")}\\b{(hasJson ? ".* --json" : "")}");
                if (command.Action is not null && !lines.Any(use.IsMatch)) yield return path;
                foreach (var below in Missing(command, path, hasJson)) yield return below;
            }
        }
    }

    [Theory]
    [InlineData("""{"size":8,"leftOut":[],"node":null,"id":"b","added":1}""", true)]
    [InlineData("""{"size":9,"leftOut":[],"node":null,"id":"a"}""", false)]
    [InlineData("""{"size":8,"leftOut":["data"],"node":null,"id":"a"}""", false)]
    [InlineData("""{"size":8,"leftOut":[],"id":"a"}""", false)]
    [InlineData("""{"size":8,"leftOut":[],"node":null,"id":1}""", false)]
    public void Only_new_fields_and_those_that_vary_may_differ(string output, bool isCompatible)
    {
        static IEnumerable<string> Facts(string json) => JsonFacts.Exactly("gossip", json, new Regex(@"\.id$"));

        Assert.Equal(isCompatible, ReleasedFacts.Lost(Facts("""{"size":8,"leftOut":[],"node":null,"id":"a"}"""), Facts(output)) is []);
    }

    static async Task<List<string>> RecordAsync(string session, string? release)
    {
        await using var link = await Link.CreateAsync(1, Link.Internet);
        await using var machine = await FreshMachine.StartAsync(link.Machines[0], release: release);
        var prelude = $"REPOSITORY='{Releases.Repository}' PATH=$PATH:'{BackupTools.Programs}'; . '{Sessions}/prelude.sh'";
        List<string> facts = [];
        foreach (var (index, line) in File.ReadLines(Path.Combine(Sessions, $"{session}.txt")).Index())
        {
            if (line is "" or ['#', ..]) continue;
            var parts = line.TrimStart('!').Split("# varies:", StringSplitOptions.TrimEntries);
            var command = parts[0];
            if (command.Split(' ', 2) is ["until", var condition])
            {
                await LocalCluster.UntilAsync(condition, async () => (await machine.RunAsync($"{prelude}; {condition}")).ExitCode == 0);
                continue;
            }

            var (code, output, error) = await machine.RunAsync($"{prelude}; {command}");
            Assert.True(code != 0 == line.StartsWith('!'), $"in {release ?? "this build"}, {command} exited with {code}: {error}{output}");
            if (!command.StartsWith("gossip ", StringComparison.Ordinal)) continue;
            var subject = $"{command} (line {index + 1})";
            var varying = $"{Prose} {parts.ElementAtOrDefault(1)}".Trim().Replace(' ', '|');
            facts.Add($"{subject} exits with {code}");
            facts.AddRange(JsonFacts.Exactly(subject, WithoutRunSuffixes(output), new Regex($@"\.({varying})$")));
        }
        return facts;
    }

    /// <summary>A pod that a session has replaced has a random suffix.</summary>
    static string WithoutRunSuffixes(string output) => Regex.Replace(output, @"(?<=-[0-9a-f]{8}-\d+)-[a-z0-9]{5}\b", "");
}
