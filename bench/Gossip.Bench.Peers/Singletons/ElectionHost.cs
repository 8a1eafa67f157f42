using System.Runtime.InteropServices;
using Gossip.Bench.Peers.Locks;

namespace Gossip.Bench.Peers.Singletons;

/// <summary>Leader election by DistributedLock: every host waits for one lock, and its holder releases it on SIGTERM.</summary>
static class ElectionHost
{
    public static async Task RunAsync(string[] args)
    {
        var leadership = await PeerLocks.OpenAsync(args);
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal =>
        {
            signal.Cancel = true;
            stopped.TrySetResult();
        });
        await await Task.WhenAny(SingletonBench.ServeAsync(), LeadAsync());

        async Task LeadAsync()
        {
            await using var held = await leadership.AcquireAsync();
            SingletonBench.OnStarted();
            await stopped.Task;
        }
    }
}
