using Gossip.EndToEnd.Machines;
using Gossip.Tests.Images;

namespace Gossip.EndToEnd.Comparison;

/// <summary>The same pods on the kubelet with containerd, and on the OCI runtime.</summary>
[SystemTest]
[Costly("PodLifeTests and the runtime contracts")]
public sealed class KubeletComparisonTests
{
    static readonly Dictionary<string, string> Contexts = new()
    {
        ["root"] = "{}",
        ["user"] = "{runAsUser: 1001}",
        ["group"] = "{runAsUser: 1001, runAsGroup: 1002, fsGroup: 2000}",
        ["root-with-group"] = "{fsGroup: 2000}",
        ["given-already"] = "{runAsUser: 1001, fsGroup: 3000, fsGroupChangePolicy: OnRootMismatch}",
    };

    [Fact]
    public async Task A_process_and_a_watch_see_the_same_as_with_the_kubelet()
    {
        Assert.SkipWhen(RealKubernetes.Obstacle is not null, RealKubernetes.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1, Link.Internet);
        await using var other = await Link.CreateAsync(1, Link.Internet);
        await using var registry = await FakeRegistry.StartAsync();
        using var forward = link.Machines[0].Forward(registry.Url.Port);
        using var otherForward = other.Machines[0].Forward(registry.Url.Port);
        var image = await AddImageAsync(registry);
        await using var kubernetes = new RealKubernetes(other.Machines[0], registry);
        await using var gossip = await MachineCluster.StartAsync(link, hasUsers: true);

        var actual = await LookAsync(words => gossip.KubectlAsync(0, words), $"{gossip.Folder}/ours", image);
        await kubernetes.UntilReadyAsync();
        var expected = await LookAsync(kubernetes.KubectlAsync, $"{gossip.Folder}/theirs", image);

        Assert.Equal(Contexts.Count + 4, expected.Count(line => line.EndsWith(": end", StringComparison.Ordinal)));
        string[] differences =
            [.. expected.Except(actual).Select(line => $"{line} (kubelet)"), .. actual.Except(expected).Select(line => $"{line} (Gossip)")];
        Assert.True(differences.Length == 0, string.Join('\n', differences.Order(StringComparer.Ordinal)));

        var theirs = new ReplacementWatch(kubernetes.KubectlAsync, $"{gossip.Folder}/theirs").RunAsync(image);
        var ours = await new ReplacementWatch(words => gossip.KubectlAsync(0, words), $"{gossip.Folder}/ours").RunAsync(image);
        Assert.Equal(["terminating DELETED", "ADDED ready terminating DELETED", "ADDED ready"], await theirs);
        Assert.Equal(await theirs, ours);

        await CompareMemoryAsync(words => gossip.KubectlAsync(0, words), kubernetes.KubectlAsync, gossip.Folder, image);
    }

    /// <summary>They differ on purpose only in the file cache, which the kubelet counts once it is read twice.</summary>
    static async Task CompareMemoryAsync(
        Func<string[], Task<string>> gossip, Func<string[], Task<string>> kubernetes, string folder, string image)
    {
        const long Slack = 6 << 20;
        var theirSize = MemoryTwin.StartAsync(kubernetes, $"{folder}/theirs", image);
        var ourSize = await MemoryTwin.StartAsync(gossip, $"{folder}/ours", image);
        Assert.Equal(await theirSize, ourSize);

        foreach (var pod in MemoryTwin.Names)
        {
            await LocalCluster.UntilAsync($"the kubelet counts what {pod} holds", async () =>
                Math.Abs(await MemoryTwin.OfKubeletAsync(kubernetes, pod) - MemoryTwin.Held) <= Slack);
            var expected = pod == "cache" ? 0 : MemoryTwin.Held;
            await LocalCluster.UntilAsync($"Gossip counts about {expected} bytes for {pod}", async () =>
                Math.Abs(await MemoryTwin.OfGossipAsync(gossip, pod) - expected) <= Slack);
        }
    }

    /// <returns>The lines that the pods printed, each after its pod's name.</returns>
    static async Task<List<string>> LookAsync(Func<string[], Task<string>> kubectl, string host, string image)
    {
        foreach (var name in Contexts.Keys)
        {
            await Command.OkAsync("sh", "-ec", """
                for volume in "$0-used" "$0-local"; do
                    mkdir -p "$volume/old"; echo >"$volume/old/file"; ln -s "$0.file" "$volume/link"
                    chown -R 5:3000 "$volume"; chmod 700 "$volume/old"; chmod 4500 "$volume/old/file"; chmod 2775 "$volume"
                done
                """, $"{host}/{name}");
        }
        var manifests = Contexts.Select(pod => Read("volumes.yaml").Replace("$NAME", pod.Key).Replace("$CONTEXT", pod.Value));
        var text = string.Join("---\n", manifests.Prepend(Read("pods.yaml")));
        await File.WriteAllTextAsync($"{host}/all.yaml", text.Replace("$HOST", host).Replace("$IMAGE", image));
        await kubectl(["create", "--validate=false", "-f", $"{host}/all.yaml"]);

        string[] unfinished = ["get", "pods", "--field-selector", "status.phase!=Succeeded", "-o", "jsonpath={.items[*].status}"];
        await LocalCluster.UntilAsync("all pods have completed", async () =>
            await kubectl(unfinished) is { Length: > 0 } statuses ? throw new CommandFailed(statuses) : true);
        List<string> lines = [];
        foreach (var pod in (await kubectl(["get", "pods", "-o", "jsonpath={.items[*].metadata.name}"])).Split(' '))
            lines.AddRange((await kubectl(["logs", pod])).TrimEnd().Split('\n').Select(line => $"{pod}: {line}"));
        return lines;
    }

    static async Task<string> AddImageAsync(FakeRegistry registry)
    {
        var files = new TarBuilder().Directory("bin").File("bin/busybox", await File.ReadAllBytesAsync("/bin/busybox"), "755")
            .File("look", Read("look.sh"), "755").Directory("tmp", "1777").Directory("etc")
            .File("etc/passwd", "root:x:0:0::/root:/bin/sh\napp:x:101:102::/home/app:/bin/sh\n").File("etc/group", "logs:x:4:app\n");
        foreach (var applet in (await Command.OkAsync("/bin/busybox", "--list")).TrimEnd().Split('\n').Except(["busybox"]))
            files.Symlink($"bin/{applet}", "busybox");
        return registry.Add("look", "1", BuiltImage.Of([BuiltLayer.Of(files)], """{"Env": ["HOSTNAME=0.0.0.0"], "Cmd": ["/look"]}"""));
    }

    static string Read(string name) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Comparison", name));
}
