namespace Gossip.Kubernetes.Tests.Clients.Conformance;

/// <summary>What kubectl does with objects, one behaviour after another on the same cluster.</summary>
static class Objects
{
    const string Web = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 2
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec: {containers: [{name: c, image: "nginx:1"}]}
        """;

    const string Former = """
        apiVersion: extensions/v1beta1
        kind: Deployment
        metadata: {name: old}
        spec: {template: {metadata: {labels: {app: old}}, spec: {containers: [{name: c, image: "nginx:1"}]}}}
        ---
        apiVersion: extensions/v1beta1
        kind: Ingress
        metadata: {name: old}
        spec: {backend: {serviceName: old, servicePort: 80}}
        """;

    public static readonly Behaviour[] Behaviours =
    [
        new("api-resources", "api-resources", @"deployments\s+deploy\s+"),
        new("create namespace", "create namespace shop", "created"),
        new("create configmap", "create configmap settings --from-literal=a=1", "created"),
        new("create secret", "create secret generic token --from-literal=a=1", "created"),
        new("create deployment", "create deployment made --image=nginx:1", "created"),
        new("create service", "create service clusterip made --tcp=80:8080", "created"),
        new("create quota", "create quota most --hard=pods=100", "created"),
        new("create ingress", "create ingress shop --rule=shop.example/*=web:80", "created"),
        new("run", "run once --image=nginx:1", "created"),
        new("apply", "apply -f -", "created", Web),
        new("apply, unchanged", "apply -f -", "unchanged", Web),
        new("diff after apply", "diff -f -", "^$", Web),
        new("apply --server-side", "apply --server-side --force-conflicts -f -", "serverside-applied", Web),
        new("explain", "explain deployment.spec.replicas", "Number of desired pods"),
        // A rollout would wait for a TCP port, and these containers open none.
        new("expose", "expose deployment web --port=80 --protocol=UDP", "exposed"),
        new("scale", "scale deployment web --replicas=3", "scaled"),
        new("autoscale", "autoscale deployment web --max=5", "autoscaled"),
        new("set image", "set image deployment/web c=nginx:2", "updated"),
        new("set env", "set env deployment/web A=1", "updated"),
        new("label", "label deployment web tier=front", "labeled"),
        new("annotate", "annotate deployment web note=x", "web annotate"),
        new("patch --type=merge",
            "patch deployment web --type=merge -p {'metadata':{'labels':{'b':'c'}}}".Replace("'", "\\\"", StringComparison.Ordinal),
            "patched"),
        new("wait --for=condition", "wait --for=condition=Available deployment/web --timeout=20s", "condition met"),
        new("rollout status", "rollout status deployment/web --timeout=20s", "successfully rolled out"),
        new("get -l -o wide", "get pods -l app=web -o wide", @"web-\S+\s+1/1\s+Running"),
        new("get --field-selector", "get pods --field-selector=status.phase=Running -o name", "pod/web-"),
        new("get --sort-by -o custom-columns", "get pods --sort-by=.metadata.name -o custom-columns=N:.metadata.name", "^N\nmade-"),
        new("describe deployment", "describe deployment web", "nginx:2"),
        new("describe pod", "describe pod once", @"Status:\s+Running"),
        new("describe node", "describe node n1", @"Non-terminated Pods:\s+\([0-5] in total\)"),
        new("cordon", "cordon n1", "cordoned"),
        new("taint", "taint node n1 a=b:NoSchedule", "tainted"),
        new("replace", "replace -f -", "replaced",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {a: '2'}\n"),
        new("delete --dry-run=server", "delete configmap settings --dry-run=server", "server dry run"),
        new("apply a removed API version", "apply -f -", "^(.* created\n){2}$", Former),
        new("apply it again, unchanged", "apply -f -", "^(.* unchanged\n){2}$", Former),
        new("update it in the removed version", "apply -f -", "configured", Former.Replace("80", "81", StringComparison.Ordinal)),
        new("get it in the current version", "get ingress old -o jsonpath={..service.port.number}", "^81$"),
        new("delete it in the removed version", "delete -f -", "deleted", Former),
        new("get defaults", "get deployment made -o jsonpath={.spec.strategy.type},{..imagePullPolicy}", "^RollingUpdate,IfNotPresent$"),
        new("delete -l", "delete deployment -l tier=front", "deleted"),
        new("delete namespace", "delete namespace shop", "deleted"),
    ];
}
