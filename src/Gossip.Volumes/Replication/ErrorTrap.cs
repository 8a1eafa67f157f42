namespace Gossip.Volumes.Replication;

/// <summary>Sets <see cref="QemuArguments.TrapErrors"/> where it can. Fedora and RHEL build QEMU without traces to a file.</summary>
static class ErrorTrap
{
    public const string Missing = "a disk error under a replica on this node would fail its pods' writes and restart them. "
        + "To prevent that, use Linux 5.6 or later and a QEMU with the log trace backend, as on Debian";

    /// <param name="start">Starts the replica daemon with these further arguments.</param>
    public static async Task<(Daemon Daemon, bool IsSet)> StartAsync(Func<string[], Task<Daemon>> start)
    {
        try
        {
            var daemon = await start(QemuArguments.TrapErrors);
            return (daemon, DaemonTuning.KillOnInput(daemon));
        }
        catch (VolumeException failed) when (RejectsTraceFile(failed))
        {
            return (await start([]), false);
        }
    }

    /// <summary>Tries qemu-io, which comes from the same build as the daemon, and ends by itself.</summary>
    /// <exception cref="IOException">It failed for another reason.</exception>
    public static bool IsSupported()
    {
        try
        {
            ProgramRunner.Run(ReplicaPrograms.QemuIo, ["--trace", "file=/dev/null", "-c", "help"], TimeSpan.FromSeconds(30));
            return Environment.OSVersion.Version >= new Version(5, 6);
        }
        catch (IOException failed) when (RejectsTraceFile(failed))
        {
            return false;
        }
    }

    static bool RejectsTraceFile(IOException failed) =>
        failed.Message.Contains("not supported by the selected tracing backend", StringComparison.Ordinal);
}
