namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>Both systems get the same objects.</summary>
static class Manifests
{
    const string Resources = """ "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}} """;

    /// <summary>A pod that gets an address, so that its status is its own. It never starts, because a ConfigMap is missing.</summary>
    public static string IdleSpec(int milliCpu, int mebibytes) => $$"""
        "runtimeClassName": "process", "automountServiceAccountToken": false,
        "containers": [{"name": "c", "image": "none", "command": ["true"], "envFrom": [{"configMapRef": {"name": "missing"} }],
          "resources": {"requests": {"cpu": "{{milliCpu}}m", "memory": "{{mebibytes}}Mi"} } }]
        """;

    public static string IdlePod(string name) => Pod(name, IdleSpec(10, 16));

    public static string Pod(string name, string spec) => $$"""
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "{{name}}"}, "spec": { {{spec}} } }
        """;

    /// <summary>Responds with its version and address. It serves through its grace period, as a server with a preStop hook would.</summary>
    public static string Web(string name, int replicas, int version = 1, string rule = "")
    {
        var probe = version == 1 ? "" : """ "readinessProbe": {"httpGet": {"port": 8080}, "periodSeconds": 1}, """;
        return Deployment(name, replicas, $$$$"""
            {{{{rule}}}} "terminationGracePeriodSeconds": 5,
            "containers": [{"name": "web", "image": "gossip.internal/web:1", {{{{probe}}}} {{{{Resources}}}},
              "env": [{"name": "IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}],
              "command": ["/bin/sh", "-c", "trap '' TERM; echo v{{{{version}}}} $IP >/tmp/index.html; exec /bin/httpd -f -p 8080 -h /tmp"]}]
            """);
    }

    public static string Service(string name, int port = 8080) => $$$"""
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "{{{name}}}"},
         "spec": {"type": "NodePort", "selector": {"app": "{{{name}}}"}, "ports": [{"port": 80, "targetPort": {{{port}}} }]}}
        """;

    public static string OnePerNode(string name) => $$"""
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
          {"topologyKey": "kubernetes.io/hostname", "labelSelector": {{Selector(name)}} }]} },
        """;

    public static string PreferablyOnePerNode(string name) => $$"""
        "affinity": {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [
          {"weight": 100, "podAffinityTerm": {"topologyKey": "kubernetes.io/hostname", "labelSelector": {{Selector(name)}} } }]} },
        """;

    public static string InZone(string zone) => $$""" "nodeSelector": {"topology.kubernetes.io/zone": "{{zone}}"}, """;

    public static string EvenOverZones(string name, string otherwise = "DoNotSchedule") => $$"""
        "topologySpreadConstraints": [
          {"maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone", "whenUnsatisfiable": "{{otherwise}}",
           "labelSelector": {{Selector(name)}} }],
        """;

    static string Selector(string name) => $$"""{"matchLabels": {"app": "{{name}}"} }""";

    public static string Deployment(string name, int replicas, string pod) => $$"""
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "{{name}}"},
         "spec": {"replicas": {{replicas}}, "selector": {{Selector(name)}},
          "template": {"metadata": {"labels": {"app": "{{name}}"} }, "spec": { {{pod}} } } } }
        """;
}
