using System.Diagnostics;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Tests.Units.UnitFiles;

namespace Gossip.Formats.Tests.Units;

/// <summary>The container of a converted unit, run as a plain process.</summary>
[SystemTest]
public sealed class UnitRunnerTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-units-");

    public void Dispose() => directory.Delete(recursive: true);

    [Theory]
    [InlineData("ExecStartPre=-false\nExecStartPre=echo a ; echo b\nExecStart=echo c\nExecStop=echo d\nExecStopPost=echo e", 0,
        "a b c d e")]
    [InlineData("ExecStartPre=sh -c 'exit 3'\nExecStart=echo a\nExecStop=echo b\nExecStopPost=echo $SERVICE_RESULT", 3, "exit-code")]
    [InlineData("ExecStart=sh -c 'exit 4'\nExecStopPost=echo $EXIT_CODE $EXIT_STATUS", 4, "exited 4")]
    [InlineData("ExecStart=-false", 0, "")]
    [InlineData("ExecStart=sh -c 'kill -USR1 $$$$'\nExecStopPost=echo $SERVICE_RESULT $EXIT_STATUS", 138, "signal USR1")]
    [InlineData("Type=oneshot\nSuccessExitStatus=1\nExecStart=false\nExecStart=echo a\nExecStartPost=echo b", 0, "a b")]
    [InlineData("Type=oneshot\nExecStart=false\nExecStart=echo a", 1, ""), InlineData("ExecCondition=false\nExecStart=echo a", 250, "")]
    [InlineData("Type=oneshot\nExecStart=echo a\n[Unit]\nConditionPathExists=!/", 0, "")]
    [InlineData("TimeoutStartSec=200ms\nExecStartPre=-sleep 600\nExecStart=echo a", 124, "")]
    [InlineData("RuntimeMaxSec=0.2\nTimeoutStopSec=0.2\nExecStart=sh -c 'trap \"\" TERM; sleep 600'", 124, "")]
    [InlineData("ExecStart=sleep 600\nExecStartPost=false\nExecStop=echo a", 1, "")]
    [InlineData("EnvironmentFile=/absent\nExecStart=echo a", 1, ""), InlineData("User=absent-user\nExecStart=echo a", 217, "")]
    [InlineData("WorkingDirectory=/absent\nExecStart=pwd", 200, ""), InlineData("WorkingDirectory=-/absent\nExecStart=pwd", 0, "/")]
    [InlineData("UMask=0027\nLimitNOFILE=99:200\nExecStart=@sh name -c 'echo $0; umask; ulimit -n'", 0, "name 0027 99")]
    [InlineData("Environment=A=1 HOME=/h\nUnsetEnvironment=A\nExecStart=:sh -c 'echo ${A}$HOME'", 0, "/h")]
    [InlineData("StandardOutput=null\nExecStart=echo a", 0, "")]
    [InlineData("LimitCPU=1min:infinity\nLimitCORE=0\nCPUAffinity=0\nExecStart=sh -c 'ulimit -t; ulimit -Hc; nproc'", 0, "60 0 1")]
    [InlineData("StandardInput=file:/etc/passwd\nExecStart=head -c 4", 0, "root")]
    [InlineData("ExecStart=echo a\n[Unit]\nRequires=proc.mount\nRequiresMountsFor=/absent", 0, "a")]
    public async Task Commands_run_in_the_order_of_systemd(string settings, int code, string output)
    {
        using var unit = Start(settings);
        Assert.Equal((code, output), await EndAsync(unit));
    }

    /// <summary>The script prints the error of a call, or 0.</summary>
    [Theory]
    [InlineData("SystemCallFilter=@system-service\nSystemCallFilter=~@privileged @resources", "mkdir 'a'", 0, "0")]
    [InlineData("SystemCallFilter=@system-service\nSystemCallFilter=~@resources", "setpriority 0, 0, 5", 159, "")]
    [InlineData("SystemCallFilter=~mkdir mkdirat\nSystemCallErrorNumber=EROFS", "mkdir 'a'", 0, "30")]
    [InlineData("SystemCallFilter=~mkdir:EIO mkdirat:5\nExecStartPre=+mkdir b", "mkdir 'a'", 0, "5")]
    [InlineData("RestrictAddressFamilies=AF_UNIX AF_INET6", "socket my $s, 2, 1, 0", 0, "97")]
    [InlineData("RestrictAddressFamilies=AF_UNIX AF_INET", "socket my $s, 2, 1, 0", 0, "0")]
    [InlineData("RestrictAddressFamilies=~AF_UNIX", "socket my $s, 1, 1, 0", 0, "97")]
    [InlineData("RestrictSUIDSGID=yes", "chmod 04755, 'call'", 0, "1"), InlineData("RestrictSUIDSGID=yes", "chmod 0755, 'call'", 0, "0")]
    [InlineData("RestrictNamespaces=yes", "$! = 1, !system 'unshare --user true'", 0, "1")]
    [InlineData("LockPersonality=yes", "$! = 1, !system 'setarch -R true'", 0, "1")]
    [InlineData("RestrictRealtime=yes\nMemoryDenyWriteExecute=yes", "!system 'chrt --batch 0 true'", 0, "0")]
    [InlineData("NoExecPaths=/usr/bin/true", "exec '/usr/bin/true'", 0, "13")]
    [InlineData("NoExecPaths=/\nExecPaths=/usr/bin/perl /usr/lib", "exec '/bin/sh'", 0, "13")]
    [InlineData("NoExecPaths=/usr/bin/true", "mkdir('a') && rename 'call', 'a/call'", 0, "0")]
    public async Task A_command_is_restricted_as_its_unit_asks(string settings, string call, int code, string output)
    {
        await File.WriteAllTextAsync(Path.Combine(directory.FullName, "call"), $"print do {{ {call} }} ? 0 : $! + 0");
        using var unit = Start($"WorkingDirectory={directory.FullName}\nExecStart=perl call\n{settings}");
        Assert.Equal((code, output), await EndAsync(unit));
    }

    [Theory]
    [InlineData("CapabilityBoundingSet=CAP_CHOWN CAP_KILL\nCapabilityBoundingSet=~CAP_KILL", 1), InlineData("CapabilityBoundingSet=", 0)]
    [InlineData("User=nobody\nCapabilityBoundingSet=CAP_CHOWN", 1), InlineData("PrivateUsers=yes", 0)]
    public async Task A_command_keeps_only_the_capabilities_of_its_bounding_set(string settings, int bits)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root has capabilities");
        using var unit = Start($"ExecStart=grep CapBnd /proc/self/status\n{settings}");
        Assert.Equal((0, $"CapBnd:\t{bits:x16}"), await EndAsync(unit));
    }

    [Fact]
    public async Task A_start_over_the_limit_fails()
    {
        foreach (var expected in (int[])[0, 0, 252])
        {
            using var unit = Start("ExecStart=true\n[Unit]\nStartLimitBurst=2\nStartLimitIntervalSec=infinity");
            Assert.Equal(expected, (await EndAsync(unit)).Code);
        }
    }

    [Theory]
    [InlineData("ConditionPathExists=/\nConditionPathExistsGlob=/et[c]\nConditionHost=B?x\nConditionDirectoryNotEmpty=/etc", 0)]
    [InlineData("ConditionPathExists=|/absent\nConditionPathIsDirectory=|!/absent", 0), InlineData("ConditionHost=!box", 250)]
    [InlineData("ConditionPathExists=|/absent\nConditionFileNotEmpty=|/etc", 250), InlineData("ConditionFirstBoot=yes", 250)]
    [InlineData("ConditionPathExists=|/\nConditionArchitecture=alpha", 250), InlineData("ConditionArchitecture=native", 0)]
    [InlineData("ConditionKernelCommandLine=absent", 250), InlineData("ConditionPathExists=/absent\nConditionHost=", 0)]
    [InlineData("ConditionVirtualization=|vm\nConditionVirtualization=|!vm", 0)]
    [InlineData("AssertPathExists=/absent", 251), InlineData("AssertPathExists=/absent\nConditionPathExists=/absent", 250)]
    [InlineData("ConditionPathExists=/absent\n[Service]\nUser=absent-user\nEnvironmentFile=/absent", 250)]
    public async Task Nothing_runs_unless_the_conditions_and_assertions_hold(string checks, int code)
    {
        using var unit = Start($"ExecStart=echo a\nExecStopPost=echo b\n[Unit]\n{checks}");
        Assert.Equal((code, code == 0 ? "a b" : ""), await EndAsync(unit));
    }

    /// <summary>Each daemon waits for the file <c>go</c>, which appears only when the unit counts as started.</summary>
    [Theory]
    [InlineData("PIDFile={}/pid", "(sleep 600 &); setsid sh -c 'echo $$ >pid; WAIT; exit 3' &", 3, "post stop")]
    [InlineData("PIDFile={}/pid", "(sleep 0.3; sh -c 'echo $$ >pid; WAIT; kill -USR1 $$') &", 138, "post stop")]
    [InlineData("", "setsid sh -c 'WAIT; exit 4' &", 4, "post stop"), InlineData("", "(WAIT) & (WAIT; echo last) &", 0, "post last stop")]
    [InlineData("", "sleep 600 & exit 5", 5, ""), InlineData("PIDFile={}/pid", "echo 1 >pid", 1, "")]
    [InlineData("PIDFile={}/pid\nTimeoutStartSec=0.3", "setsid sleep 600 &", 124, "")]
    public async Task A_forking_service_lasts_as_long_as_its_daemon(string settings, string script, int code, string output)
    {
        using var unit = StartScript(
            $"Type=forking\nExecStartPost=sh -c 'echo post; touch go'\nExecStop=echo stop\n{settings}", script);
        Assert.Equal((code, output), await EndAsync(unit));
    }

    [Theory, InlineData("control-group", "main worker"), InlineData("mixed", "main")]
    public async Task Stopping_a_forking_service_signals_its_daemon(string mode, string signalled)
    {
        using var unit = StartScript(
            $"Type=forking\nPIDFile={{}}/pid\nKillMode={mode}\nKillSignal=USR2\nExecStop=sh -c 'grep -qx $MAINPID pid && echo known'", """
            serve() { trap "echo $1 >>signalled; exit" USR2; : >"$1"; while :; do sleep 0.1; done; }
            serve worker & serve main &
            main=$!; until [ -e worker ] && [ -e main ]; do sleep 0.1; done; echo $main >pid
            """);
        while (!File.Exists(Path.Combine(directory.FullName, "started")) && !unit.HasExited) await Task.Delay(10);
        Process.Start("/bin/sh", ["-c", $"kill {unit.Id}"]).Dispose();
        Assert.Equal("known", (await EndAsync(unit)).Output);
        Assert.Equal(
            signalled.Split(' '), File.ReadLines(Path.Combine(directory.FullName, "service", "signalled")).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("", "sleep 0.3; echo up; NOTIFY READY=1; WAIT", 0, "up post"), InlineData("", "exit 0", 1, "")]
    [InlineData("TimeoutStartSec=0.3", "NOTIFY STATUS=starting; exec sleep 600", 124, "")]
    [InlineData("TimeoutStartSec=5", "NOTIFY EXTEND_TIMEOUT_USEC=600000000; sleep 7; NOTIFY READY=1; WAIT", 0, "post")]
    public async Task A_notify_service_has_started_when_it_says_so(string settings, string script, int code, string output)
    {
        const string Notify = "perl -MSocket -e 'socket S, AF_UNIX, SOCK_DGRAM, 0; send S, shift, 0, pack_sockaddr_un $ENV{NOTIFY_SOCKET}'";
        using var unit = StartScript(
            $"Type=notify\nExecStartPost=sh -c 'echo post; touch go'\n{settings}", script.Replace("NOTIFY", Notify));
        Assert.Equal((code, output), await EndAsync(unit));
    }

    [Fact]
    public async Task A_dynamic_user_is_not_root_and_gains_no_privileges()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        using var unit = Start(
            "DynamicUser=yes\nAmbientCapabilities=CAP_SYS_ADMIN\nExecStart=grep -E '^(Uid|NoNewPrivs)' /proc/self/status");
        Assert.Matches(@"^Uid:(\s6[1-5]\d{3}){4} NoNewPrivs:\s1$", (await EndAsync(unit)).Output);
    }

    [Fact]
    public async Task A_user_gets_its_groups_and_home_unless_a_command_keeps_privileges()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        using var unit = Start("Type=oneshot\nUser=daemon\nSupplementaryGroups=adm\nExecStart=+id -u ; id -u ; id -G ; echo $USER");
        Assert.Equal((0, "0 1 1 4 daemon"), await EndAsync(unit));
    }

    [Fact]
    public async Task Variables_are_read_before_each_command_and_stay_data()
    {
        var file = Path.Combine(directory.FullName, "env");
        await File.WriteAllTextAsync($"{file}.new",
            "# A=no\r\nA=\"x  \\\"y\\n\"\r\n B = it's \\\n b  \nC='$(echo run) `echo run`\nc'\nOPTS=-a \"b c\" *\nexport D=no\nE=");
        using var unit = Start($$"""
            Environment=A=first 'D=$(POD_IP) $$' E=e
            EnvironmentFile=-{{file}}
            ExecStartPre=printf [%%s] ${A}
            ExecStartPre=mv {{file}}.new {{file}}
            ExecStart=printf [%%s] ${A} ${B} ${C} ${D} $OPTS $E ${E} a$A $$A ${A:-b} \; %H
            """);
        Assert.Equal(
            (0, "[first][x  \"y\\n][it's  b][$(echo run) `echo run` c][$(POD_IP) $$][-a][b c][*][][a$A][$A][${A:-b}][;][box]"),
            await EndAsync(unit));
    }

    [Theory]
    [InlineData("ExecStop=sh -c 'kill -USR1 $MAINPID; while [ -d /proc/$MAINPID ]; do sleep 0.1; done'", "USR1 after")]
    [InlineData("KillSignal=SIGINT", "INT after"), InlineData("", "TERM after")]
    public async Task Stopping_runs_ExecStop_and_then_sends_the_signal(string settings, string expected)
    {
        using var unit = Start($"""
            ExecStart=sh -c 'for s in INT USR1 TERM; do trap "echo $s; exit 0" $s; done; echo up; while :; do sleep 0.1; done'
            ExecStopPost=echo after
            {settings}
            """);
        Assert.Equal("up", await unit.StandardOutput.ReadLineAsync());
        while (!File.Exists(Path.Combine(directory.FullName, "started"))) await Task.Delay(10);
        Process.Start("/bin/sh", ["-c", $"kill {unit.Id}"]).Dispose();
        Assert.Equal((0, expected), await EndAsync(unit));
    }

    [Fact]
    public async Task A_unit_that_remains_is_stopped_only_on_request()
    {
        using var unit = Start("Type=oneshot\nRemainAfterExit=yes\nExecStart=echo a\nExecStop=echo b");
        while (!File.Exists(Path.Combine(directory.FullName, "started")) && !unit.HasExited) await Task.Delay(10);
        Assert.False(unit.HasExited);
        Process.Start("/bin/sh", ["-c", $"kill {unit.Id}"]).Dispose();
        Assert.Equal((0, "a b"), await EndAsync(unit));
    }

    /// <summary>The script and the other commands run in a directory of their own, for which <c>{}</c> stands in the settings.</summary>
    Process StartScript(string settings, string script)
    {
        var own = directory.CreateSubdirectory("service").FullName;
        File.WriteAllText(Path.Combine(own, "script"), script.Replace("WAIT", "until [ -e go ]; do sleep 0.1; done"));
        return Start($"WorkingDirectory={own}\nExecStart=sh script\n{settings.Replace("{}", own)}");
    }

    Process Start(string settings)
    {
        var container = Convert(("a.service", $"[Service]\n{settings}")).Valid().Objects[^1].Container();
        var start = new ProcessStartInfo("/bin/sh", [.. container.Words("command")[1..], .. container.Words("args")])
        {
            WorkingDirectory = directory.FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["HOSTNAME"] = "box" },
        };
        foreach (var variable in container["env"]!.AsArray()) start.Environment[variable!["name"].AsText()] = Expanded(variable["value"]);
        return Process.Start(start)!;
    }

    /// <summary>The output ends only when no process of the unit is left.</summary>
    static async Task<(int Code, string Output)> EndAsync(Process unit)
    {
        var output = await unit.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(60));
        await unit.WaitForExitAsync();
        return (unit.ExitCode, output.Trim().Replace('\n', ' '));
    }
}
