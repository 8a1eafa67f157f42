using Gossip.Cli.Display;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking;
using Gossip.Node;
using Gossip.Runtimes.Processes;

namespace Gossip.Cli.Setup;

/// <summary>
/// Removes a node from this machine, all but its files. A running node announces its departure and cleans up after itself. Whatever is
/// left then, as after a crash, is removed from here.
/// </summary>
static class NodeTeardown
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    static readonly NodeAddress Loopback = NodeAddress.V4(0x7F000001, 0);

    /// <summary>Deep enough for a pod's record, <c>pods/RUN/pod.json</c>.</summary>
    static readonly EnumerationOptions PodRecords = new()
    {
        RecurseSubdirectories = true,
        MaxRecursionDepth = 2,
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    public static async Task RunAsync(InstalledNode node, NodeService service)
    {
        var marker = NodePaths.LeaveMarker(node.Data);
        if (service.IsRunning) OwnerOnly.Write(marker, "");
        await service.StopAsync();
        if (File.Exists(marker)) File.Delete(marker);
        await service.UninstallAsync();

        var facts = new RuntimeFacts(node.Data, NodeId.Of(node.Name), Loopback, [], _ => { });
        if (Directory.Exists(node.Data)) await StopPodsAsync(node, facts);
        if (!await Volumes.Replication.ReplicationFeature.RemoveAllAsync(node.Data))
            Output.Note("warning: a replicated volume could not be flushed, so its copy here may lack writes that were not synced");
        if (Environment.IsPrivilegedProcess && !node.IsWitness && node.Flags["--network"] is null or "auto" or "kernel")
            await RemoveNetworkAsync(facts);
    }

    static async Task StopPodsAsync(InstalledNode node, RuntimeFacts facts)
    {
        if (Directory.EnumerateFiles(node.Data, "pod.json", PodRecords).Any())
        {
            var options = SetupPlan.Validate(node.Flags.Only("--docker", "--podman", "--oci", "--process-isolation").Words).Options;
            foreach (var create in options.Runtimes)
            {
                await using var runtime = create(facts);
                using var timeout = new CancellationTokenSource(Timeout);
                try
                {
                    if (runtime is not null) await AbandonedNodes.EndAsync(runtime, timeout.Token);
                }
                catch (Exception error) when (error is not OutOfMemoryException) // an engine's client throws many kinds
                {
                    Output.Note($"warning: {runtime!.Classes[0]} pods may still be running: {error.Message}");
                }
            }
        }
        // A crash can leave a pod's processes or mounts without its record.
        if (((string[])["pods", "oci"]).Any(root => DataDirectory.Entries(Path.Combine(node.Data, root)).OfType<DirectoryInfo>().Any())
            && !await ProcessPodRuntime.EndAllAsync(node.Data))
            Output.Note("warning: a pod's process is stuck in the kernel and did not end");
    }

    /// <summary>Takes the machine's network over, which fails if another node on this machine uses it, and then removes it.</summary>
    static async Task RemoveNetworkAsync(RuntimeFacts facts)
    {
        if (MachineNetwork.OnThisMachine()(facts) is not { } network) return;
        var applied = network.Apply(new NetworkPlan([], [], [], []));
        if (await Task.WhenAny(applied, Task.Delay(Timeout)) != applied)
            Output.Note($"warning: network rules and devices may remain: {network.Trouble}");
        await network.RemoveAsync();
    }
}
