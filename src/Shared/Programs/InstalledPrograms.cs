using System.Diagnostics;

namespace Gossip;

/// <summary>
/// Finds the programs that Gossip itself runs. The PATH comes first, so that a node runs the same <c>nft</c> or <c>runc</c> as the shell
/// of whoever started it. The system's directories follow, because the PATH of cron or <c>su</c> lacks some of them.
/// </summary>
static class InstalledPrograms
{
    const UnixFileMode AnyExecute = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    static readonly string[] SystemDirectories = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

    /// <summary>The PATH for a shell or another program that runs programs for us.</summary>
    public static string SearchPath => string.Join(Path.PathSeparator, Directories(Environment.GetEnvironmentVariable("PATH")));

    /// <summary>Replaces an inherited PATH with <see cref="SearchPath"/>. One that was set for the program stays.</summary>
    public static ProcessStartInfo WithSearchPath(ProcessStartInfo start) =>
        WithSearchPath(start, Environment.GetEnvironmentVariable("PATH"));

    internal static ProcessStartInfo WithSearchPath(ProcessStartInfo start, string? inherited)
    {
        start.Environment.TryGetValue("PATH", out var path);
        if (!OperatingSystem.IsWindows() && path == inherited) start.Environment["PATH"] = string.Join(':', Directories(inherited));
        return start;
    }

    /// <summary>The full path; null if the program is not installed.</summary>
    public static string? Find(string program) => Find(program, Environment.GetEnvironmentVariable("PATH"));

    internal static string? Find(string program, string? path) =>
        Directories(path).Select(directory => Path.Combine(directory, program)).FirstOrDefault(CanExecute);

    public static bool CanExecute(string path)
    {
        try
        {
            return File.Exists(path) && (OperatingSystem.IsWindows() || (File.GetUnixFileMode(path) & AnyExecute) != 0);
        }
        catch (Exception broken) when (broken is IOException or UnauthorizedAccessException)
        {
            return false; // It is a link that leads nowhere.
        }
    }

    /// <summary>An empty or relative entry would let root run a file from whatever directory it was started in.</summary>
    static IEnumerable<string> Directories(string? path) =>
        (path ?? "").Split(Path.PathSeparator).Union(SystemDirectories, StringComparer.Ordinal).Where(Path.IsPathFullyQualified);
}
