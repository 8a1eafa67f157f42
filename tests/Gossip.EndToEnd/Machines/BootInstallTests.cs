using Gossip.Node.Sealing;
using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Machines;

/// <summary>A node that <c>gossip boot install</c> starts with the options from the manual, so with its API on loopback.</summary>
[SystemTest]
public sealed class BootInstallTests
{
    [Fact]
    public async Task The_service_gets_the_key_and_the_paths_and_its_containers_reach_the_API()
    {
        Assert.SkipWhen((Link.Obstacle ?? DockerEngine.Obstacle) is not null, Link.Obstacle ?? DockerEngine.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        await using var engine = new DockerEngine(link.Machines[0].Enter);
        await engine.StartAsync();
        await engine.Client.ImportToolsAsync();
        await using var machine = await FreshMachine.StartAsync(link.Machines[0], hasSystemd: true);
        var data = Path.Combine(engine.Folder, "node"); // where the engine sees it too
        var key = Keyring.Generate().Reveal();

        await machine.OkAsync(
            $"cd {engine.Folder}; GOSSIP_KEY={key} gossip boot install -- --bind 10.0.2.1 --data=node --docker {engine.Endpoint}");

        var unit = await machine.OkAsync("cat /etc/systemd/system/gossip.service");
        Assert.Contains($"\"--data\" \"{data}\"", unit, StringComparison.Ordinal);
        Assert.Contains("Before=gossip.service", await machine.OkAsync("cat /etc/systemd/system/libpod-*/*"), StringComparison.Ordinal);
        Assert.DoesNotContain(key, unit, StringComparison.Ordinal);
        await machine.OkAsync($"GOSSIP_KEY={key} gossip kubeconfig --merge");
        await machine.UntilAsync("kubectl get nodes", " Ready");
        await machine.OkAsync($$"""
            gossip apply -f - <<'END'
            apiVersion: v1
            kind: Pod
            metadata: {name: client}
            spec:
              terminationGracePeriodSeconds: 0
              containers:
              - name: main
                image: {{TestImage.Tools}}
                command:
                - sh
                - -c
                - until nc $KUBERNETES_SERVICE_HOST $KUBERNETES_SERVICE_PORT -e true && nc kubernetes.default.svc 443 -e true;
                  do sleep 0.2; done; echo connected; sleep 600
            END
            """);
        await machine.UntilAsync("gossip logs client", "connected");
        await Assert.ThrowsAsync<IOException>(() => link.Machines[0].ConnectAsync("10.0.2.1", 8080)); // not opened to the network
        await machine.OkAsync("kubectl delete pod client; systemctl stop");
    }
}
