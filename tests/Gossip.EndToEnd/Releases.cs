using System.Diagnostics;

namespace Gossip.EndToEnd;

/// <summary>Earlier releases, built from the git history. <c>scripts/build-release-of --list</c> prints those of this run.</summary>
static class Releases
{
    /// <summary>Release 0.6.0. Its nodes run in one cluster with this build, and its manual's programs keep working.</summary>
    public const string Latest = "ee43ce15";

    /// <summary>Release 0.5.0, which is too old to share a cluster with this build.</summary>
    public const string TooOld = "b7796fb5";

    /// <summary>Release 0.3.0, the last with an auction for each pod and with the first layout of volumes.</summary>
    public const string Third = "b01c83d";

    /// <summary>Release 0.1.0, the first with data format 3.</summary>
    public const string First = "b0fb3bb";

    /// <summary>An early build with data format 1. Adopting its running pods cannot be tested with stored data.</summary>
    public const string FormatOne = "ee97c85";

    public static string Repository { get; } = FindRepository();

    /// <summary>The directory that holds the release's <c>gossip</c> and its assemblies. The first call builds it.</summary>
    public static async Task<string> DirectoryAsync(string commit)
    {
        if (commit != Latest) FullRun.Require(FullRun.OldRelease);
        var start = new ProcessStartInfo(Path.Combine(Repository, "scripts", "build-release-of"), [commit])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var build = Process.Start(start)!;
        var (output, error) = (build.StandardOutput.ReadToEndAsync(), build.StandardError.ReadToEndAsync());
        await build.WaitForExitAsync();
        if (build.ExitCode != 0) Assert.Fail(await error);
        return (await output).Trim();
    }

    static string FindRepository()
    {
        for (var directory = new DirectoryInfo(AppContext.BaseDirectory); directory is not null; directory = directory.Parent)
            if (File.Exists(Path.Combine(directory.FullName, "Gossip.sln"))) return directory.FullName;
        throw new InvalidOperationException($"There is no Gossip.sln above {AppContext.BaseDirectory}.");
    }
}
