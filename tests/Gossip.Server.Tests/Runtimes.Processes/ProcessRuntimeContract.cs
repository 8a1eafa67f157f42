using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes.Tests;

/// <summary>
/// What holds for process pods, isolated or not: nothing of a singleton outlives its lease, whoever looks after it; and who may open what a
/// node makes.
/// </summary>
public abstract class ProcessRuntimeContract : ProcessRuntimeFixture
{
    PodLaunch Singleton(string script)
    {
        var plain = Launch(Shell("main", script));
        return plain with { Template = plain.Template with { IsSingleton = true } };
    }

    /// <summary>Runs a pod to its end, with files as <c>WithFile</c> declares them.</summary>
    async Task<(ContainerExited End, string Log)> RunWithFilesAsync(
        ContainerSpec container, params (string Path, string Text, bool IsExecutable)[] files)
    {
        var mounts = files.Select((file, at) =>
            new VolumeMount(InlineFiles.Volume, InlineFiles.WorkingDirectory + file.Path, $"{at}", true));
        var contents = files.Select((file, at) =>
            new VolumeFile($"{at}", System.Text.Encoding.UTF8.GetBytes(file.Text), file.IsExecutable ? 0b101_101_101 : 0b100_100_100));
        var launch = With(Launch(container with { Mounts = [.. mounts] }), new FilesVolume(InlineFiles.Volume, 0b110_100_100, false, []));
        await PrepareAsync(launch, new VolumeFiles(InlineFiles.Volume, [.. contents]));
        await StartAsync(launch);
        return (await Reports.Await<ContainerExited>(), Log(launch.Pod, container.Name));
    }

    [Fact]
    public async Task The_working_directory_is_empty() => Assert.Equal(".\n..\n", (await RunToEndAsync(Command("main", "ls", "-a"))).Log);

    [Fact]
    public async Task Inline_files_are_real_and_read_only()
    {
        var (_, log) = await RunWithFilesAsync(
            Command("main", "./run.sh"),
            ("run.sh", "#! /bin/sh -e\nstat -c '%n %A' * in/*.json | grep -v '^in '; cat in/job.json", true), ("in/job.json", "{}", false));

        Assert.Equal("run.sh -r-xr-xr-x\nin/job.json -r--r--r--\n{}", log);
    }

    [Theory]
    [InlineData("#!/bin/sh\n", false, "'./s.sh' is not executable; run chmod +x on it, or pass executable: true to WithFile")]
    [InlineData("#!/nope -x\n", true, "'./s.sh' needs the interpreter '/nope', which does not exist")]
    public async Task A_script_that_cannot_run_is_a_start_error_that_says_why(string text, bool isExecutable, string expected)
    {
        var (end, _) = await RunWithFilesAsync(Command("main", "./s.sh"), ("s.sh", text, isExecutable));

        Assert.Equal((126, "StartError"), (end.ExitCode, end.Reason));
        Assert.StartsWith(expected, end.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_log_is_whole_at_the_end_though_a_child_holds_the_output_and_the_group_was_signalled()
    {
        const string Script = "trap '' TERM; kill 0; sleep 1000 & seq 15000 >/dev/stderr";
        var (_, log) = await RunToEndAsync(Shell("main", Script) with { Security = new SecuritySettings { RunAsUser = AnotherUser } });

        Assert.Equal(string.Concat(Enumerable.Range(1, 15_000).Select(line => $"{line}\n")), log);
    }

    [Fact]
    public async Task Only_a_plain_process_changes_the_machines_files()
    {
        var path = $"/var/tmp/gossip-{Guid.NewGuid():N}";
        await File.WriteAllTextAsync(path, "old\n");
        try
        {
            Assert.Equal("old\nnew\n", (await RunToEndAsync(Shell("main", $"echo new >>{path}; cat {path}"))).Log);
            Assert.Equal(HasOwnFiles ? "old\n" : "old\nnew\n", await File.ReadAllTextAsync(path));
        }
        finally
        {
            File.Delete(path);
        }
    }

    /// <summary>Every user of the machine can read command lines.</summary>
    [Fact]
    public async Task No_value_of_a_variable_is_in_a_command_line()
    {
        const string Tell = @"tr '\0' '\n' </proc/self/environ; cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' '\n'; echo; echo told";
        var secret = Guid.NewGuid().ToString("N");
        var value = $"{secret} \"a\" 'b' \\n #c";
        var launch = Launch(Shell("main", Tell + "; sleep 1000") with { Environment = [new(@"-db's\pass word", value, null)] });
        await PrepareAsync(launch);
        await StartAsync(launch);
        var said = await UntilSaidAsync(launch.Pod, "main", "\ntold\n");
        var beside = new MemoryStream();
        await RunInAsync(launch.Pod, "main", Tell, beside);

        foreach (var told in (string[])[said, System.Text.Encoding.UTF8.GetString(beside.ToArray())])
            Assert.Equal($@"-db's\pass word={value}", Assert.Single(told.Split('\n'), line => line.Contains(secret)));
    }

    [Fact]
    public async Task A_singleton_without_a_lease_does_not_start()
    {
        var launch = Singleton("echo ready; sleep 1000");
        await PrepareAsync(launch);
        await Runtime.StartContainerAsync(launch.Pod, ContainerStart.Bare("main", 0), default);
        await UntilAsync(() => Reports.All.Any(report => report is ContainerExited { Reason: "StartError" } or ContainerNotStarted));

        Assert.DoesNotContain("ready", Log(launch.Pod, "main"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_singleton_dies_with_its_lease_though_it_ignores_signals_and_nobody_stops_it()
    {
        var launch = Singleton("trap '' TERM; echo ready; sleep 1000");
        await PrepareAsync(launch);
        Runtime.Lease(launch.Pod, () => Long);
        await StartAsync(launch);
        await UntilLoggedAsync(launch.Pod, "main", "ready\n");
        Runtime.Lease(launch.Pod, () => Short);

        Assert.Equal(137, (await Reports.Await<ContainerExited>()).ExitCode);
        Assert.Empty(ProcessTable.Members(session: 0, $"GOSSIP_CONTAINER={Path.GetDirectoryName(Runtime.LogPath(launch.Pod, "main"))}"));
    }

    [Fact]
    public async Task A_lease_that_is_renewed_keeps_a_singleton_alive()
    {
        var launch = Singleton("echo ready; while :; do sleep 0.1; echo on; done");
        await PrepareAsync(launch);
        Runtime.Lease(launch.Pod, () => Long);
        await StartAsync(launch);
        await UntilLoggedAsync(launch.Pod, "main", "ready\n");
        Runtime.Lease(launch.Pod, () => TimeSpan.FromSeconds(1.5));
        Runtime.Lease(launch.Pod, () => TimeSpan.FromMinutes(1));
        await UntilAsync(() => Log(launch.Pod, "main").Split("on").Length > 25);

        Assert.Empty(Reports.All.OfType<ContainerExited>());
    }

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(true, false, false)]
    [InlineData(false, true, true)]
    public async Task The_stop_signal_reaches_only_the_main_process(bool isSingleton, bool hostProcesses, bool isAdopted)
    {
        // A shell runs pending traps in the order of the signals' numbers, so a SIGTERM would be logged before the SIGWINCH.
        var launch = Launch(Shell("main", """
            worker='trap "echo worker got TERM" TERM; trap "echo worker ends; exit" WINCH; echo ready; while :; do sleep 0.02; done'
            (sh -c 'trap "echo orphan got TERM" TERM; while :; do sleep 0.02; done' &)
            trap 'echo main got TERM; kill -WINCH $!; wait; exit 7' TERM
            sh -c "$worker" &
            wait
            """));
        launch = launch with { Template = launch.Template with { IsSingleton = isSingleton, HostProcesses = hostProcesses } };
        await PrepareAsync(launch);
        Runtime.Lease(launch.Pod, () => Long);
        await StartAsync(launch);
        await UntilReadyAsync(launch.Pod, "main");
        if (isAdopted) await RestartRuntimeAsync();
        await Runtime.StopContainerAsync(launch.Pod, "main", attempt: 0, Long, default);

        Assert.Equal(7, (await Reports.Await<ContainerExited>()).ExitCode);
        Assert.Equal("ready\nmain got TERM\nworker ends\n", Log(launch.Pod, "main"));
    }

    [Fact]
    public async Task A_stop_right_after_the_start_reaches_the_command_also_in_an_ephemeral_container()
    {
        var launch = Launch(Command("main", "sleep", "1000"));
        var debug = Command("debug", "sleep", "1000") with { Role = ContainerRole.Ephemeral, Target = "main" };
        await PrepareAsync(launch);
        await StartAsync(launch);
        await Runtime.StartContainerAsync(launch.Pod, ContainerStart.Bare("debug", 0) with { Added = debug }, default);
        await Runtime.StopContainerAsync(launch.Pod, "debug", attempt: 0, Long, default);

        var end = await Reports.Await<ContainerExited>();
        Assert.Equal(("debug", 143), (end.Container, end.ExitCode));
    }

    [Fact]
    public async Task The_dropped_part_of_a_log_is_not_counted_as_ephemeral_storage()
    {
        var (_, log) = await RunToEndAsync(Shell("main", "seq 200000"));

        Assert.InRange(Assert.Single((await Runtime.MeasureAsync(false, default))!.Pods).Disk.Value, 1, log.Length / 5);
    }

    /// <summary>The node's own runtime ignores SIGPIPE, and <c>nohup</c> SIGHUP; a shell cannot take that back.</summary>
    [Fact]
    public async Task No_signal_is_ignored_by_a_program_also_one_run_beside()
    {
        const string Tell = "grep SigIgn: /proc/self/status";
        var launch = Launch(Shell("main", Tell + "; sleep 1000"));
        await PrepareAsync(launch);
        await StartAsync(launch);
        var said = await UntilSaidAsync(launch.Pod, "main", "SigIgn:");
        var beside = new MemoryStream();
        await RunInAsync(launch.Pod, "main", Tell, beside);

        foreach (var told in (string[])[said, System.Text.Encoding.UTF8.GetString(beside.ToArray())])
            Assert.Equal("SigIgn:\t0000000000000000\n", told);
    }

    /// <summary>As whom a pod runs that is to keep its files from the node's umask; null for the node's own user.</summary>
    protected virtual long? AnotherUser => null;

    [Theory]
    [InlineData("000")]
    [InlineData("077")]
    public async Task Files_of_the_node_are_its_own_and_those_of_a_pod_are_the_pods_whatever_the_nodes_umask(string umask)
    {
        var uses = $"touch file {At("/data")}/file && cat /etc/hosts >/dev/null && ls / >/dev/null";
        var launch = Launch(Shell("main", $"umask; {uses} && echo mine; echo ready; exec sleep 1000") with
        {
            Mounts = [new("data", "/data", "", false)],
            Security = new SecuritySettings { RunAsUser = AnotherUser },
        });
        launch = With(launch, new EmptyDirVolume("data", false, null));
        await Runtime.DisposeAsync();
        await RunAndKillNodeAsync(launch, umask);
        await RestartRuntimeAsync();

        Assert.Equal("0022\nmine\nready\n", await UntilLoggedAsync(launch.Pod, "main", "ready\n"));
        Assert.Empty(OpenToOthers(Folder));
        var container = Path.GetDirectoryName(Runtime.LogPath(launch.Pod, "main"))!;
        foreach (var name in (string[])["log", "times", "pid"]) Assert.True(File.Exists(Path.Combine(container, name)), name); // looked at
        await Runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);
    }

    /// <summary>What others than its owner may open, without the pod's own: work and temporary folders, volumes, last words.</summary>
    static IEnumerable<string> OpenToOthers(string folder)
    {
        foreach (var path in Directory.EnumerateFileSystemEntries(folder))
        {
            if (Path.GetFileName(path) is "tmp" or "message" || Path.GetFileName(folder) is "volumes") continue;
            if (!OperatingSystem.IsWindows() && ((int)File.GetUnixFileMode(path) & 0b111_111) != 0) yield return path;
            if (!Directory.Exists(path) || Path.GetFileName(path) is "work" or "memory" or "root") continue;
            foreach (var below in OpenToOthers(path)) yield return below;
        }
    }
}
