using System.ComponentModel;
using System.Diagnostics;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Backups;

/// <summary>
/// Freezes file systems through a process of its own, which thaws them when its input ends. So they thaw even if the node is killed.
/// </summary>
static class Freezer
{
    /// <summary>For a node that hangs.</summary>
    const int MaxSeconds = 600;

    /// <summary>It fails if the time ran out, or if somebody else thawed one: the copy is then not of one instant.</summary>
    const string Script = """
        trap '' HUP INT TERM PIPE
        limit=$1; shift
        frozen=0; code=0
        for mount; do fsfreeze --freeze "$mount" || { code=1; break; }; frozen=$((frozen + 1)); done
        if [ $code = 0 ]; then echo frozen; timeout --foreground -s KILL "$limit" cat >/dev/null || code=1; fi
        for mount; do [ $frozen -gt 0 ] || break; frozen=$((frozen - 1)); fsfreeze --unfreeze "$mount" || code=1; done
        exit $code
        """;

    public static bool IsPossible =>
        ((string[])["fsfreeze", "setsid", "timeout", "sh"]).All(tool => InstalledPrograms.Find(tool) is not null);

    /// <summary>No write to one can follow a write that waits at another, so together they are as at one instant.</summary>
    public static async Task WhileFrozenAsync(string[] mounts, Func<CancellationToken, Task> work, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(TimeSpan.FromSeconds(MaxSeconds));
        using var helper = StartHelper(mounts);
        var errors = helper.StandardError.ReadToEndAsync(CancellationToken.None);
        try
        {
            if (await helper.StandardOutput.ReadLineAsync(limit.Token) is not null) await work(limit.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new VolumeException($"the volume was not copied within {MaxSeconds / 60} minutes of its freeze: check the node's disk");
        }
        finally
        {
            helper.CloseInput();
            // The mounts must stay until it has thawed them.
            await helper.WaitForExitAsync(CancellationToken.None);
        }
        if (helper.ExitCode != 0) throw new VolumeException($"the volume did not stay frozen for its copy. {await errors}".Trim());
    }

    /// <summary>For a helper that was killed with the node. The node's own mounts are the only ones that it freezes.</summary>
    public static void ThawLeftovers(VolumeStore store)
    {
        if (!OperatingSystem.IsLinux() || !Directory.Exists(store.WorkDirectory) || InstalledPrograms.Find("fsfreeze") is null) return;
        var own = VolumeCalls.RealPath(store.WorkDirectory) + "/";
        foreach (var mount in MountTable.Read().Where(one => one.Type == "ext4" && one.Path.StartsWith(own, StringComparison.Ordinal)))
            try
            {
                ProgramRunner.Run("fsfreeze", ["--unfreeze", mount.Path], TimeSpan.FromSeconds(5));
            }
            catch (IOException)
            {
                // It was not frozen.
            }
    }

    /// <summary>Never killed, because only it thaws the mounts. Its script has the timeout.</summary>
    static ChildProcess StartHelper(string[] mounts)
    {
        string[] arguments = ["sh", "-c", Script, "gossip-freeze", FormattableString.Invariant($"{MaxSeconds}"), .. mounts];
        try
        {
            return ChildProcess.Start(new ProcessStartInfo(InstalledPrograms.Find("setsid")!, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["PATH"] = InstalledPrograms.SearchPath },
            });
        }
        catch (Win32Exception unstarted)
        {
            throw new VolumeException(unstarted.Message);
        }
    }
}
