using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes.Tests.Oci;

/// <summary>What a container gets from its image, and what an image cannot get from the machine.</summary>
public abstract class OciImageContract : OciContract
{
    static readonly (string, string)[] Accounts =
    [
        ("/etc/passwd", "root:x:0:0::/root:/bin/sh\napp:x:101:102::/home/app:/bin/sh\n"),
        ("/etc/group", "app:x:102:\nlogs:x:4:other,app\n"),
    ];

    private protected async Task<(ContainerExited End, string Log)> RunToEndAsync(PodLaunch launch)
    {
        await PrepareAsync(launch);
        await StartAsync(launch);
        Assert.Empty(Reports.All.OfType<ContainerNotStarted>());
        return (await Reports.Await<ContainerExited>(report => report.Pod == launch.Pod), await LogAsync(launch.Pod, "main"));
    }

    async Task<string> OutputOfAsync(PodLaunch launch)
    {
        var (end, log) = await RunToEndAsync(launch);
        Assert.True(end.ExitCode == 0, $"{end}\n{log}");
        return log;
    }

    ContainerSpec In(string image, string script) => Shell("main", script) with { Image = image };

    string With(ImageSettings settings, params string[] layers) => Images.Add(settings, [Images.Base, .. layers]);

    [Fact]
    public async Task The_program_is_pid_1_with_the_user_variables_and_directory_of_its_image()
    {
        var settings = DirectoryImages.NoSettings with
        {
            User = "app",
            Environment = ["PATH=/bin", "MODE=image"],
            WorkingDirectory = "/not/there/yet",
            Entrypoint = ["sh", "-c"],
            Command = ["echo $$ $(id -u) $(id -G) $HOME $PWD $MODE $(stat -c %a /); grep -E '^(SigIgn|CapEff|Seccomp):' /proc/self/status"],
        };
        var log = await OutputOfAsync(Launch(Of(With(settings, Images.Layer(Accounts)))));

        Assert.StartsWith("1 101 102 4 /home/app /not/there/yet image 755\n", log, StringComparison.Ordinal);
        Assert.Collection(log.Split('\n')[1..4],
            line => Assert.Matches("^SigIgn:\t0+[04]$", line), // the shell itself ignores SIGQUIT
            line => Assert.Matches("^CapEff:\t0+$", line),
            line => Assert.Equal("Seccomp:\t2", line));
    }

    [Fact]
    public async Task A_signal_that_the_node_ignores_is_not_ignored_in_a_container()
    {
        const int Hangup = 1, Ignore = 1;
        SetSignal(Hangup, Ignore); // as under nohup. It stays so, since no other test may depend on it
        var log = await OutputOfAsync(Launch(In(With(DirectoryImages.NoSettings), "trap 'echo caught' HUP; kill -HUP $$; echo end")));
        Assert.Equal("caught\nend\n", log);

        [System.Runtime.InteropServices.DllImport("libc", EntryPoint = "signal")]
        static extern nint SetSignal(int signal, nint handler);
    }

    [Fact]
    public async Task A_log_file_that_links_to_the_output_can_be_opened_after_dropping_to_another_user()
    {
        var links = Images.Layer(root => File.CreateSymbolicLink($"{root}/access.log", "/dev/stdout"));
        var script = "echo first >/access.log; su app -c 'echo second >>/access.log; echo third >/access.log; : >/dev/stderr'";

        var log = await OutputOfAsync(Launch(In(With(DirectoryImages.NoSettings, Images.Layer(Accounts), links), script)));
        Assert.Equal("first\nsecond\nthird\n", log);
    }

    [Fact]
    public async Task Layers_are_stacked_in_order_however_many_and_however_often()
    {
        string[] layers = [.. Enumerable.Range(0, 498).Select(number => Images.Layer(("/top", $"{number}"), ($"/each/{number}", "")))];
        var image = With(DirectoryImages.NoSettings, [.. layers, layers[7]]);
        Assert.Equal("7 498\n", await OutputOfAsync(Launch(In(image, "echo $(cat /top) $(ls /each | wc -l)"))));

        var tooMany = Launch(In(With(DirectoryImages.NoSettings, [.. layers, Images.Layer(), Images.Layer()]), "true"));
        await PrepareAsync(tooMany);
        await StartAsync(tooMany);
        Assert.Contains("501 layers", (await Reports.Await<ContainerNotStarted>()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_image_without_layers_runs_a_program_from_a_volume()
    {
        var image = Images.Add(DirectoryImages.NoSettings);
        var container = Of(image) with { Command = ["/echo", "hi"], Mounts = [new("tool", "/echo", "", true)] };

        Assert.Equal("hi\n", await OutputOfAsync(With(Launch(container), new HostPathVolume("tool", "/usr/bin/busybox", "File"))));
    }

    [Fact]
    public async Task What_a_container_writes_is_counted_and_is_gone_at_its_restart()
    {
        // The node cannot name the last file, which is not UTF-8.
        var script = @"ls /big /data; head -c 2000000 /dev/zero | tee /big >/data/more; rm /bin/ls; touch /tmp/$(printf '\377')";
        var launch = Launch(In(With(DirectoryImages.NoSettings with { Volumes = ["/data"] }), $"exec 2>&1; {script}"));
        var first = await OutputOfAsync(launch);
        Assert.InRange((await Runtime.MeasureAsync(false, default))!.Pods[0].Disk.Value, 4_000_000, 4_100_000);
        await StartAsync(launch, attempt: 1);
        await Reports.Await<ContainerExited>(report => report.Attempt == 1);

        Assert.Equal(first, await LogAsync(launch.Pod, "main"));
    }

    [Fact]
    public async Task Declared_volumes_are_writable_copies_and_do_not_hide_the_volumes_of_the_pod()
    {
        var files = Images.Layer(root =>
        {
            File.WriteAllText($"{Directory.CreateDirectory($"{root}/data/sub").FullName}/seed", "seed");
            File.CreateSymbolicLink($"{root}/data/link", "sub/seed");
            VolumeCalls.ChangeOwner($"{root}/data", 101, 102);
            VolumeCalls.Chmod($"{root}/data", 0b111_000_000);
        });
        var settings = DirectoryImages.NoSettings with { User = "101", Volumes = ["/data/", "/db/data", "/", "/proc/x", "/bin/sh"] };
        var image = With(settings, files);
        var container = In(image, "cat /data/link; stat -c ' %u:%g %a' /data; touch /data/new; ls /db; touch /x 2>&1; true") with
        {
            Security = new() { ReadOnlyRoot = true },
            Mounts = [new("db", "/db", "", false)],
        };

        var log = await OutputOfAsync(With(Launch(container), new EmptyDirVolume("db", false, null)));
        Assert.Equal("seed 101:102 700\ntouch: /x: Read-only file system\n", log);
    }

    [Fact]
    public async Task An_unread_image_does_not_start_while_a_volume_of_it_would_lose_data()
    {
        var marks = Labels.Of((ContainerAnnotations.ImageVolumesKey, "pod"), (UnreadImage.Key, "true"));
        var container = In(With(DirectoryImages.NoSettings with { Volumes = ["/tmp", "/data"] }), "echo up");
        PodLaunch Marked(PodLaunch launch) => launch with { Template = launch.Template with { Annotations = marks } };

        var covered = With(Launch(container with { Mounts = [new("db", "/data", "", false)] }), new EmptyDirVolume("db", false, null));
        Assert.Equal("up\n", await OutputOfAsync(Marked(covered)));

        var uncovered = Marked(Launch(container));
        await PrepareAsync(uncovered);
        await StartAsync(uncovered);
        Assert.Contains("VOLUME /data", (await Reports.Await<ContainerNotStarted>()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_claim_is_filled_from_the_image_once_and_outlives_its_pod()
    {
        var image = With(DirectoryImages.NoSettings, Images.Layer(("/data/log", "image\n")));
        PodLaunch Pod()
        {
            var launch = Launch(In(image, "echo pod >>/data/log; cat /data/log") with { Mounts = [new("db", "/data", "", false)] });
            var annotations = Labels.Of((AnnotationReader.FillVolumes, "db"));
            return With(launch with { Template = launch.Template with { Annotations = annotations } }, new ClaimVolume("db", "default/db"));
        }

        Assert.Equal("image\npod\n", await OutputOfAsync(Pod()));
        Assert.Equal("image\npod\npod\n", await OutputOfAsync(Pod()));
    }

    [Fact]
    public async Task Links_of_an_image_do_not_lead_to_the_machine()
    {
        var outside = Directory.CreateDirectory($"{Data}/outside").FullName;
        await File.WriteAllTextAsync($"{outside}/passwd", "app:x:7:7::/machine:\n");
        var hostile = Images.Layer(root =>
        {
            foreach (var name in (string[])["etc", "data", "mnt", "work", "last"]) File.CreateSymbolicLink($"{root}/{name}", outside);
            File.WriteAllText($"{Directory.CreateDirectory(root + outside).FullName}/passwd", "app:x:0:0::/image:\n");
        });
        var settings = DirectoryImages.NoSettings with { User = "app", Volumes = ["/data/volume"], WorkingDirectory = "/work/here" };
        var container = In(With(settings, hostile), "echo $HOME; echo bye >/last/words; touch /mnt/sub/x /data/volume/x") with
        {
            Mounts = [new("empty", "/mnt/sub", "part", false)],
            MessagePath = "/last/words",
        };
        var (end, log) = await RunToEndAsync(With(Launch(container), new EmptyDirVolume("empty", false, null)));

        Assert.Equal((0, "bye", "/image\n"), (end.ExitCode, end.Message, log));
        Assert.Equal([$"{outside}/passwd"], Directory.GetFileSystemEntries(outside));
    }

    [Fact]
    public async Task A_container_that_cannot_be_created_waits_with_the_reason()
    {
        var pipe = Images.Layer(root => Kernel.Libc.MakePipe($"{Directory.CreateDirectory($"{root}/etc").FullName}/passwd"));
        foreach (var (container, reason, message) in ((ContainerSpec, string, string)[])
        [
            (Of("gossip.internal/absent:1"), "ErrImagePull", "was not found"),
            (Of(DirectoryImages.Busybox), "CreateContainerError", "no command specified"),
            (In(With(DirectoryImages.NoSettings, pipe), "true"), "CreateContainerError", "not a regular file"),
            (Shell("main", "true") with { Security = new() { RunAsNonRoot = true } }, "CreateContainerConfigError", "would run as root"),
        ])
        {
            var launch = Launch(container);
            await PrepareAsync(launch);
            await StartAsync(launch);
            var waiting = await Reports.Await<ContainerNotStarted>(report => report.Pod == launch.Pod);
            Assert.Equal(reason, waiting.Reason);
            Assert.Contains(message, waiting.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("absent", 127)]
    [InlineData("/tmp", 126)]
    public async Task A_program_that_cannot_be_run_is_a_start_error(string program, int code)
    {
        var (end, _) = await RunToEndAsync(Launch(Of(DirectoryImages.Busybox) with { Command = [program] }));

        Assert.Equal(("StartError", code), (end.Reason, end.ExitCode));
        Assert.Contains(program, end.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_container_over_its_memory_limit_is_killed()
    {
        var limits = Resources.Zero with { Memory = new Bytes(24 << 20) };
        var greedy = Shell("main", "exec dd if=/dev/zero of=/dev/null bs=100M count=1") with { Limits = limits };
        var (end, _) = await RunToEndAsync(Launch(greedy));

        Assert.Equal(("OOMKilled", 137), (end.Reason, end.ExitCode));
    }

    [Fact]
    public async Task The_security_context_is_enforced()
    {
        const string Status = "grep -E '^(CapEff|NoNewPrivs|Seccomp):' /proc/self/status | cut -f2 | xargs";
        var narrow = new SecuritySettings { DropCapabilities = ["ALL"], AddCapabilities = ["CHOWN"], NoNewPrivileges = true, Groups = [9] };
        var launch = Launch(Shell("main", $"{Status}; id -G; ls /dev/kmsg 2>&1; echo x >/dev/shm/x") with { Security = narrow });
        Assert.Equal(
            "0000000000000001 1 2\n0 8 9\nls: /dev/kmsg: No such file or directory\n",
            await OutputOfAsync(launch with { Template = launch.Template with { FsGroup = 8 } }));

        var own = $"/dev/gossip-{Guid.NewGuid():N}";
        var privileged = Shell("main", $"{Status}; test -c /dev/kmsg && mount -t tmpfs x /tmp && touch {own}");
        var log = await OutputOfAsync(Launch(privileged with { Security = new() { Privileged = true } }));
        Assert.EndsWith(" 0 0\n", log, StringComparison.Ordinal);
        Assert.False(File.Exists(own));
    }

    [Fact]
    public async Task The_files_for_names_are_those_of_the_pod_even_if_the_image_has_dangling_links_there()
    {
        var links = Images.Layer(root => File.CreateSymbolicLink($"{Directory.CreateDirectory($"{root}/etc")}/resolv.conf", "../run/r/x"));
        var image = With(DirectoryImages.NoSettings with { User = "5" }, links);
        var launch = Launch(In(image, "cat /etc/resolv.conf /etc/hostname; hostname -i"));
        var log = await OutputOfAsync(launch with { Resolver = "nameserver 192.0.2.53\n" });

        Assert.Equal($"nameserver 192.0.2.53\n{launch.Name}\n{(await Reports.Await<PodPrepared>()).Ip}\n", log);
    }
}
