using System.Diagnostics;

namespace Gossip.Runtimes;

/// <summary>Directories that containers have written to.</summary>
static class Directories
{
    /// <summary>Deletes one with all that is in it, and follows no link. Nothing may be mounted below it.</summary>
    /// <exception cref="IOException">Some of it remains.</exception>
    public static void Delete(string path)
    {
        try
        {
            if (Directory.Exists(path)) Directory.Delete(path, recursive: true);
        }
        catch (IOException) when (OperatingSystem.IsLinux() && File.Exists("/bin/rm"))
        {
            // .NET cannot name a file whose name is not UTF-8, or whose path exceeds PATH_MAX.
            using var rm = ChildProcess.Start(new ProcessStartInfo("/bin/rm", ["-rf", "--", path]) { RedirectStandardError = true });
            rm.StandardError.BaseStream.CopyTo(Stream.Null);
            rm.WaitForExit();
            if (Directory.Exists(path)) throw;
        }
    }
}
