using System.Threading.Channels;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Tests.Runtimes;

namespace Gossip.Runtimes.Processes.Tests;

/// <summary>Counts this process's open files, so no other test may run meanwhile.</summary>
[CollectionDefinition(nameof(DescriptorTests), DisableParallelization = true)]
[Collection(nameof(DescriptorTests))]
public sealed class DescriptorTests
{
    [Fact]
    public Task Access_to_a_plain_pod_leaves_no_descriptor_open() => CheckAsync(ProcessIsolation.None);

    [Fact, SystemTest]
    public Task Access_to_an_isolated_pod_leaves_no_descriptor_open() => CheckAsync(ProcessIsolation.Namespaces);

    static async Task CheckAsync(ProcessIsolation isolation)
    {
        TestSystem.RequireLinux(TestSystem.ProcessPods);
        var data = Directory.CreateTempSubdirectory("gossip-descriptors-");
        var options = new ProcessRuntimeOptions(data.FullName, NodeId.Of("node-1")) { Isolation = isolation };
        await using var runtime = new ProcessPodRuntime(options);
        await runtime.AdoptAsync(new Reports(), default);
        var before = Pipes();
        Assert.True(GC.TryStartNoGCRegion(200 << 20)); // a collection would close what was leaked
        try
        {
            await UsePodAsync(runtime);
            Assert.Empty(Pipes().Except(before));
        }
        finally
        {
            GC.EndNoGCRegion();
            await ProcessPodRuntime.EndAllAsync(data.FullName);
            data.Delete(recursive: true);
        }
    }

    static async Task UsePodAsync(ProcessPodRuntime runtime)
    {
        var launch = IsolatedPod.Of(["sleep", "1000"]);
        launch = launch with { Template = launch.Template with { Containers = [launch.Template.Containers[0] with { Stdin = true }] } };
        await runtime.PrepareAsync(launch, [], default);
        await runtime.StartContainerAsync(launch.Pod, ContainerStart.Bare("main", 0), default);
        var running = Pipes();
        foreach (var isTerminal in (bool[])[false, true])
        {
            Assert.Equal(0, await runtime.ExecAsync(launch.Pod, "main", ["true"], Console(isTerminal, Stream.Null), default));
            using var leave = new CancellationTokenSource();
            var said = new Said();
            var left = runtime.ExecAsync(launch.Pod, "main", ["sh", "-c", "echo up; sleep 1000"], Console(isTerminal, said), leave.Token);
            await said.UntilAsync("up");
            await leave.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => left);
            // What it leaves behind holds its outputs open.
            const string Daemon = "trap '' HUP; sleep 1000 &";
            await runtime.ExecAsync(launch.Pod, "main", ["sh", "-c", Daemon], Console(isTerminal, Stream.Null), default);
        }
        using (var detach = new CancellationTokenSource())
        {
            var unread = new PodConsole(new MemoryStream(new byte[1 << 20]), Stream.Null, Stream.Null, null);
            var attached = runtime.AttachAsync(launch.Pod, "main", unread, detach.Token);
            await detach.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => attached);
        }
        await runtime.CopyOutAsync(launch.Pod, "main", "/etc/passwd", Stream.Null, default);
        Assert.Empty(Pipes().Except(running));
        await runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);
    }

    static PodConsole Console(bool isTerminal, Stream output) =>
        new(null, output, Stream.Null, isTerminal ? Channel.CreateUnbounded<TerminalSize>().Reader : null);

    /// <summary>Pipes, terminals and files of pods, each with its number. Assemblies are loaded at any time, and stay open.</summary>
    static List<string> Pipes() =>
    [
        .. from entry in new DirectoryInfo("/proc/self/fd").GetFiles()
           let target = entry.LinkTarget ?? ""
           where target.StartsWith("pipe:", StringComparison.Ordinal) || target.EndsWith("ptmx", StringComparison.Ordinal)
               || target.Contains("gossip-descriptors-", StringComparison.Ordinal)
           select $"{entry.Name} {target}",
    ];
}
