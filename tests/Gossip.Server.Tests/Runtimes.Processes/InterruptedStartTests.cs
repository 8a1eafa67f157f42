using System.Diagnostics;
using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;
using Gossip.Tests.Runtimes;

namespace Gossip.Runtimes.Processes.Tests;

/// <summary>runc is killed after it has created a container, and before it has started it.</summary>
[SystemTest]
public sealed class InterruptedStartTests : IAsyncLifetime
{
    // Only pods are started with --detach, so the runtime's test container runs as usual.
    const string Script = """
        #!/bin/sh
        [ "$4" = --detach ] || exec RUNC "$@"
        state=$2
        shift 4
        RUNC --root "$state" create --pid-file "$0.pid" "$@" && echo $$ >"$0.new" && mv "$0.new" "$0.created" && exec sleep 1000
        """;

    readonly DirectoryInfo data = Directory.CreateTempSubdirectory("gossip-interrupted-");

    string Runc => Path.Combine(data.FullName, "runc");

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(IsolationTools.Runc is null, "runc is missing: run scripts/install-test-tools");
        var script = Script.Replace("RUNC", IsolationTools.Runc, StringComparison.Ordinal);
        // Written by another process: a file that this one has open for writing while it forks cannot be executed.
        using var writer = Process.Start("sh", ["-c", "echo \"$1\" >$0; chmod +x $0", Runc, script]);
        await writer.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await ProcessPodRuntime.EndAllAsync(data.FullName);
        data.Delete(recursive: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_start_fails_and_leaves_no_process(bool isKilledByLease)
    {
        var plain = IsolatedPod.Of("exec sleep 1000");
        var launch = plain with { Template = plain.Template with { IsSingleton = isKilledByLease } };
        var options = new ProcessRuntimeOptions(Path.Combine(data.FullName, "pods"), NodeId.Of(data.Name))
        {
            Isolation = ProcessIsolation.Namespaces,
            Runc = Runc,
        };
        var reports = new Reports();
        await using var runtime = new ProcessPodRuntime(options);
        await runtime.AdoptAsync(reports, default);
        await runtime.PrepareAsync(launch, [], default);
        runtime.Lease(launch.Pod, () => TimeSpan.FromHours(1));
        var start = runtime.StartContainerAsync(launch.Pod, ContainerStart.Bare("main", 0), default);
        using var timeout = new CancellationTokenSource(TestTimeout.Hang);
        while (!File.Exists($"{Runc}.created")) await Task.Delay(20, timeout.Token);
        var init = ReadPid($"{Runc}.pid");

        if (isKilledByLease) runtime.Lease(launch.Pod, () => TimeSpan.Zero);
        else Libc.Signal(ReadPid($"{Runc}.created"), Libc.Kill);

        await reports.Await<ContainerNotStarted>();
        await start;
        while (ProcessTable.Find(init) is { IsAlive: true }) await Task.Delay(20, timeout.Token);
    }

    static int ReadPid(string path) => int.Parse(File.ReadAllText(path), CultureInfo.InvariantCulture);
}
