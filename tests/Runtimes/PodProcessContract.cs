using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Tests.Runtimes;

/// <summary>
/// What a runtime promises whose pods are more than the node's own code: each has an address of its own, can be killed,
/// and outlives the node's process, to be adopted by its next life.
/// </summary>
public abstract class PodProcessContract : PodAccessContract
{
    private protected override ContainerSpec Container(string name, Behaviour behaviour) => Shell(name, behaviour switch
    {
        Behaviour.RunsUntilAsked => "trap 'exit 143' TERM; echo ready; while :; do sleep 0.05; done",
        Behaviour.IgnoresBeingAsked => "trap '' TERM; echo ready; while :; do sleep 1000; done",
        Behaviour.Succeeds => "exit 0",
        _ => "exit 3",
    });

    private protected override Task UntilReadyAsync(PodRun pod, string container) => UntilSaidAsync(pod, container, "ready\n");

    [Fact]
    public async Task With_stdinOnce_a_container_reads_the_end_of_its_input_also_after_a_restart_of_the_node()
    {
        var launch = Launch(Shell("main", "echo ready; cat; echo end") with { Stdin = true, StdinOnce = true });
        await PrepareAsync(launch);
        await StartAsync(launch);
        await UntilReadyAsync(launch.Pod, "main");
        await RestartRuntimeAsync();
        var output = new Said();

        await Runtime.AttachAsync(launch.Pod, "main", new PodConsole(new MemoryStream("one\n"u8.ToArray()), output, output, null), default)
            .WaitAsync(TimeSpan.FromSeconds(60));

        Assert.Equal("one\nend\n", output.Text);
        Assert.Equal(0, (await Reports.Await<ContainerExited>()).ExitCode);
    }

    [Fact]
    public async Task Containers_that_share_processes_can_signal_each_other_and_end_one_by_one()
    {
        var launch = Launch(
            Shell("one", "trap 'echo reloaded' HUP; read pid _ </proc/self/stat; echo $pid; echo ready; while :; do sleep 0.05; done"),
            Container("two", Behaviour.RunsUntilAsked));
        launch = launch with { Template = launch.Template with { SharesProcesses = true } };
        await PrepareAsync(launch);
        await StartAsync(launch);
        var pid = (await UntilSaidAsync(launch.Pod, "one", "ready\n")).Split('\n')[0];
        await UntilReadyAsync(launch.Pod, "two");

        Assert.Equal(0, await RunInAsync(launch.Pod, "two", $"kill -HUP {pid}"));
        await UntilSaidAsync(launch.Pod, "one", "reloaded\n");
        await Runtime.StopContainerAsync(launch.Pod, "two", attempt: 0, Long, default);
        Assert.Equal("two", (await Reports.Await<ContainerExited>()).Container);
        Assert.Equal(0, await RunInAsync(launch.Pod, "one", $"kill -0 {pid}"));
    }

    [Fact]
    public async Task One_container_is_stopped_and_the_others_run_on()
    {
        var launch = Launch(Container("one", Behaviour.RunsUntilAsked), Container("two", Behaviour.RunsUntilAsked));
        await PrepareAsync(launch);
        await StartAsync(launch);
        await UntilReadyAsync(launch.Pod, "one");
        await UntilReadyAsync(launch.Pod, "two");
        await Runtime.StopContainerAsync(launch.Pod, "one", attempt: 0, Long, default);

        Assert.Equal("one", (await Reports.Await<ContainerExited>()).Container);
        Assert.Equal(0, await RunInAsync(launch.Pod, "two", "true"));
    }

    [Fact]
    public async Task A_container_that_ignores_being_stopped_is_killed_after_its_grace_and_its_pod_stays()
    {
        var launch = await RunUntilReadyAsync(Behaviour.IgnoresBeingAsked);
        await Runtime.StopContainerAsync(launch.Pod, "main", attempt: 0, Short, default);

        Assert.Equal(137, (await Reports.Await<ContainerExited>()).ExitCode);
        Assert.Empty(Reports.All.OfType<PodStopped>());
    }

    [Fact]
    public async Task Stopping_an_attempt_that_is_over_leaves_the_present_one_alone()
    {
        var launch = await RunAsync(Behaviour.Fails);
        await Reports.Await<ContainerExited>();
        await Runtime.StopContainerAsync(launch.Pod, "main", attempt: 0, Long, default);
        await Runtime.StopContainerAsync(launch.Pod, "other", attempt: 0, Long, default);

        Assert.Single(Reports.All.OfType<ContainerExited>());
    }

    [Fact]
    public async Task A_container_that_comes_later_sees_the_processes_of_another_and_is_adopted_with_it()
    {
        var launch = await RunUntilReadyAsync(Behaviour.RunsUntilAsked);
        var look = Shell("look", "cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\\0' ' '; echo; echo looked; sleep 1000") with
        {
            Role = ContainerRole.Ephemeral, Target = "main",
        };
        await Runtime.StartContainerAsync(launch.Pod, ContainerStart.Bare("look", 0) with { Added = look }, default);
        await UntilSaidAsync(launch.Pod, "look", "looked\n");
        Assert.Contains("exit 143", await LogAsync(launch.Pod, "look"), StringComparison.Ordinal); // of what the other one runs

        await RestartRuntimeAsync();
        var running = Survivors.Single(survivor => survivor.Launch.Pod == launch.Pod).Containers.Where(one => one.ExitCode is null);
        Assert.Equal(["look", "main"], running.Select(one => one.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_container_gets_the_variables_it_was_started_with()
    {
        var launch = Launch(Shell("main", "echo \"$GREETING|$EMPTY|\"") with { Environment = [new("GREETING", "hello you", null), new("EMPTY", "", null)] });
        await PrepareAsync(launch);
        await StartAsync(launch);
        await Reports.Await<ContainerExited>();

        Assert.Equal("hello you||\n", await LogAsync(launch.Pod, "main"));
    }

    [Fact]
    public async Task Opening_an_output_by_its_name_keeps_the_log_so_far()
    {
        var launch = Launch(Shell("main", "echo one; echo two >/dev/stdout; echo three | tee /dev/stdout; echo four >/dev/stderr"));
        await PrepareAsync(launch);
        await StartAsync(launch);
        await Reports.Await<ContainerExited>();

        Assert.Equal("one\ntwo\nthree\nthree\nfour\n", await LogAsync(launch.Pod, "main"));
    }

    /// <summary>Shells have an echo of their own, and say so when they are asked where it is.</summary>
    [Fact]
    public async Task A_command_that_shells_have_built_in_is_the_program_of_that_name()
    {
        var launch = Launch(Shell("main", "") with { Command = ["echo", "hi"] });
        await PrepareAsync(launch);
        await StartAsync(launch);

        Assert.Equal(0, (await Reports.Await<ContainerExited>()).ExitCode);
        Assert.Equal("hi\n", await LogAsync(launch.Pod, "main"));
    }

    /// <summary>A shell between the node and the program would drop some names, and overwrite those of its own variables.</summary>
    [Fact]
    public async Task Programs_get_variables_of_any_name_also_those_run_beside()
    {
        const string Tell = @"tr '\0' '\n' </proc/self/environ; echo told";
        string[] names = ["log-level", "input", "folder", "program", "attempt", "work"];
        var launch = Launch(Shell("main", Tell + "; sleep 1000") with
        {
            Environment = [new("http.port", "80 81", null), .. names.Select(name => new EnvironmentVariable(name, "mine", null))],
        });
        await PrepareAsync(launch);
        await StartAsync(launch);
        var said = await UntilSaidAsync(launch.Pod, "main", "told\n");
        var beside = new MemoryStream();
        await RunInAsync(launch.Pod, "main", Tell, beside);

        foreach (var told in (string[])[said, System.Text.Encoding.UTF8.GetString(beside.ToArray())])
        {
            Assert.Contains("http.port=80 81\n", told, StringComparison.Ordinal);
            Assert.All(names, name => Assert.Contains($"{name}=mine\n", told, StringComparison.Ordinal));
            Assert.Contains($"HOSTNAME={launch.Name}\n", told, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("/dev/termination-log", "echo by file > {0}; exit 3", "by file")]
    [InlineData("/tmp/last", "echo by its own file > {0}", "by its own file")]
    [InlineData("/dev/termination-log", "echo in its log; exit 3", "in its log")]
    [InlineData("/dev/termination-log", "echo in its log, and all is well", "")]
    public async Task An_end_comes_with_the_last_words_of_the_container(string path, string script, string expected)
    {
        var launch = Launch(Shell("main", string.Format(CultureInfo.InvariantCulture, script, At(path))) with
        {
            MessagePath = path, LogIsMessage = true,
        });
        await PrepareAsync(launch);
        await StartAsync(launch);

        Assert.Equal(expected, (await Reports.Await<ContainerExited>()).Message);
    }

    [Fact]
    public async Task A_container_is_asked_to_end_by_the_signal_that_it_wants()
    {
        var launch = Launch(
            Shell("main", "trap 'exit 7' QUIT; echo ready; while :; do sleep 0.05; done") with { StopSignal = "SIGQUIT" });
        await PrepareAsync(launch);
        await StartAsync(launch);
        await UntilReadyAsync(launch.Pod, "main");
        await Runtime.StopContainerAsync(launch.Pod, "main", attempt: 0, Long, default);

        Assert.Equal(7, (await Reports.Await<ContainerExited>()).ExitCode);
    }

    [Fact]
    public async Task A_prepared_pod_has_an_address_that_no_other_pod_has()
    {
        var first = await PrepareAsync(Launch(Container("main", Behaviour.RunsUntilAsked)));
        var second = await PrepareAsync(Launch(Container("main", Behaviour.RunsUntilAsked)));

        Assert.True(System.Net.IPAddress.TryParse(first, out _));
        Assert.NotEqual(first, second);
    }

    [Fact]
    public async Task A_container_that_does_not_end_when_asked_is_killed_after_its_grace()
    {
        var launch = await RunUntilReadyAsync(Behaviour.IgnoresBeingAsked);
        await Runtime.StopAsync(launch.Pod, Short, default);

        Assert.IsType<PodStopped>(Reports.All[^1]);
        Assert.Equal(137, Assert.IsType<ContainerExited>(Reports.All[^2]).ExitCode);
    }

    [Fact]
    public async Task Without_grace_a_container_is_killed_at_once()
    {
        var launch = await RunUntilReadyAsync(Behaviour.RunsUntilAsked);
        await Runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);

        Assert.Equal(137, (await Reports.Await<ContainerExited>()).ExitCode);
    }

    [Fact]
    public async Task A_running_container_is_adopted_with_its_pod_and_watched_again()
    {
        var launch = await RunUntilReadyAsync(Behaviour.RunsUntilAsked);
        var ip = (await Reports.Await<PodPrepared>()).Ip;
        var started = await Reports.Await<ContainerStarted>();
        await RestartRuntimeAsync();

        var survivor = Assert.Single(Survivors);
        Assert.Equal((Runtime.Classes[0], launch.Pod, ip), (survivor.Runtime, survivor.Launch.Pod, survivor.Ip));
        Assert.Equal(launch.Template.Labels, survivor.Launch.Template.Labels);
        Assert.Equal([new SurvivingContainer("main", 0, started.At, ExitCode: null)], survivor.Containers);
        Assert.Empty(Reports.All);

        await Runtime.StopAsync(launch.Pod, Long, default);
        Assert.IsType<ContainerExited>(Reports.All[0]);
    }

    [Fact]
    public async Task An_end_in_between_two_lives_is_found_with_its_exit_code()
    {
        var launch = await RunAsync(Behaviour.Fails);
        await Reports.Await<ContainerExited>();
        await RestartRuntimeAsync();

        var container = Assert.Single(Assert.Single(Survivors).Containers);
        Assert.Equal(("main", 0, (int?)FailureCode), (container.Name, container.Attempt, container.ExitCode));
        await StartAsync(launch, attempt: 1);
        await Reports.Await<ContainerStarted>(report => report.Attempt == 1);
    }

    [Fact]
    public async Task A_pod_whose_containers_never_started_is_adopted_as_prepared()
    {
        var launch = Launch(Container("main", Behaviour.RunsUntilAsked));
        var ip = await PrepareAsync(launch);
        await RestartRuntimeAsync();

        Assert.Equal((ip, 0), (Survivors[0].Ip, Survivors[0].Containers.Length));
        Assert.NotEqual(ip, await PrepareAsync(Launch(Container("main", Behaviour.RunsUntilAsked))));
    }
}
