using System.CommandLine;
using Gossip.Cli.Backups;
using Gossip.Cli.Client;
using Gossip.Core.Backups;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Verbs;

/// <summary>Names a restic repository, its credentials and its retention. The nodes add what is saved in the cluster.</summary>
sealed class RepositoryOptions
{
    /// <summary>Until the first progress arrives, the node may have to find one that responds.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    readonly Option<string?> repository = new("--repository")
    {
        Description = "A restic repository: a directory on the nodes, or s3:https://HOST/BUCKET; default: the saved one",
    };

    readonly Option<string?> passwordFile = new("--password-file")
    {
        Description = "A file with the repository's password; default: $RESTIC_PASSWORD, then the saved one",
    };

    readonly Option<string?> envFile = new("--env-file")
    {
        Description = "A file with the AWS_* variables for S3, as NAME=VALUE lines; default: the environment",
    };

    readonly Option<int?>[] keep;

    public RepositoryOptions(Command command, bool hasRetention = false)
    {
        keep = !hasRetention ? [] : [.. BackupSettings.KeepKeys.Zip(["", "hours", "days", "weeks", "months", "years"], (key, periods) =>
            new Option<int?>($"--{key}")
            {
                Description =
                    periods.Length == 0 ? "Keep this many of the latest backups" : $"Keep one backup for each of this many {periods}",
            })];
        foreach (var option in All) command.Add(option);
    }

    IEnumerable<Option> All => [repository, passwordFile, envFile, .. keep];

    /// <summary>The name of one that the user passed; null for none.</summary>
    public string? FirstGiven(ParseResult parsed) => All.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false })?.Name;

    /// <summary>As <c>NAMESPACE/NAME</c>.</summary>
    public static string[] Claims(IEnumerable<string> names) =>
        [.. names.Select(name => name.Contains('/', StringComparison.Ordinal) ? name : $"default/{name}")];

    public bool HasRepository(ParseResult parsed) => parsed.GetValue(repository) is not null;

    public BackupClient Connect(ParseResult parsed, NodeClient node, bool isQuiet, string schedule = "")
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal) { [BackupSchedule.Key] = schedule };
        if (parsed.GetValue(repository) is { } named)
        {
            // Something with a colon is restic's name for another kind of storage, which the node rejects.
            if (named.Length == 0) throw new CliFailure("--repository is empty: name a directory, or s3:https://HOST/BUCKET", 2);
            var isRelative = !named.StartsWith('/') && !named.Contains(':', StringComparison.Ordinal);
            values[BackupSettings.RepositoryKey] = Path.TrimEndingDirectorySeparator(isRelative ? Path.GetFullPath(named) : named);
            values[BackupSettings.PasswordKey] = Environment.GetEnvironmentVariable("RESTIC_PASSWORD") ?? "";
            if (named.StartsWith("s3:", StringComparison.Ordinal) && parsed.GetValue(envFile) is null)
                foreach (var name in BackupSettings.Variables) values[name] = Environment.GetEnvironmentVariable(name) ?? "";
        }
        if (parsed.GetValue(passwordFile) is { } file)
            // restic trims a password file too, so the same file works with both.
            values[BackupSettings.PasswordKey] = SecretFile.ReadAll(file, $"--password-file {file}", "it decrypts every backup").Trim()
                is { Length: > 0 } password ? password : throw new CliFailure($"--password-file {file} is empty", 2);
        if (parsed.GetValue(envFile) is { } variables) ReadVariables(variables, values);
        foreach (var option in keep)
            if (parsed.GetValue(option) is { } count) values[option.Name[2..]] = FormattableString.Invariant($"{count}");
        return new BackupClient(node, new BackupSettings(values), isQuiet);
    }

    static void ReadVariables(string file, Dictionary<string, string> values)
    {
        foreach (var (index, line) in SecretFile.ReadAll(file, $"--env-file {file}", "it has credentials").Split('\n').Index())
        {
            if (line.Trim() is "" or ['#', ..]) continue;
            var pair = line.Split('=', 2, StringSplitOptions.TrimEntries);
            var name = pair[0].Split(' ') is ["export", var exported] ? exported : pair[0];
            values[name] = pair.Length == 2 && BackupSettings.Variables.Contains(name)
                ? pair[1].Trim('"', '\'')
                : throw new CliFailure(
                    $"--env-file {file}: line {index + 1} must set one of {string.Join(", ", BackupSettings.Variables)}", 2);
        }
    }
}
