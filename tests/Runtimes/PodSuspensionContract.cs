using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Tests.Runtimes;

/// <summary>What a pod keeps through a restart of a container, and through a reboot.</summary>
public abstract class PodSuspensionContract : PodVolumesContract
{
    bool RunsImages => Runtime.Classes.Contains(RuntimeNames.Containers);

    [Fact]
    public async Task A_suspended_pod_has_its_last_words_and_goes_on_with_its_volumes()
    {
        var script = $"trap 'echo bye; exit' TERM; echo >>{At("/data")}/runs; echo $(cat {At("/conf")}/text) $(wc -l <{At("/data")}/runs); "
            + "while :; do sleep 0.05; done";
        var launch = With(
            Launch(Shell("main", script) with { Mounts = [new("data", "/data", "", false), new("conf", "/conf", "", true)] }),
            new EmptyDirVolume("data", false, null), new FilesVolume("conf", 0b110_100_100, InMemory: false, []));
        await PrepareAsync(launch, Text("first"));
        await StartAsync(launch);
        await UntilSaidAsync(launch.Pod, "main", "first 1");

        Assert.True(await Runtime.TrySuspendAsync(launch.Pod, Long, default));
        Assert.Equal("first 1\nbye\n", await LogAsync(launch.Pod, "main"));
        Assert.Empty(Reports.All.OfType<PodStopped>());
        await RestartRuntimeAsync();
        Assert.True(Assert.Single(Survivors).IsSuspended);

        await PrepareAsync(launch, Text("second"));
        await StartAsync(launch, attempt: 1);
        Assert.Equal("second 2\n", await UntilSaidAsync(launch.Pod, "main", "second"));
        Assert.Equal("first 1\nbye\n", await LogAsync(launch.Pod, "main", new LogQuery(Previous: true)));
        await RestartRuntimeAsync();
        Assert.Equal((1, null), Survivors[0].Containers.Select(one => (one.Attempt, one.ExitCode)).Single());

        static VolumeFiles Text(string text) => new("conf", [new VolumeFile("text", Encoding.UTF8.GetBytes(text), 0b110_100_100)]);
    }

    [Fact]
    public async Task A_suspended_pod_that_is_stopped_leaves_nothing()
    {
        var launch = await RunUntilReadyAsync(Behaviour.RunsUntilAsked);
        Assert.True(await Runtime.TrySuspendAsync(launch.Pod, TimeSpan.Zero, default));
        await Runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);

        Assert.Single(Reports.All.OfType<PodStopped>());
        Assert.False(await Runtime.TrySuspendAsync(launch.Pod, TimeSpan.Zero, default));
        await RestartRuntimeAsync();
        Assert.Empty(Survivors);
    }

    [Fact]
    public async Task An_attempt_that_a_power_cut_made_the_node_forget_is_run_again()
    {
        var launch = await RunUntilReadyAsync(Behaviour.RunsUntilAsked);
        await Runtime.TrySuspendAsync(launch.Pod, TimeSpan.Zero, default);
        await RestartRuntimeAsync();
        await PrepareAsync(launch);
        await StartAsync(launch);

        Assert.Equal(0, (await Reports.Await<ContainerStarted>()).Attempt);
        await UntilReadyAsync(launch.Pod, "main");
        Assert.Empty(Reports.All.OfType<ContainerExited>());
    }

    [Theory, InlineData("pod"), InlineData("container")]
    public async Task An_images_container_keeps_its_own_files_if_its_pod_asks_for_that(string lifetime)
    {
        var launch = Launch(Shell("main", RunsImages ? "echo >>/runs; echo run $(wc -l </runs)" : "echo run 1"));
        var annotations = Labels.Of((ContainerAnnotations.ImageVolumesKey, lifetime));
        launch = launch with { Template = launch.Template with { Annotations = annotations } };
        string Run(int number) => RunsImages && lifetime == "pod" ? $"run {number}\n" : "run 1\n";

        await PrepareAsync(launch);
        await RunToEndAsync(0);
        await RunToEndAsync(1);
        await RestartRuntimeAsync();
        Assert.Equal(1, Survivors[0].Containers[0].Attempt);
        Assert.Equal(Run(2), await LogAsync(launch.Pod, "main"));
        Assert.Equal(Run(1), await LogAsync(launch.Pod, "main", new LogQuery(Previous: true, Tail: 1)));

        await Runtime.TrySuspendAsync(launch.Pod, TimeSpan.Zero, default);
        await RestartRuntimeAsync();
        await PrepareAsync(launch);
        await RunToEndAsync(2);
        Assert.Equal(Run(3), await LogAsync(launch.Pod, "main"));
        Assert.Equal(Run(2), await LogAsync(launch.Pod, "main", new LogQuery(Previous: true)));

        async Task RunToEndAsync(int attempt)
        {
            await StartAsync(launch, attempt);
            Assert.Equal(0, (await Reports.Await<ContainerExited>(report => report.Attempt == attempt)).ExitCode);
        }
    }
}
