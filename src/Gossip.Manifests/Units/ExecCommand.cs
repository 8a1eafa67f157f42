using System.Text.RegularExpressions;

namespace Gossip.Formats.Units;

/// <summary>One command of an <c>Exec</c> setting. Its variables, and the machine's specifiers, are expanded when it starts.</summary>
/// <param name="Phase">Such as <c>ExecStartPre</c>.</param>
/// <param name="Prefixes">Of <c>-@:+!</c>.</param>
/// <param name="Words">The program and its arguments, with a percent sign as <c>%%</c>.</param>
sealed partial record ExecCommand(string Phase, string Prefixes, IReadOnlyList<string> Words)
{
    public static readonly string[] Phases = ["ExecCondition", "ExecStartPre", "ExecStart", "ExecStartPost", "ExecStop", "ExecStopPost"];

    public static List<ExecCommand> AllOf(Unit unit) =>
        [.. Phases.SelectMany(phase => unit.All(phase)).SelectMany(entry => Read(unit, entry))];

    /// <summary>A lone semicolon separates commands, and <c>\;</c> is one as an argument.</summary>
    static IEnumerable<ExecCommand> Read(Unit unit, UnitEntry entry)
    {
        List<List<string>> lines = [[]];
        foreach (var word in unit.Split(entry))
        {
            if (word.Raw == ";") lines.Add([]);
            else lines[^1].Add(word.Raw == "\\;" ? ";" : word.Text);
            if (word.Raw is "|" or "||" or "&&" or "&" or "<" or ['>', ..] or ['2', '>', ..])
                unit.Warn(entry, $"passes {word.Raw} as an argument, as systemd does: use /bin/sh -c '…' for shell syntax");
        }
        if (ContainerStart().IsMatch(entry.Value))
            unit.Warn(entry, "starts a container that lives outside the unit's pod, so limits do not apply to it and it can outlive "
                + "the unit: a Compose file or a manifest runs it under Gossip");
        foreach (var words in lines.Where(words => words.Count > 0))
        {
            var prefixes = Prefix().Match(words[0]).Value;
            words[0] = words[0][prefixes.Length..];
            string[] expanded = [.. words.Select(word => unit.Expand(entry, word, forRunner: true) ?? "invalid")];
            if (!IsProgram(expanded[0])) unit.Invalid(entry, words[0], "an absolute path or a program's name");
            else if (prefixes.Contains('@', StringComparison.Ordinal) && words.Count < 2)
                unit.Error(entry, "has @, so it needs an argv[0]");
            else yield return new ExecCommand(entry.Key, prefixes, expanded);
        }
    }

    static bool IsProgram(string path) => path is not ("" or "." or ".." or [.., '/'])
        && (path[0] == '/' || !path.Contains('/', StringComparison.Ordinal))
        && !path.Any(c => char.IsControl(c) || c is '"' or '\'' or '\\');

    /// <summary>Each prefix once, in any order, and only one of those that keep privileges.</summary>
    [GeneratedRegex(@"\A(?:(?(1)(?!)|(-))|(?(2)(?!)|(@))|(?(3)(?!)|(:))|(?(4)(?!)|(\+|!!?)))*")]
    private static partial Regex Prefix();

    [GeneratedRegex(@"\b(docker|podman)\s+(container\s+)?(run|start|compose)\b|\bdocker-compose\s")]
    private static partial Regex ContainerStart();
}
