namespace Gossip.EndToEnd.Machines;

/// <summary>The commands of docs/getting-started/cluster.md, read from that page, on three machines without a container engine.</summary>
[SystemTest]
public sealed class GettingStartedTests
{
    /// <summary>The SDK's base image is on loopback, where no node looks. It has Docker's format, as Microsoft's does.</summary>
    const string Sdk = """
        export ContainerBaseImage=127.0.0.1:5000/aspnet:1 DOTNET_CONTAINER_INSECURE_REGISTRIES=127.0.0.1:5000
        export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_GENERATE_ASPNET_CERTIFICATE=false DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=1
        export UseSharedCompilation=false MSBUILDDISABLENODEREUSE=1 NuGetAudit=false TMPDIR=/var/lib/tmp; mkdir -p $TMPDIR

        """;

    const string ServeBaseImage = """
        echo '{version: 0.1, storage: {filesystem: {rootdirectory: /var/lib/base}}, http: {addr: "127.0.0.1:5000"}}' >registry.yaml
        setsid docker-registry serve registry.yaml >/dev/null 2>&1 &
        until curl -s http://127.0.0.1:5000/v2/; do sleep 0.1; done
        skopeo copy --format v2s2 --dest-tls-verify=false oci:aspnet:1 docker://127.0.0.1:5000/aspnet:1
        """;

    /// <summary>Leaves a line for each request: the page, or the error.</summary>
    const string Client = """until test -e enough; do echo "$(curl -sS -m 30 http://ADDRESS:8000 2>&1)" >>responses; sleep 0.05; done""";

    static readonly string Guide = File.ReadAllText(Path.Combine(Examples.Path("hello.yaml"), "../../../docs/getting-started/cluster.md"));

    public GettingStartedTests() => Assert.SkipWhen(BaseImages.Obstacle is not null, BaseImages.Obstacle ?? "");

    [Fact]
    [Costly("The same with a pushed image")]
    public Task A_NET_project_is_served_by_three_machines_and_survives_the_first() => OnThreeMachinesAsync(async (link, machines) =>
    {
        var (first, second) = (machines[0], machines[1]);
        await first.OkAsync($"{BaseImages.AspNet}\n{ServeBaseImage}");

        Assert.EndsWith("gossip.internal/web:1\n", await first.OkAsync(Sdk + Commands("Push an image")), StringComparison.Ordinal);
        await RunItAsync(first);
        Assert.Equal("3\n", await first.OkAsync("kubectl get pods -o custom-columns=:spec.nodeName --no-headers | sort -u | wc -l"));

        // The first replicas replace none, so they are ready before they listen, as in Kubernetes. One response shows only one of them.
        foreach (var pod in (await first.OkAsync("kubectl get pods -o jsonpath='{.items[*].status.podIP}'")).Split(' '))
            await second.UntilAsync($"curl -m 5 http://{pod}:8080", "Hello World!");
        await second.UntilAsync($"curl -m 5 http://{second.Network.Address}:8000", "Hello World!");
        await second.OkAsync($"setsid sh -c '{Client.Replace("ADDRESS", second.Network.Address)}' </dev/null >/dev/null 2>&1 &");
        var update = await first.RunAsync(Sdk + Commands("Update it"));
        Assert.Matches(@"sent [\d.]+ kB of [\d.]+ MB", update.Error);
        foreach (var machine in machines) await first.UntilAsync($"curl -m 5 http://{machine.Network.Address}:8000", "Hello again!");
        await second.UntilAsync("tail -n 1 responses", "Hello again!");
        Assert.Equal("Hello World!\nHello again!\n", await second.OkAsync("touch enough; LC_ALL=C sort -u responses"));

        // The SDK can also push by itself, with the command that a login prints.
        var publish = (await first.OkAsync("gossip image login")).Split('\n').Single(line => line.Contains("dotnet publish"));
        await first.OkAsync($"{Sdk}cd web; {publish} -p:ContainerRepository=shop/web");
        await second.UntilAsync("gossip image list", "gossip.internal/shop/web:latest");
        const string Oci = "dotnet publish web -t:PublishContainer -p:ContainerArchiveOutputPath=$PWD/oci.tar -p:ContainerImageFormat=OCI";
        Assert.Equal("gossip.internal/web:latest\n", await first.OkAsync($"{Sdk}{Oci} >&2; gossip image push oci.tar"));

        await SwitchOffAsync(link, first);
        await second.OkAsync(Commands("Lose a machine"));
        await AssertRecoveredAsync(second, replicas: 4, "Hello again!");
    }, profile: "lan"); // the guide promises an update without a failed request for the default timings

    [Fact]
    public Task An_image_outlives_the_machine_that_it_was_pushed_to() => OnThreeMachinesAsync(async (link, machines) =>
    {
        await machines[0].OkAsync($"{BaseImages.Busybox}\ntar czC busybox . | gossip image push - web:1");

        // No pod has run yet, so only the push can have put the image on another machine.
        await SwitchOffAsync(link, machines[0]);
        await RunItAsync(machines[1]);

        await AssertRecoveredAsync(machines[1], replicas: 3, "Hello World!");
    });

    [Fact]
    public Task An_image_stays_when_both_machines_that_hold_it_leave() => OnThreeMachinesAsync(async (_, machines) =>
    {
        await machines[0].OkAsync($"{BaseImages.Busybox}\ngossip image push busybox web:1");
        var holders = (await machines[0].JsonAsync("gossip image list --json"))[0]!["manifests"]![0]!["holders"]!.AsArray();
        // The second and the third machine are named after their addresses.
        var last = machines[1..].Single(machine => !holders.Any(name => $"{name}".EndsWith(machine.Network.Address[^1])));

        foreach (var machine in machines.Except([last])) await machine.OkAsync("sudo gossip leave");

        await RunItAsync(last);
    });

    static async Task OnThreeMachinesAsync(Func<Link, FreshMachine[], Task> test, string profile = "local")
    {
        await using var link = await Link.CreateAsync(3);
        await using var a = await StartAsync(link.Machines[0], profile);
        await using var b = await StartAsync(link.Machines[1], profile);
        await using var c = await StartAsync(link.Machines[2], profile);
        var key = (await a.OkAsync(Commands("Create the cluster"))).TrimEnd().Split('\n')[^1];
        await Task.WhenAll(((FreshMachine[])[b, c]).Select(machine => machine.OkAsync($"echo {key} | {Commands("Add two machines")}")));
        await test(link, [a, b, c]);
    }

    /// <summary>Its sudo adds a data directory of its own, after which the shared control groups are named, and the timings.</summary>
    static async Task<FreshMachine> StartAsync(NetworkNamespace network, string profile)
    {
        var machine = await FreshMachine.StartAsync(network);
        await machine.OkAsync($"""
            cat >/run/bin/sudo <<'END'
            #!/bin/sh
            case $2 in init|join) exec "$@" --data /var/lib/{network.Name} --profile {profile};; *) exec "$@";; esac
            END
            chmod +x /run/bin/sudo
            """);
        return machine;
    }

    /// <summary>The last command is the request. A person types it later than a script does.</summary>
    static async Task RunItAsync(FreshMachine machine)
    {
        var lines = Commands("Run it", machine.Network.Address).Split('\n');
        await machine.OkAsync(string.Join('\n', lines[..^1]));
        await machine.UntilAsync($"timeout 5 {lines[^1]}", "Hello World!");
    }

    static async Task SwitchOffAsync(Link link, FreshMachine first)
    {
        await link.PlugAsync(0, isIn: false);
        await first.OkAsync($"kill -9 $(cat /var/lib/{first.Network.Name}/lock.pid)");
    }

    static async Task AssertRecoveredAsync(FreshMachine machine, int replicas, string text)
    {
        await machine.UntilAsync("gossip members | grep -c Alive", "2");
        await machine.UntilAsync("kubectl get deployment web --no-headers", $" {replicas}/{replicas} ");
        await LocalCluster.UntilAsync("every image has two copies again", async () =>
            (await machine.JsonAsync("gossip image list --json")).AsArray() is { Count: > 0 } all
                && all.All(each => (int)each!["copies"]! >= 2));
        await machine.UntilAsync("curl -m 5 http://10.0.2.3:8000", text);
    }

    /// <summary>The first shell block under a heading.</summary>
    static string Commands(string heading, string address = "10.0.2.1") =>
        Guide.Split($"\n## {heading}\n")[1].Split("```sh\n")[1].Split("\n```")[0].Replace("10.0.0.5", address, StringComparison.Ordinal);
}
