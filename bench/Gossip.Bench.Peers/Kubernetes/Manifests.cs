namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>Both systems get the same objects.</summary>
static class Manifests
{
    const string Resources = """ "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}} """;

    /// <summary>Pods that are placed and never start, because a ConfigMap is missing.</summary>
    public static string Idle(string name, int replicas, string rule) => Deployment(name, replicas, $$$"""
        {{{rule}}} "runtimeClassName": "process", "volumes": [{"name": "v", "configMap": {"name": "missing"}}],
        "containers": [{"name": "c", "image": "none", "command": ["true"],
          "volumeMounts": [{"name": "v", "mountPath": "/v"}], {{{Resources}}} }]
        """);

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

    public static string EvenOverZones(string name) => $$"""
        "topologySpreadConstraints": [
          {"maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone", "whenUnsatisfiable": "DoNotSchedule",
           "labelSelector": {{Selector(name)}} }],
        """;

    static string Selector(string name) => $$"""{"matchLabels": {"app": "{{name}}"} }""";

    public static string Deployment(string name, int replicas, string pod) => $$"""
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "{{name}}"},
         "spec": {"replicas": {{replicas}}, "selector": {{Selector(name)}},
          "template": {"metadata": {"labels": {"app": "{{name}}"} }, "spec": { {{pod}} } } } }
        """;
}
