using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Gossip.Bench.Peers.Volumes;

/// <summary>
/// A pod overwrites random pages of a large file, syncs each, and logs the time. Its downtime is the gap in that log between the two nodes.
/// Gossip moves it from a to b. Then it is stopped, rsync copies the same image back over the same link, and it is started on a.
/// </summary>
sealed class MoveBench(BenchRun run, string gossip)
{
    const string Claims = "api/v1/namespaces/default/persistentvolumeclaims", Pods = "api/v1/namespaces/default/pods";

    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    readonly string directory = run.NewDirectory();
    readonly HttpClient api = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new("http://127.0.0.1:8001") };

    public async Task<Row> RunAsync(int megabytes, int mbit)
    {
        run.OnDispose(api.Dispose);
        await StartAsync();
        await CreateAsync("apis/storage.k8s.io/v1/storageclasses", """
            apiVersion: storage.k8s.io/v1
            kind: StorageClass
            metadata: {name: kept}
            provisioner: gossip.dev/local
            reclaimPolicy: Retain
            """);
        await CreateAsync(Claims, Claim("data", megabytes));
        await CreateAsync(Pods, Pod("data", megabytes));
        await UntilWritingAsync("a");
        if (mbit > 0) await ShellAsync($"tc qdisc add dev lo root tbf rate {mbit}mbit burst 1mb latency 10ms");

        await ShellAsync("gossip volume move data b");
        var ours = await UntilWritingAsync("b");

        await StopAsync("data");
        await ShellAsync("rsync --sparse --fsync rsync://127.0.0.1:8730/b/claims/default/data+ext4 a/claims/default/copy+ext4");
        await CreateAsync(Claims, Claim("copy", megabytes));
        await CreateAsync(Pods, Pod("copy", megabytes));
        var theirs = await UntilWritingAsync("a", "copy");

        await StopAsync("copy");
        if (mbit > 0) await ShellAsync("tc qdisc del dev lo root");
        var link = mbit > 0 ? $"at {mbit:N0} Mbit/s" : "over loopback";
        return new Row($"Downtime in a move of {megabytes:N0} MB {link}", "s", ours, new Result("stop, rsync and start", theirs));
    }

    static string Claim(string name, int megabytes) => $$$"""
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: {{{name}}}, annotations: {volume.kubernetes.io/selected-node: a, gossip.dev/reclaim-policy: Retain}}
        spec: {storageClassName: kept, accessModes: [ReadWriteOnce], resources: {requests: {storage: {{{megabytes * 2 + 100}}}M}} }
        """;

    static string Pod(string claim, int megabytes) => $$$"""
        apiVersion: v1
        kind: Pod
        metadata: {name: {{{claim}}} }
        spec:
          runtimeClassName: process
          volumes: [{name: data, persistentVolumeClaim: {claimName: {{{claim}}} }}]
          containers:
          - name: main
            volumeMounts: [{name: data, mountPath: /data}]
            env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}} }]
            command:
            - bash
            - -ec
            - |
              trap exit TERM; cd $GOSSIP_ROOT/data
              [ -e table ] || { head -c {{{megabytes}}}MB /dev/urandom >table; sync table; }
              while sleep 0.02; do
                dd if=/dev/urandom of=table bs=8000 count=1 seek=$[SRANDOM % {{{megabytes * 125}}}] conv=notrunc,fsync status=none
                echo $NODE $EPOCHREALTIME >>times
              done
        """;

    async Task StartAsync()
    {
        await ShellAsync("gossip keygen --to key; printf 'uid=0\\nuse chroot=no\\n[b]\\npath=%s/b\\n' \"$PWD\" >rsyncd.conf");
        _ = new ServerProcess(run, ServerProcess.Find("rsync", "rsync"),
            ["--daemon", "--no-detach", "--address=127.0.0.1", "--port=8730", $"--config={directory}/rsyncd.conf"]);
        foreach (var (name, number) in ((string, int)[])[("a", 1), ("b", 2)])
            await new ServerProcess(run, gossip,
            [
                "run", "--name", name, "--data", $"{directory}/{name}", "--key-file", $"{directory}/key", "--bind", "127.0.0.1",
                "--port", $"700{number}", "--join", "127.0.0.1:7001", "--api", $"127.0.0.1:800{number}", "--insecure-api",
                "--docker", "none", "--oci", "off", "--network", "none",
            ]).WaitForAsync("ready ");
    }

    /// <returns>The seconds between the last write on the node before and the first on this one.</returns>
    async Task<double> UntilWritingAsync(string node, string claim = "data")
    {
        // Looking takes processor time, so it waits for the pod first.
        await UntilAsync(async () => await api.GetStringAsync($"{Pods}/{claim}") is var pod
            && pod.Contains($"\"nodeName\":\"{node}\"", StringComparison.Ordinal) && pod.Contains("\"Running\"", StringComparison.Ordinal));
        string[][] times = [];
        await UntilAsync(async () =>
        {
            await Task.Delay(500);
            var log = await ShellAsync($"gossip volume cp {claim}:times - 2>/dev/null | tar xO 2>/dev/null || :");
            times = [.. log.Split('\n').SkipLast(1).Select(line => line.Split(' '))];
            return times is [.., [var last, _]] && last == node;
        });
        var before = Array.FindLastIndex(times, time => time[0] != node);
        return before < 0 ? 0 : Seconds(times[before + 1]) - Seconds(times[before]);

        static double Seconds(string[] time) => double.Parse(time[1], CultureInfo.InvariantCulture);
    }

    async Task StopAsync(string pod)
    {
        (await api.DeleteAsync($"{Pods}/{pod}")).EnsureSuccessStatusCode();
        await UntilAsync(async () => !(await api.GetAsync($"{Pods}/{pod}")).IsSuccessStatusCode);
        await ShellAsync($"while [ \"$(losetup --associated ?/claims/default/{pod}+ext4)\" ]; do sleep 0.01; done");
    }

    async Task CreateAsync(string path, string manifest)
    {
        using var response = await api.PostAsync(path, new StringContent(manifest, Encoding.UTF8, "application/yaml"));
        if (!response.IsSuccessStatusCode) throw new IOException(await response.Content.ReadAsStringAsync());
    }

    static async Task UntilAsync(Func<Task<bool>> holds)
    {
        for (var clock = Stopwatch.StartNew(); !await holds(); await Task.Delay(20))
            if (clock.Elapsed > Timeout) throw new TimeoutException("the pod did not start or stop");
    }

    async Task<string> ShellAsync(string script)
    {
        var start = new ProcessStartInfo("bash", ["-ec", $"gossip() {{ \"$0\" \"$@\"; }}; {script}", gossip])
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
        };
        start.Environment["GOSSIP_SERVER"] = api.BaseAddress!.ToString();
        using var shell = Process.Start(start)!;
        var output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        return shell.ExitCode == 0 ? output : throw new IOException($"failed: {script}");
    }
}
