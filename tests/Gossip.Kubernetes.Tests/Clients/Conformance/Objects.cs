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
        new("tells versions and kinds", "api-resources", @"deployments\s+deploy\s+"),
        new("creates a namespace", "create namespace shop", "created"),
        new("creates a ConfigMap of literals", "create configmap settings --from-literal=a=1", "created"),
        new("creates a Secret of literals", "create secret generic token --from-literal=a=1", "created"),
        new("creates a Deployment of an image", "create deployment made --image=nginx:1", "created"),
        new("creates a Service", "create service clusterip made --tcp=80:8080", "created"),
        new("creates a ResourceQuota", "create quota most --hard=pods=100", "created"),
        new("creates an Ingress", "create ingress shop --rule=shop.example/*=web:80", "created"),
        new("runs a pod", "run once --image=nginx:1", "created"),
        new("applies a manifest", "apply -f -", "created", Web),
        new("applies it again without a change", "apply -f -", "unchanged", Web),
        new("finds no difference after an apply", "diff -f -", "^$", Web),
        new("applies on the server", "apply --server-side --force-conflicts -f -", "serverside-applied", Web),
        new("explains fields", "explain deployment.spec.replicas", "Number of desired pods"),
        new("exposes a workload", "expose deployment web --port=80", "exposed"),
        new("scales", "scale deployment web --replicas=3", "scaled"),
        new("scales by what pods use", "autoscale deployment web --max=5", "autoscaled"),
        new("sets an image", "set image deployment/web c=nginx:2", "updated"),
        new("sets variables", "set env deployment/web A=1", "updated"),
        new("labels", "label deployment web tier=front", "labeled"),
        new("annotates", "annotate deployment web note=x", "web annotate"),
        new("patches by merge",
            "patch deployment web --type=merge -p {'metadata':{'labels':{'b':'c'}}}".Replace("'", "\\\"", StringComparison.Ordinal),
            "patched"),
        new("waits for a condition", "wait --for=condition=Available deployment/web --timeout=20s", "condition met"),
        new("waits for a rollout", "rollout status deployment/web --timeout=20s", "successfully rolled out"),
        new("lists by label, wide", "get pods -l app=web -o wide", @"web-\S+\s+1/1\s+Running"),
        new("lists by field", "get pods --field-selector=status.phase=Running -o name", "pod/web-"),
        new("prints chosen columns, sorted", "get pods --sort-by=.metadata.name -o custom-columns=N:.metadata.name", "^N\nmade-"),
        new("describes a workload", "describe deployment web", "nginx:2"),
        new("describes a pod", "describe pod once", @"Status:\s+Running"),
        new("describes a node", "describe node n1", @"Non-terminated Pods:\s+\([0-5] in total\)"),
        new("cordons a node", "cordon n1", "cordoned"),
        new("taints a node", "taint node n1 a=b:NoSchedule", "tainted"),
        new("replaces an object", "replace -f -", "replaced",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {a: '2'}\n"),
        new("tries a write without doing it", "delete configmap settings --dry-run=server", "server dry run"),
        new("applies a version that was removed", "apply -f -", "^(.* created\n){2}$", Former),
        new("applies that again without a change", "apply -f -", "^(.* unchanged\n){2}$", Former),
        new("changes it in that version", "apply -f -", "configured", Former.Replace("80", "81", StringComparison.Ordinal)),
        new("reads it in the present version", "get ingress old -o jsonpath={..service.port.number}", "^81$"),
        new("deletes it in that version", "delete -f -", "deleted", Former),
        new("finds defaults", "get deployment made -o jsonpath={.spec.strategy.type},{..imagePullPolicy}", "^RollingUpdate,IfNotPresent$"),
        new("deletes by label", "delete deployment -l tier=front", "deleted"),
        new("deletes a namespace", "delete namespace shop", "deleted"),
    ];
}
