using System.Text.Json.Nodes;
using Gossip.Cli.Services;
using Gossip.Core.Templates;
using Gossip.Formats;
using Gossip.Formats.Applying;
using static Gossip.Cli.Tests.Services.Objects;

namespace Gossip.Cli.Tests.Services;

public sealed class ServiceStatusTests
{
    const string Probe = "readinessProbe: {periodSeconds: 10, failureThreshold: 3}";

    static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void The_state_sums_up_the_replicas()
    {
        var crashing = Pod("b", "waiting: {reason: CrashLoopBackOff}");
        Assert.Equal("running", Of(Deployment(1), [Pod("a", isReady: true)]).State);
        Assert.Equal("healthy", Of(Deployment(1), [Pod("a", isReady: true, probe: Probe)]).State);
        Assert.Equal("starting", Of(Deployment(1), [Pod("a", probe: Probe)], seconds: 29).State);
        Assert.Equal("unhealthy", Of(Deployment(1), [Pod("a", probe: Probe)], seconds: 31).State);
        Assert.Equal("restarting", Of(Deployment(1), [crashing]).State);
        Assert.Equal("degraded", Of(Deployment(1), [Pod("a", isReady: true), crashing]).State);
        Assert.Equal("stopped", Of(Deployment(0), []).State);
    }

    [Fact]
    public void A_Compose_service_that_never_passes_its_check_is_unhealthy_after_its_start_period()
    {
        var pod = Pod("a", probe: Probe);
        pod["status"]!["containerStatuses"]![0]!["started"] = false;
        Assert.Equal("starting", Of(Deployment(1), [pod], seconds: 1000).State);

        pod.WithAnnotation(PodTrouble.StartPeriodKey, "60s");
        Assert.Equal("starting", Of(Deployment(1), [pod], seconds: 89).State);
        Assert.Equal("unhealthy", Of(Deployment(1), [pod], seconds: 91).State);
    }

    [Fact]
    public void A_service_that_has_ended_shows_the_code_of_a_failed_replica()
    {
        JsonObject[] pods = [Pod("a", "terminated: {exitCode: 0}"), Pod("b", "terminated: {exitCode: 3}")];

        var row = Of(Deployment(2), [.. pods.Select(pod => pod.WithAnnotation(RestartAnnotations.RemainKey, "true"))]);

        Assert.Equal(("shop", "exited", 3), (row.Application, row.State, row.ExitCode));
    }

    [Fact]
    public void Every_way_in_from_outside_is_listed()
    {
        JsonObject[] services =
        [
            Service("web", "ports: [{port: 80}]"),
            Service("web-published", "type: LoadBalancer, ports: [{port: 8080, targetPort: 80, nodePort: 31000}]"),
            Service("web-nodeport", "type: NodePort, ports: [{port: 53, protocol: UDP, nodePort: 30053}]"),
            Service("web-at-1", "externalIPs: [10.0.0.7], ports: [{port: 81, targetPort: 80}]"),
            Read("{metadata: {name: db, namespace: shop}, spec: {selector: {app: db}, type: NodePort, ports: [{port: 1}]}}"),
        ];
        services[1]["status"] = Read("loadBalancer: {ingress: [{ip: 10.0.0.1}, {ip: 10.0.0.2}]}").DeepClone();
        var ingress = Read("""
            metadata: {name: site, namespace: shop}
            spec: {tls: [{hosts: [a.test]}], rules: [{host: a.test, http: {paths: [{path: /, backend: {service: {name: web}}}]}}]}
            """);

        var row = Of(Deployment(1, "{containerPort: 22, hostPort: 2222, hostIP: 127.0.0.1}"), [Pod("a")], 0, services, [ingress]);

        Assert.Equal(
            ["10.0.0.7 81 80 TCP", "127.0.0.1 2222 22 TCP", "10.0.0.1,10.0.0.2 8080 80 TCP", "10.0.0.1 30053 53 UDP"],
            row.Ports.Select(port => $"{string.Join(',', port.Addresses)} {port.Port} {port.TargetPort} {port.Protocol}"));
        Assert.Equal(["https://a.test/"], row.Urls);
    }

    static JsonObject Service(string name, string spec) =>
        Read($$"""{metadata: {name: {{name}}, namespace: shop}, spec: {selector: {app: web}, {{spec}} } }""");

    static ServiceStatus Of(
        JsonObject deployment, JsonObject[] pods, int seconds = 0, JsonObject[]? services = null, JsonObject[]? ingresses = null)
    {
        var objects = WorkloadReader.Kinds.ToDictionary(kind => kind, kind => kind == "Deployment" ? [deployment] : (JsonObject[])[]);
        objects["Pod"] = pods;
        objects["Service"] = services ?? [];
        objects["Ingress"] = ingresses ?? [];
        return Assert.Single(ServiceStatus.Of(objects, Start.AddSeconds(seconds)));
    }
}
