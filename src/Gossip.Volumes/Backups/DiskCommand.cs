using System.ComponentModel;
using System.Diagnostics;

namespace Gossip.Volumes.Backups;

/// <summary>A command that works on a whole volume, and so may take hours.</summary>
static class DiskCommand
{
    static readonly TimeSpan Timeout = TimeSpan.FromHours(24);

    /// <exception cref="VolumeException">It is missing, failed, or took too long.</exception>
    public static async Task RunAsync(string program, string[] arguments, CancellationToken cancel)
    {
        var path = InstalledPrograms.Find(program) ?? throw new VolumeException($"{program} is not installed");
        string? firstError = null;
        try
        {
            var exitCode = await ProgramRunner.StreamAsync(
                new ProcessStartInfo(path, arguments), Timeout, ProgramRunner.Text(""), _ => Task.CompletedTask,
                errors => ProgramRunner.ReadLinesAsync(errors, line => firstError ??= line), cancel);
            if (exitCode != 0) throw new VolumeException(firstError ?? $"{program} failed");
        }
        catch (Exception error) when (error is Win32Exception or ProgramTimeoutException)
        {
            throw new VolumeException(error.Message);
        }
    }
}
