using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Tests.Services;

/// <summary>The Deployment web and its pods, as the API shows them.</summary>
static class Objects
{
    public const string Running = "running: {startedAt: '2026-01-01T00:00:00Z'}";

    public static JsonObject Read(string yaml) =>
        DocumentReader.ReadFile("test.yaml", System.Text.Encoding.UTF8.GetBytes($"---\n{yaml}")).Manifests.Single().Root;

    public static JsonObject Deployment(int replicas, string ports = "") => Read($$"""
        metadata: {name: web, namespace: shop, labels: {gossip.dev/application: shop} }
        spec:
          replicas: {{replicas}}
          template: {metadata: {labels: {app: web} }, spec: {containers: [{name: main, ports: [{{ports}}]}]} }
        """);

    public static JsonObject Pod(
        string name, string state = Running, bool isReady = false, string phase = "Running", string probe = "",
        int restarts = 0) => Read($$"""
        metadata:
          name: {{name}}
          uid: {{name}}
          namespace: shop
          labels: {pod-template-hash: abc}
          ownerReferences: [{kind: ReplicaSet, name: web-abc}]
        spec: {nodeName: n1, containers: [{name: main, {{probe}} }]}
        status:
          phase: {{phase}}
          hostIP: 10.0.0.1
          conditions: [{type: Ready, status: "{{isReady}}"}]
          containerStatuses: [{name: main, restartCount: {{restarts}}, state: { {{state}} } }]
        """);
}
