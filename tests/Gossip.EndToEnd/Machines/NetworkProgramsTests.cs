using System.Net.Sockets;
using System.Text;

namespace Gossip.EndToEnd.Machines;

/// <summary>Traefik and CoreDNS from conda-forge, unmodified, as pods that read the API with their service accounts.</summary>
[SystemTest]
public sealed class NetworkProgramsTests
{
    static readonly string Tools = Environment.GetEnvironmentVariable("GOSSIP_NETWORK_TOOLS") ?? "/opt/gossip-tools/network";

    static readonly string Manifest = $$"""
        {{Program("traefik", "8000", "TCP", """
            - {apiGroups: [""], resources: [services, secrets, nodes, namespaces, configmaps], verbs: [list, watch]}
            - {apiGroups: [networking.k8s.io], resources: [ingresses, ingressclasses], verbs: [list, watch]}
            - {apiGroups: [networking.k8s.io], resources: [ingresses/status], verbs: [update]}
            """, """
            --global.checknewversion=false, --global.sendanonymoususage=false, '--entrypoints.web.address=:8000',
                      --providers.kubernetesingress.ingressendpoint.publishedservice=default/traefik
            """)}}
        ---
        {{Program("coredns", "53", "UDP", """
            - {apiGroups: [""], resources: [services, endpoints, pods, namespaces], verbs: [list, watch]}
            """, "-conf, /config/Corefile")}}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: config}
        data: {Corefile: ".:53 {\n kubernetes cluster.local in-addr.arpa\n}\n"}
        ---
        apiVersion: networking.k8s.io/v1
        kind: IngressClass
        metadata: {name: traefik, annotations: {ingressclass.kubernetes.io/is-default-class: "true"} }
        spec: {controller: traefik.io/ingress-controller}
        ---
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: web}
        spec: {rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80} } } }]} }]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, nodePort: 30080}]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: peers}
        spec: {clusterIP: None, selector: {app: web} }
        ---
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: web}
        spec:
          serviceName: peers
          selector: {matchLabels: {app: web} }
          template:
            metadata: {labels: {app: web} }
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 600
              containers:
              - name: main
                command: [sh, -c, 'hostname >/tmp/index.html; exec /bin/busybox httpd -f -h /tmp']
                lifecycle: {preStop: {sleep: {seconds: 590} } }
        """;

    /// <summary>A program with its account and role, behind a LoadBalancer.</summary>
    static string Program(string name, string port, string protocol, string rules, string arguments) => $$"""
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: {{name}} }
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: {{name}} }
        rules:
        - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
        {{rules}}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: {{name}} }
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{name}} }
        subjects: [{kind: ServiceAccount, name: {{name}}, namespace: default}]
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: {{name}} }
        spec: {type: LoadBalancer, selector: {app: {{name}} }, ports: [{port: {{port}}, protocol: {{protocol}} }]}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: {{name}}, labels: {app: {{name}} } }
        spec:
          runtimeClassName: process
          serviceAccountName: {{name}}
          volumes: [{name: config, configMap: {name: config} }]
          containers:
          - name: main
            command: [{{Tools}}/bin/{{name}}, {{arguments}}]
            volumeMounts: [{name: config, mountPath: /config}]
        """;

    [Fact]
    public async Task Traefik_routes_to_a_service_and_CoreDNS_answers_for_it()
    {
        var obstacle = WebPods.Obstacle ?? (File.Exists($"{Tools}/bin/traefik") ? null : "run scripts/install-test-tools");
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        await using var cluster = await MachineCluster.StartAsync(
            link, _ => ["--docker", "none", "--service-range", "10.201.0.0/20"], hasUsers: true);
        var machine = link.Machines[0];
        Task<string> KubectlAsync(params string[] words) => cluster.KubectlAsync(0, words);
        Task UntilShownAsync(string what, string path, string expected) => LocalCluster.UntilAsync(
            $"{what} has {path} = {expected}", async () => await KubectlAsync("get", what, "-o", $"jsonpath={{{path}}}") == expected);
        Task UntilResolvedAsync(string name, string ip) => LocalCluster.UntilAsync($"CoreDNS has {ip} for {name}", async () =>
            (await machine.RunAsync("busybox", "nslookup", "-type=a", $"{name}.default.svc.cluster.local", machine.Address))
            .Contains($"Address: {ip}\n", StringComparison.Ordinal));
        await cluster.CreateAsync(Manifest);

        await LocalCluster.UntilAsync("Traefik routes to the pod", async () =>
            await machine.Browser.GetStringAsync($"http://{machine.Address}:8000/") == "web-0\n");
        await UntilShownAsync("ingress/web", ".status.loadBalancer.ingress[*].ip", machine.Address);
        await UntilResolvedAsync("web", await KubectlAsync("get", "service/web", "-o", "jsonpath={.spec.clusterIP}"));
        await UntilResolvedAsync("web-0.peers", await KubectlAsync("get", "pod/web-0", "-o", "jsonpath={.status.podIP}"));
        await UntilResolvedAsync("kubernetes", "10.201.0.1");

        // The cluster's own DNS keeps its port 53, and the Service kubernetes works by name and by address.
        Assert.Equal("200 200 ", await KubectlAsync("exec", "coredns", "--", "sh", "-c", """
            cd /var/run/secrets/kubernetes.io/serviceaccount
            for host in kubernetes.default.svc 10.201.0.1; do
              curl -sS --noproxy '*' --cacert ca.crt -H "Authorization: Bearer $(cat token)" -o /dev/null -w '%{http_code} ' \
                https://$host/api/v1/services
            done
            """));

        // A pod in its preStop keeps its connections, and gets new ones while it is the only one.
        using var open = new NetworkStream(await machine.ConnectAsync(machine.Address, 30080), ownsSocket: true);
        await KubectlAsync("delete", "pod/web-0", "--wait=false");
        await LocalCluster.UntilAsync("the endpoint is serving and terminating", async () => "true true" == await KubectlAsync(
            "get", "endpointslices", "-l", "kubernetes.io/service-name=web", "-o", "jsonpath={..serving} {..terminating}"));
        await LocalCluster.UntilAsync("it has left DNS", async () => !await machine.ResolvesAsync("peers", "10.201.0.10"));
        Assert.Equal("web-0\n", await machine.Browser.GetStringAsync($"http://{machine.Address}:30080/"));
        await open.WriteAsync(Encoding.ASCII.GetBytes("GET / HTTP/1.0\r\n\r\n"));
        using var response = new StreamReader(open);
        Assert.EndsWith("web-0\n", await response.ReadToEndAsync(), StringComparison.Ordinal);
    }
}
