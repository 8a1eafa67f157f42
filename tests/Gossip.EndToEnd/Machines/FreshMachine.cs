using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Machines;

/// <summary>
/// A machine to install a node on: a network namespace with its own processes and its own /etc, /root, /run, /var/lib and /var/log. It
/// has <c>gossip</c> on its PATH, and an ordinary user named ann. Nothing that runs on it outlives it.
/// </summary>
public sealed class FreshMachine : IAsyncDisposable
{
    /// <summary>The first process of the machine. The shell reaps orphans while it waits.</summary>
    const string Boot = """
        mount -t tmpfs -o mode=755 none /run
        for each in etc root; do
          mkdir -p /run/$each/upper /run/$each/work
          mount -t overlay -o lowerdir=/$each,upperdir=/run/$each/upper,workdir=/run/$each/work none /$each
        done
        rm -rf /etc/gossip /etc/systemd/system/gossip.service /etc/systemd/system/*.d/gossip.conf /root/.kube /root/.config/gossip
        mkdir -p "$0/lib/program" "$0/lib/ann" "$0/log" /run/bin /run/empty
        mount -t overlay -o "ro,lowerdir=$1:/run/empty" none "$0/lib/program" # a file system that isolated pods do not see by default
        mount --rbind "$0/lib" /var/lib
        mount --bind "$0/log" /var/log
        echo ann:x:4242:4242::/var/lib/ann:/bin/sh >>/etc/passwd
        chown 4242 /var/lib/ann
        hostname host
        echo booted
        sleep infinity & wait
        """;

    /// <summary>As much of systemctl as a node needs: it runs the unit's command in the unit's environment.</summary>
    const string Systemctl = """
        #!/bin/sh
        echo "$*" >>/var/log/systemctl
        unit=/etc/systemd/system/gossip.service
        case "$1" in
          enable)
            kill -0 "$(cat /run/unit.pid)" 2>/dev/null && exit
            eval "set -- $(sed -n 's/^Environment=//p' $unit | tr '\n' ' ') $(sed -n 's/^ExecStart=//p' $unit)"
            cd /; setsid env -i "$@" </dev/null >>/var/log/journal 2>&1 &
            echo $! >/run/unit.pid ;;
          stop)
            kill "$(cat /run/unit.pid)"
            while kill -0 "$(cat /run/unit.pid)" 2>/dev/null; do sleep 0.1; done ;;
        esac
        """;

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-fresh-");
    readonly Process first;

    FreshMachine(NetworkNamespace network, string build)
    {
        Network = network;
        string[] words =
        [
            "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc",
            "sh", "-ec", Boot, directory.FullName, build,
        ];
        first = TestProcess.Start(network.Around(new ProcessStartInfo("unshare", words) { RedirectStandardOutput = true }))!;
    }

    public NetworkNamespace Network { get; }

    /// <summary>The words before a command that run it on this machine.</summary>
    public string[] Enter => ["nsenter", "-t", Init, "--net", "--mount", "--pid", "--"];

    string Init => File.ReadAllText($"/proc/{first.Id}/task/{first.Id}/children").Trim();

    /// <param name="release">The directory of an earlier release; null for this build.</param>
    public static async Task<FreshMachine> StartAsync(NetworkNamespace network, bool hasSystemd = false, string? release = null)
    {
        var machine = new FreshMachine(network, release ?? GossipProgram.Directory);
        Assert.Equal("booted", await machine.first.StandardOutput.ReadLineAsync());
        if (hasSystemd)
            await machine.OkAsync($"mkdir -p /run/systemd/system /etc/systemd/system; cat >/run/bin/systemctl <<'END'\n{Systemctl}\nEND\n"
                + "chmod +x /run/bin/systemctl");
        return machine;
    }

    /// <summary>Runs a shell script as root, or as ann.</summary>
    public Task<GossipOutcome> RunAsync(string script, bool asAnn = false)
    {
        var start = GossipProgram.With();
        start.FileName = "nsenter";
        string[] user = asAnn ? ["setpriv", "--reuid=4242", "--regid=4242", "--clear-groups"] : [];
        foreach (var word in (string[])["-t", Init, "--net", "--mount", "--uts", "--pid", .. user, "sh", "-ec", $"cd; {script}"])
            start.ArgumentList.Add(word);
        foreach (var name in (string[])["SUDO_USER", "KUBECONFIG", "GOSSIP_KEY", "GOSSIP_SERVER", "XDG_CONFIG_HOME", "XDG_DATA_HOME"])
            start.Environment.Remove(name);
        start.Environment["HOME"] = asAnn ? "/var/lib/ann" : "/root";
        start.Environment["PATH"] = $"/run/bin:/var/lib/program:{start.Environment["PATH"]}:/usr/sbin:/sbin";
        return GossipProgram.RunAsync(start);
    }

    /// <returns>Its output.</returns>
    /// <exception cref="CommandFailed">Its exit code is not 0.</exception>
    public async Task<string> OkAsync(string script, bool asAnn = false)
    {
        var (code, output, error) = await RunAsync(script, asAnn);
        return code == 0 ? output : throw new CommandFailed($"{script} ended with {code}: {error}{output}");
    }

    public async Task<JsonNode> JsonAsync(string script, bool asAnn = false) => JsonNode.Parse(await OkAsync(script, asAnn))!;

    public Task UntilAsync(string script, string expected) => LocalCluster.UntilAsync(
        $"'{script}' prints '{expected}'", async () => (await OkAsync(script)).Contains(expected, StringComparison.Ordinal));

    /// <summary>The files, rules, routes, devices, mounts and processes that a node has on this machine, one a line.</summary>
    public Task<string> TracesAsync() => OkAsync("""
        ls -d /etc/gossip /var/lib/gossip /var/lib/data /var/log/gossip.log /etc/systemd/system/gossip.service 2>/dev/null || true
        ls /etc/systemd/system/*.d/gossip.conf 2>/dev/null || true
        { nft list tables; iptables -S; ip -o link; } | grep -E 'gossip( |0|-for|-unanswered|$)|gsp-' || true
        grep -E '/lib/(gossip|data)/| /run/gossip' /proc/mounts || true # other tests' pods were mounted before this machine began
        ip route show proto 73; ip route show proto 74
        cat /proc/[0-9]*/comm 2>/dev/null | grep -E '^(gossip|gossip-shim|runc|tail)$' || true
        """);

    public async ValueTask DisposeAsync()
    {
        await RunAsync("test ! -e /etc/gossip/node.json || gossip leave --force --timeout 1s --delete-data"); // frees control groups
        first.Kill();
        await first.WaitForExitAsync();
        first.Dispose();
        await Command.OkAsync("rm", "-rf", "--one-file-system", directory.FullName);
    }
}
