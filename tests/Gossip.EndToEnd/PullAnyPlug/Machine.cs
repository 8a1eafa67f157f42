using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>A machine with a network, mounts, processes and a disk of its own, so that it can lose power.</summary>
sealed partial class Machine(Link link, int index, string directory, string[] arguments)
{
    const uint ShutDownFileSystem = 0x8004587D, WithoutFlush = 2; // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH

    readonly string disk = Path.Combine(directory, $"disk{index + 1}.img");
    Process? boot;
    string[] seeds = [];
    bool hasFailed;

    public string Name { get; } = $"n{index + 1}";
    public string Address => link.Machines[index].Address;

    /// <summary>Where its disk is mounted. Only its own processes see that.</summary>
    public string Root { get; } = Path.Combine(directory, $"n{index + 1}");

    public string Data => Path.Combine(Root, "data");
    public string Log => Path.Combine(directory, $"{Name}.log");
    public string KeyFile => Path.Combine(directory, $"{Name}.key");
    public string Executable { get; set; } = GossipProgram.Executable;
    public bool IsOn => boot is not null;
    public bool IsPlugged { get; private set; }

    string Init => File.ReadAllText($"/proc/{boot!.Id}/task/{boot.Id}/children").Trim();

    /// <summary>The test's way to a path of this machine.</summary>
    public string PathOf(string path) => $"/proc/{Init}/root{path}";

    public Task<string> RunAsync(string script, params string[] words) =>
        Command.OkAsync("nsenter", ["--target", Init, "--net", "--mount", "--pid", "bash", "-ec", script, Name, .. words]);

    public async Task PowerOnAsync()
    {
        if (!File.Exists(disk)) await Command.OkAsync("mkfs.ext4", "-q", "-m", "0", "-E", "lazy_journal_init=1", disk, "2G");
        Directory.CreateDirectory(Root);
        hasFailed = false;
        await LocalCluster.UntilAsync($"{Name}'s disk is free", async () => await Command.OkAsync("losetup", "-j", disk) == "");
        const string Script = "mount -t tmpfs none /run; mount -o loop $0 $1; echo; while :; do sleep 3600 & wait; done";
        string[] enter = [.. link.Machines[index].Enter, "unshare", "--pid", "--mount", "--fork", "--kill-child", "--mount-proc"];
        boot = TestProcess.Start(new ProcessStartInfo(enter[0], [.. enter[1..], "bash", "-ec", Script, disk, Root])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        Assert.NotNull(await boot.StandardOutput.ReadLineAsync());
        await PlugAsync(true);
        await StartNodeAsync();
    }

    public Task StartNodeAsync() => RunAsync("""
        : >/run/node.out
        PATH=$PATH:$2 DOTNET_TieredPGO=0 setsid "${@:3}" </dev/null >/run/node.out 2>>$1 &
        echo $! >/run/node.pid
        until grep -q ^ready /run/node.out; do kill -0 $!; sleep 0.05; done
        """,
        [Log, BackupTools.Programs, Executable, "run", "--name", Name, "--data", Data, "--bind", Address,
            "--api", $"{Address}:6443", "--key-file", KeyFile, .. arguments, .. seeds]);

    /// <summary>A new machine with an empty disk takes this one's name and address.</summary>
    public Task ReplaceAsync(string seed, string keyFile)
    {
        File.Delete(disk);
        File.Copy(keyFile, KeyFile, overwrite: true);
        seeds = ["--join", seed];
        return PowerOnAsync();
    }

    public Task StopNodeAsync(string signal) =>
        RunAsync("node=$(</run/node.pid); kill -$1 $node; while kill -0 $node 2>/dev/null; do sleep 0.05; done", signal);

    /// <summary>Replaces the test's nftables rule for what the machine sends.</summary>
    public Task FilterAsync(string rule) => RunAsync("""
        nft "add table inet test; add chain inet test out { type filter hook output priority 0; }; flush chain inet test out
          add rule inet test out $1"
        """, rule);

    public Task PlugAsync(bool isIn)
    {
        IsPlugged = isIn;
        return link.PlugAsync(index, isIn);
    }

    /// <summary>From now on, every read and write of its disk fails.</summary>
    public void FailDisk()
    {
        if (hasFailed) return;
        using var file = File.OpenHandle(PathOf(Path.Combine(Root, "plug")), FileMode.OpenOrCreate);
        Assert.Equal(0, Control(file, ShutDownFileSystem, WithoutFlush));
        hasFailed = true;
    }

    /// <summary>Nothing more is sent, and what is only in the page cache never reaches the disk.</summary>
    public async Task PowerOffAsync()
    {
        if (boot is null) return;
        await PlugAsync(false);
        FailDisk();
        using (var init = Process.GetProcessById(int.Parse(Init, CultureInfo.InvariantCulture))) init.Kill();
        await boot.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        boot.Dispose();
        boot = null;

        // The network namespace outlives the machine's memory, so it must forget too.
        await link.Machines[index].RunAsync("sh", "-c", "nft flush ruleset; conntrack -F; ip address flush dev eth0 to 10.0.2.128/25");
    }

    /// <summary>Stops or continues every process of the machine.</summary>
    public Task PauseAsync(bool isPaused) => RunAsync("kill -$1 -1", isPaused ? "STOP" : "CONT");

    /// <summary>The ids, as the machine sees them, of its volume's daemons whose arguments have this text.</summary>
    public async Task<string[]> DaemonsAsync(string text) => (await RunAsync("""
        for p in /proc/[0-9]*; do
          if [[ $(readlink $p/cwd) = $1/volumes/replicated/* ]] && grep -qaF -- "$2" $p/cmdline; then echo ${p#/proc/}; fi
        done
        """, Data, text)).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int Control(SafeHandle file, nuint request, in uint flags);
}
