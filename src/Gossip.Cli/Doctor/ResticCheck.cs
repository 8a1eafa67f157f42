using Gossip.Cli.Setup;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Doctor;

/// <summary>Whether a node on this machine could save and restore its volumes.</summary>
static class ResticCheck
{
    const string Name = "backups";
    const string Upgrade = "Install a current one from https://restic.net.";

    public static async Task<Finding> RunAsync()
    {
        if (ResticRunner.Installed is not { } program) return Of(null);
        try
        {
            return Of(await SystemCommand.RunAsync(program, "version"));
        }
        catch (CliFailure failed)
        {
            return Finding.Warning(Name, $"{program} does not run: {failed.Message}", Upgrade);
        }
    }

    /// <param name="output">Of <c>restic version</c>; null if it is not installed.</param>
    public static Finding Of(string? output) => output is null
        ? Finding.Warning(Name, "restic is not installed, so volumes here cannot be backed up", "Run 'apt install restic', or the like.")
        : Restic.VersionOf(output) switch
        {
            null => Finding.Warning(Name, "restic does not tell its version", Upgrade),
            { Major: 0, Minor: < 14 } old => Finding.Warning(Name, $"restic {old} cannot open the repositories of 0.14 and later", Upgrade),
            var version => Finding.Ok(Name, $"restic {version}"),
        };
}
