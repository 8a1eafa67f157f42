using System.Globalization;

namespace Gossip.Mutants;

/// <summary>The table: mutant, by which law or test, after how many runs.</summary>
internal static class Report
{
    const string Survived = "NOT CAUGHT";

    public static string Line(Outcome outcome, bool withTime = false)
    {
        var by = outcome.Caught ?? (outcome.IsCut ? "no time left" : Survived);
        var after = outcome.Runs is { } runs ? runs.ToString(CultureInfo.InvariantCulture) : "";
        var line = string.Create(CultureInfo.InvariantCulture, $"{Head(outcome.Mutant)}{after,4}  {by}");
        return withTime ? $"{line}  [{(int)outcome.Took.TotalSeconds} s]" : line;
    }

    public static string Sum(IReadOnlyCollection<Outcome> outcomes)
    {
        var caught = outcomes.Where(outcome => outcome.Caught is not null).ToArray();
        var simulated = caught.Count(outcome => outcome.Runs is not null);
        return string.Create(CultureInfo.InvariantCulture,
            $"{caught.Length} of {outcomes.Count} mutants caught, {simulated} by the simulator, {caught.Length - simulated} by tests");
    }

    /// <summary>What a table says of the mutants that there are now.</summary>
    public static Dictionary<Mutant, Outcome> Read(string path)
    {
        var lines = File.Exists(path) ? File.ReadAllLines(path) : [];
        return (from mutant in AllMutants.List
                from line in lines.Where(line => line.StartsWith(Head(mutant), StringComparison.Ordinal)).Take(1)
                let rest = line[Head(mutant).Length..]
                where rest[6..] != Survived
                select new Outcome(
                    mutant, rest[6..], int.TryParse(rest[..4], CultureInfo.InvariantCulture, out var runs) ? runs : null, default))
            .ToDictionary(outcome => outcome.Mutant);
    }

    public static void Write(string path, Dictionary<Mutant, Outcome> known)
    {
        Outcome[] outcomes = [.. AllMutants.List.Where(known.ContainsKey).Select(mutant => known[mutant])];
        File.WriteAllLines(
            path, [$"{"layer",-12} {"mutant",-64} runs  caught by", .. outcomes.Select(one => Line(one)), "", Sum(outcomes)]);
    }

    static string Head(Mutant mutant) => $"{mutant.Layer,-12} {mutant.Name,-64} ";
}
