using System.Diagnostics;

namespace Gossip.Runtimes;

/// <summary>Directories that containers have written to.</summary>
static class Directories
{
    /// <summary>A volume may have many millions of files.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromHours(24);

    /// <summary>Deletes one with all that is in it, and follows no link. Nothing may be mounted below it.</summary>
    /// <exception cref="IOException">Some of it remains.</exception>
    public static void Delete(string path)
    {
        try
        {
            if (Directory.Exists(path)) Directory.Delete(path, recursive: true);
        }
        catch (IOException) when (OperatingSystem.IsLinux() && InstalledPrograms.Find("rm") is { } rm)
        {
            // .NET cannot name a file whose name is not UTF-8, or whose path exceeds PATH_MAX.
            ProgramRunner.RunAsync(new ProcessStartInfo(rm, ["-rf", "--", path]), Timeout).GetAwaiter().GetResult();
            if (Directory.Exists(path)) throw;
        }
    }
}
