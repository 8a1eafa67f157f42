using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Gossip.Cli.Display;
using Gossip.Core.Pods;

namespace Gossip.Cli;

/// <summary>
/// Tells a shutdown of the machine from a stop of the node alone, and performs the former. Service managers send SIGTERM for both, so
/// they are asked. Scripts send SIGPWR.
/// </summary>
sealed class MachineShutdownWatch : IDisposable
{
    const PosixSignal PowerSignal = (PosixSignal)30; // SIGPWR
    const string OpenRcLevel = "/run/openrc/softlevel";

    /// <summary>What systemd gives any process at the end of a shutdown.</summary>
    static readonly TimeSpan ExtendedGrace = TimeSpan.FromSeconds(90);

    /// <summary>After the pods' grace. With the default of 32 s, these end within the service's stop timeout of 60 s.</summary>
    static readonly TimeSpan VolumeTimeout = TimeSpan.FromSeconds(12), GoodbyeTimeout = TimeSpan.FromSeconds(8);

    static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(3);

    public static readonly TimeSpan MaxDuration = QueryTimeout + ExtendedGrace + VolumeTimeout + GoodbyeTimeout;

    readonly CancellationTokenSource stopped;
    readonly PosixSignalRegistration? registration;
    volatile bool isSignalled;

    /// <param name="stop">Cancels <see cref="Token"/> as well.</param>
    public MachineShutdownWatch(CancellationToken stop)
    {
        stopped = CancellationTokenSource.CreateLinkedTokenSource(stop);
        if (OperatingSystem.IsLinux()) registration = PosixSignalRegistration.Create(PowerSignal, OnSignal);
    }

    public CancellationToken Token => stopped.Token;

    public async Task<bool> IsShuttingDownAsync()
    {
        if (isSignalled) return true;
        try
        {
            if (File.Exists(OpenRcLevel)) return (await File.ReadAllTextAsync(OpenRcLevel)).Trim() == "shutdown";
            if (!Directory.Exists("/run/systemd/system") || InstalledPrograms.Find("systemctl") is not { } systemctl) return false;
            var state = await ProgramRunner.RunAsync(new ProcessStartInfo(systemctl, ["is-system-running"]), QueryTimeout);
            return state.Output.Trim() == "stopping";
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException or Win32Exception)
        {
            Output.Note($"warning: cannot tell whether the machine is shutting down, so the pods keep running: {failed.Message}");
            return false;
        }
    }

    /// <summary>Stops the pods, waits for the handover of the volumes, and stops the node. No step can hold up the machine.</summary>
    public static async Task ShutDownAsync(GossipNode node)
    {
        var request = new AnnounceShutdown();
        if (ServiceManager.TryExtendStop(MaxDuration + TimeSpan.FromSeconds(10))) request = request with { MaxGrace = ExtendedGrace };

        using var timeout = new CancellationTokenSource(request.MaxGrace + VolumeTimeout);
        var step = "pods are still running";
        try
        {
            await node.AskAsync(request, timeout.Token);
            await node.AskAsync(new AwaitPodShutdown(), timeout.Token);
            step = "replicated volumes are still in use";
            if (node.Current?.Volumes is { } volumes) await volumes.WaitUntilReleasedAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            Output.Note($"warning: the machine's shutdown cannot wait any longer, and {step}");
        }

        using var goodbye = new CancellationTokenSource(GoodbyeTimeout);
        await Task.WhenAll(SyncAsync(), node.StopAsync(goodbye.Token));
    }

    public void Dispose()
    {
        registration?.Dispose();
        stopped.Dispose();
    }

    /// <summary>A script may cut the power next, and local volumes can be file systems of their own.</summary>
    static async Task SyncAsync()
    {
        try
        {
            await Task.Run(() => ProgramRunner.Run("sync", [], GoodbyeTimeout));
        }
        catch (IOException failed)
        {
            Output.Note($"warning: the pods' last writes may not be on the disk yet: {failed.Message}");
        }
    }

    void OnSignal(PosixSignalContext signal)
    {
        signal.Cancel = true;
        isSignalled = true;
        _ = stopped.CancelAsync();
    }
}
