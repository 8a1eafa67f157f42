using Gossip.Runtimes.Oci.Files;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Oci;

/// <summary>Why a machine cannot run images without an engine.</summary>
/// <param name="Reason">For the node's condition.</param>
sealed record OciProblem(string Reason, string Cause, string Fix)
{
    public string Message => $"images cannot run without an engine: {Cause}. {Fix}";
}

/// <summary>Checks what the OCI runtime needs.</summary>
static class OciSupport
{
    const string RuncFix = "Correct this and restart the node, or install Docker or Podman.";

    /// <summary>What can be told without running anything; null for root on Linux with runc.</summary>
    public static OciProblem? Missing(string? runc) =>
        !OperatingSystem.IsLinux() ? new("NotLinux", "the machine does not run Linux", "Install Docker or Podman.")
        : !Environment.IsPrivilegedProcess ? new("NotRoot", "the node is not root", "Start it as root, or install Docker or Podman.")
        : runc is null ? new("RuncMissing", "runc is not installed", "Install runc, and restart the node.")
        : null;

    /// <summary>Runs a test container, and mounts an overlay where pods would have theirs. Null if both work.</summary>
    /// <param name="data">The node's data directory, which need not exist yet.</param>
    public static OciProblem? Check(string data, string? runc) => Missing(runc) ?? CheckContainer(runc) ?? CheckOverlay(data);

    /// <summary>It comes first: a node that may not mount at all would otherwise blame its data directory.</summary>
    static OciProblem? CheckContainer(string? runc)
    {
        if (Environment.OSVersion.Version < new Version(5, 6))
            return new("KernelTooOld", "the kernel is older than Linux 5.6", "Upgrade it, or install Docker or Podman.");
        if (ImageSelfTest.SupportOf(runc) is not { Problem: { } problem } support) return null;
        return new(support.Fix == IsolationAdvice.LoadOverlay ? "OverlayMissing" : "RuncFailed", problem, support.Fix ?? RuncFix);
    }

    static OciProblem? CheckOverlay(string data)
    {
        var directory = VolumeCalls.RealPath(data);
        while (!Directory.Exists(directory)) directory = Path.GetDirectoryName(directory)!;
        // In the runtime's own directory, if there is one: its next start removes what a crash leaves there.
        var parent = Directory.Exists($"{directory}/oci") ? $"{directory}/oci" : directory;
        var trial = new PodFolder($"{parent}/gossip-trial-{Guid.NewGuid():N}");
        try
        {
            Overlay.Mount($"{trial.Path}/root", [], trial.Path);
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            if (DiskMeter.RoomOf(directory).Free.Value < 1 << 20) return null; // a full disk is no reason to stop the node's pods
            var type = HiddenPaths.MountOf(directory, MountTable.Read()).Type;
            return new("OverlayFailed", type == "overlay"
                ? $"the data directory {data} is itself on overlayfs"
                : $"overlayfs cannot use the data directory {data}, which is on {type} ({error.Message})",
                "Put it on ext4, XFS or Btrfs: mount a volume there, or choose another with --data.");
        }
        finally
        {
            trial.Delete(note: null);
        }
    }
}
