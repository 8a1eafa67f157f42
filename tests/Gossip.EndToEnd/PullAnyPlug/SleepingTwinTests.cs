using System.Globalization;

namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>Two copies of an app with PostgreSQL, of which one sleeps. GOSSIP_SLEEP_STEPS gives a longer run.</summary>
[SystemTest]
[Costly("SleepTwinTests")]
public sealed class SleepingTwinTests
{
    static readonly string[] Projects = ["twin", "sleeper"];

    /// <summary>The app counts its visits in the database, and exits for good if it cannot reach that at its start.</summary>
    static string Compose(string name, int port, string timeout) => $$"""
        name: {{name}}
        x-all: &all
          image: gossip.internal/postgres:17
          labels: {gossip.dev/idle-timeout: "{{timeout}}"}
          environment: {POSTGRES_PASSWORD: secret, POSTGRES_DB: shop, PGUSER: postgres, PGPASSWORD: secret}
          deploy: {placement: {constraints: [node.labels.shop == open]} }
        services:
          db:
            <<: *all
            command: postgres -c shared_buffers=16MB
            healthcheck: {test: pg_isready -h 127.0.0.1}
            volumes: [data:/var/lib/postgresql/data]
          app:
            <<: *all
            depends_on: {db: {condition: service_healthy} }
            stop_signal: SIGKILL
            entrypoint: [sh, -ec]
            command:
            - |
              psql -h db -c 'CREATE TABLE IF NOT EXISTS visits (id int)'; mkdir -p /tmp/cgi-bin; cd /tmp
              printf '#!/bin/sh\necho\npsql -qAth db -c "INSERT INTO visits VALUES (1); SELECT count(*) FROM visits"' >cgi-bin/visit
              chmod +x cgi-bin/visit; exec busybox httpd -f
            ports: ["{{port}}:80"]
        volumes: {data: }
        """;

    [Fact]
    public async Task The_sleeper_serves_with_the_same_data_whenever_its_twin_does()
    {
        Assert.SkipWhen(Shop.Obstacle is not null, Shop.Obstacle ?? "");
        var steps = int.Parse(Environment.GetEnvironmentVariable("GOSSIP_SLEEP_STEPS") ?? "2", CultureInfo.InvariantCulture);
        await using var shop = await Shop.StartAsync();
        await KubectlAsync(shop, "label node n2 shop=open");
        await Task.WhenAll(Projects.Select(async (name, index) =>
        {
            await File.WriteAllTextAsync(shop.PathOf($"{name}.yaml"), Compose(name, 8000 + index, index == 0 ? "" : "2s"));
            await shop.GossipAsync("apply", "--wait", "-f", shop.PathOf($"{name}.yaml"));
        }));

        var random = new Random(steps);
        for (var step = 1; step <= steps; step++)
        {
            await Shop.UntilAsync("the sleeper has no pod", async () =>
                (await shop.GetAsync(shop.Machines[0], "api/v1/namespaces/sleeper/pods"))["items"]!.AsArray().Count == 0);

            // The first step makes every change, so that the short run has them all.
            foreach (var change in Changes(step).Where(_ => step == 1 || random.Next(3) == 0)) await KubectlAsync(shop, change);
            if (step > 1) await InjectFaultAsync(shop, random);
            await Shop.UntilAsync("the twin serves", async () => await VisitAsync(shop, 8000) is [>= '1' and <= '9', ..]);
            Assert.Equal($"{step}\n", await VisitAsync(shop, 8001));
        }
    }

    static IEnumerable<string> Changes(int step) =>
    [
        "uncordon n2", "cordon n2", $"taint node n2 step-{step}:NoSchedule", "label node n2 --overwrite shop=closed",
        .. Projects.SelectMany(name => new[]
        {
            $"-n {name} create quota step-{step} --hard pods=0", $"-n {name} delete pvc --all --wait=false",
            $"label namespace {name} --overwrite pod-security.kubernetes.io/enforce=restricted",
        }),
    ];

    /// <summary>None of them stops a pod on n2.</summary>
    static async Task InjectFaultAsync(Shop shop, Random random)
    {
        var machine = shop.Machines[random.Next(3)];
        if (machine.Name == "n3")
        {
            await machine.PowerOffAsync();
            await machine.PowerOnAsync();
        }
        else
        {
            await machine.StopNodeAsync(machine.Name == "n1" ? "KILL" : "TERM");
            await machine.StartNodeAsync();
        }
        await shop.UntilAllAreReadyAsync();
    }

    static Task<string> VisitAsync(Shop shop, int port) =>
        shop.OutsideAsync("curl", "-fsSm100", "--noproxy", "*", $"{shop.Machines[0].Address}:{port}/cgi-bin/visit");

    static Task<string> KubectlAsync(Shop shop, string command) => shop.OutsideAsync(
        ["kubectl", "--kubeconfig", shop.PathOf("kubeconfig"), "--cache-dir", shop.PathOf("kubectl"), .. command.Split(' ')]);
}
