using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Plans;
using Gossip.Kubernetes.Tests.Cel;
using static Gossip.Kubernetes.Tests.Webhooks.ExtensionServer;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>An object never runs with less than it asks for, unless an earlier release has stored it.</summary>
public sealed class UnsupportedWriteTests : ExpressionTest
{
    const string Core = "/api/v1/namespaces/default", Apps = "/apis/apps/v1/namespaces/default", Web = $"{Apps}/deployments/a";
    const string Containers = "containers: [{name: c, image: i}]", Size = "resources: {requests: {storage: 1Mi}}";
    const string Ingresses = "/apis/networking.k8s.io/v1/namespaces/default/ingresses";

    static string Workload(string pod, string more = "", string metadata = "") => "{metadata: {name: a}, spec: {"
        + $"selector: {{matchLabels: {{a: b}}}}, {more} template: {{metadata: {{{metadata} labels: {{a: b}}}}, spec: {{{pod}}}}}}}}}";

    static string Named(string spec) => $"{{metadata: {{name: a}}, spec: {{{spec}}}}}";

    [Fact]
    public async Task Every_kind_with_such_a_field_rejects_it()
    {
        const string Clone = $"{Size}, dataSource: {{kind: PersistentVolumeClaim, name: b}}";
        const string Job = $"template: {{spec: {{restartPolicy: Never, hostUsers: false, {Containers}}}}}";
        (string Path, string Body, string Field)[] writes =
        [
            ($"{Core}/pods", Named($"resources: {{limits: {{memory: 1Gi}}}}, {Containers}"), "spec.resources"),
            ($"{Core}/pods", Named("containers: [{name: c, image: i, securityContext: {seccompProfile: {type: Localhost}}}]"), "type"),
            ($"{Core}/pods", Named($"{Containers}, volumes: [{{name: v, ephemeral: {{volumeClaimTemplate: {{spec: {{{Clone}}}}}}}}}]"),
                "dataSource"),
            ($"{Core}/persistentvolumeclaims", Named(Clone), "spec.dataSource"),
            ($"{Apps}/statefulsets", Workload(Containers, $"volumeClaimTemplates: [{Named(Clone)}],"), "[0].spec.dataSource"),
            ($"{Apps}/deployments", Workload(Containers, metadata: "finalizers: [a.example/b],"), "template.metadata.finalizers"),
            ("/apis/batch/v1/namespaces/default/cronjobs", Named($"schedule: '@daily', jobTemplate: {{spec: {{{Job}}}}}"), "hostUsers"),
            ($"{Core}/services", Named("ports: [{port: 80}], ipFamilyPolicy: RequireDualStack"), "spec.ipFamilyPolicy"),
            ("/apis/node.k8s.io/v1/runtimeclasses", "{metadata: {name: oci}, handler: runsc}", "handler"),
            ("/apis/storage.k8s.io/v1/storageclasses", "{metadata: {name: a}, provisioner: gossip.dev/local, parameters: {encrypt: aes}}",
                "parameters"),
        ];
        foreach (var (path, body, field) in writes) await FailsAsync(422, $"{field}: is not supported", PostAsync(path, body));
    }

    [Fact]
    public async Task A_value_that_asks_for_nothing_is_accepted()
    {
        const string Empty = "hostUsers: true, resources: {limits: {}}, securityContext: {seLinuxOptions: {}}";
        Assert.Empty(await WarningsAsync(HttpMethod.Post, $"{Core}/pods", Named($"{Empty}, {Containers}")));
        await CreateAsync($"{Core}/persistentvolumeclaims", Named($"{Size}, dataSource: {{}}, volumeMode: Filesystem"));
    }

    [Fact]
    public async Task A_stored_object_keeps_what_it_has_and_gains_no_more()
    {
        await StoreAsync($"{Apps}/deployments", Workload($"hostUsers: false, resources: {{limits: {{cpu: 0.5}}}}, {Containers}"));

        await OkAsync(PatchAsync($"{Web}/scale", "{spec: {replicas: 2}}"));
        await OkAsync(SendAsync(
            HttpMethod.Put, Web, Workload("hostUsers: false, resources: {limits: {cpu: 500m}}, containers: [{name: c, image: j}]")));
        await FailsAsync(422, "spec.resources", PatchAsync(Web, "{spec: {template: {spec: {resources: {limits: {cpu: 100m}}}}}}"));
        await OkAsync(PatchAsync(Web, "{spec: {template: {spec: {hostUsers: null}}}}"));
        await FailsAsync(422, "spec.hostUsers", PatchAsync(Web, "{spec: {template: {spec: {hostUsers: false}}}}"));
    }

    [Fact]
    public async Task What_a_webhook_adds_is_rejected_too()
    {
        var client = Server.Serve(_ => Allow("""[{"op": "add", "path": "/spec/hostUsers", "value": false}]"""));
        await CreateAsync(Configuration("Mutating", "m", client, "pods"));

        await FailsAsync(422, "spec.hostUsers", PostAsync($"{Apps}/deployments", Workload(Containers)));
    }

    [Theory]
    [InlineData("nginx.ingress.kubernetes.io/limit-rate: '100'")]
    [InlineData("nginx.ingress.kubernetes.io/proxy-body-size: 1MB")]
    [InlineData("nginx.ingress.kubernetes.io/client-max-body-size: 1MB")]
    [InlineData("nginx.ingress.kubernetes.io/ssl-protocols: TLSv1.3")]
    [InlineData("alb.ingress.kubernetes.io/scheme: internal")]
    [InlineData("nginx.ingress.kubernetes.io/whitelist-source-ranges: 10.0.0.0/8")]
    [InlineData("k8s.apisix.apache.org/auth-type: basicAuth")]
    [InlineData("haproxy.router.openshift.io/ip_whitelist: 10.0.0.0/8")]
    [InlineData("zalando.org/skipper-filter: basicAuth()")]
    [InlineData("ingress.pomerium.io/allowed_domains: a.example")]
    [InlineData("traefik.ingress.kubernetes.io/router.entrypoints: internal")]
    [InlineData("new.example/denyList: 10.0.0.0/8")]
    public async Task An_ingress_cannot_gain_a_limit_that_would_be_ignored(string annotation)
    {
        var ingress = $"{{metadata: {{name: a, annotations: {{{annotation}}}}}, "
            + "spec: {defaultBackend: {service: {name: a, port: {number: 80}}}}}";

        await FailsAsync(422, "cannot enforce", PostAsync(Ingresses, ingress));
        await StoreAsync(Ingresses, ingress);
        await OkAsync(PatchAsync($"{Ingresses}/a", "{metadata: {labels: {a: b}}}"));
    }

    [Theory]
    [InlineData("load-balancer.hetzner.cloud/disable-public-network: 'true'")]
    [InlineData("service.beta.kubernetes.io/do-loadbalancer-network: INTERNAL")]
    [InlineData("service.beta.kubernetes.io/do-loadbalancer-allow-rules: 'cidr:10.0.0.0/8'")]
    [InlineData("service.beta.kubernetes.io/azure-allowed-ip-ranges: 10.0.0.0/8")]
    [InlineData("oci.oraclecloud.com/oci-load-balancer-internal: 'true'")]
    [InlineData("networking.gke.io/load-balancer-type: Internal")]
    public async Task An_internal_load_balancer_needs_source_ranges_and_no_node_ports(string annotation)
    {
        const string Ranges = "loadBalancerSourceRanges: [10.0.0.0/8],", Closed = "allocateLoadBalancerNodePorts: false,";
        foreach (var open in (string[])["", Ranges, Closed])
            await FailsAsync(422, "any client", PostAsync($"{Core}/services", Balancer(annotation, open)));
        await CreateAsync($"{Core}/services", Balancer(annotation, Ranges + Closed));
    }

    [Fact]
    public Task A_load_balancers_other_annotations_are_accepted() => CreateAsync($"{Core}/services", Balancer(
        "metallb.io/allow-shared-ip: a, load-balancer.hetzner.cloud/use-private-ip: 'true', "
        + "service.beta.kubernetes.io/azure-load-balancer-internal: 'false', service.beta.kubernetes.io/aws-load-balancer-type: nlb", ""));

    static string Balancer(string annotations, string spec) =>
        $"{{metadata: {{name: a, annotations: {{{annotations}}}}}, spec: {{{spec} type: LoadBalancer, ports: [{{port: 80}}]}}}}";

    [Fact]
    public void A_plan_rejects_the_field_before_anything_is_written()
    {
        var pod = $"---\n{{apiVersion: v1, kind: Pod, metadata: {{name: a}}, spec: {{hostUsers: false, {Containers}}}}}";

        var fault = Assert.Single(PlanReport.Of(ManifestReader.Read("a.yaml", pod), view: null)["faults"]!.AsArray());
        Assert.Equal("spec.hostUsers", $"{fault!["field"]}");
    }
}
