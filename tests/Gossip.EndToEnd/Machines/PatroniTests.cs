using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Machines;

/// <summary>
/// Debian's Patroni and real PostgreSQL as a StatefulSet. Patroni holds its leader lock in an Endpoints object, labels and annotates its
/// own pods, and watches both, each through the API of its own node.
/// </summary>
[SystemTest]
[Costly("LeaderElectionTests")]
public sealed class PatroniTests
{
    const string Patroni = "/usr/bin/patroni", Pods = "api/v1/namespaces/default/pods";

    static readonly string Manifest = $$$"""
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: patroni}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: Role
        metadata: {name: patroni}
        rules:
        - {apiGroups: [""], resources: [endpoints], verbs: [get, list, watch, create, patch, update]}
        - {apiGroups: [""], resources: [pods], verbs: [get, list, watch, patch]}
        - {apiGroups: [""], resources: [services], verbs: [create]}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: patroni}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: patroni}
        subjects: [{kind: ServiceAccount, name: patroni}]
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: shop}
        spec: {ports: [{port: 5432}]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: shop-replicas}
        spec: {selector: {app: shop, role: replica}, ports: [{port: 5432}]}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: patroni}
        data:
          patroni.yaml: |
            scope: shop
            restapi: {listen: "0.0.0.0:8008"}
            kubernetes: {labels: {app: shop}, use_endpoints: true, ports: [{port: 5432}]}
            bootstrap:
              dcs: {ttl: 12, loop_wait: 1, retry_timeout: 5}
              initdb: [no-sync]
              pg_hba: [host all all all trust, host replication all all trust]
            postgresql:
              listen: "0.0.0.0:5432"
              bin_dir: {{{DatabaseImages.Postgres}}}/bin
              data_dir: /data/pg
              pgpass: /tmp/pgpass
              basebackup: [no-sync, {checkpoint: fast}]
              parameters: {fsync: "off", shared_buffers: 16MB}
              authentication: {superuser: {username: postgres}, replication: {username: standby, password: standby}}
        ---
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: shop}
        spec:
          replicas: 2
          serviceName: shop
          podManagementPolicy: Parallel
          selector: {matchLabels: {app: shop}}
          template:
            metadata: {labels: {app: shop, cluster-name: shop}}
            spec:
              runtimeClassName: process
              serviceAccountName: patroni
              securityContext: {runAsUser: 65534, runAsGroup: 65534, fsGroup: 65534}
              affinity:
                podAntiAffinity:
                  requiredDuringSchedulingIgnoredDuringExecution:
                  - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: shop}} }
              volumes: [{name: config, configMap: {name: patroni}}]
              containers:
              - name: patroni
                image: none
                command: [{{{Patroni}}}, /etc/patroni/patroni.yaml]
                volumeMounts: [{name: data, mountPath: /data}, {name: config, mountPath: /etc/patroni}]
                env:
                - {name: PATRONI_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}} }
                - {name: PATRONI_KUBERNETES_POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}} }
                - {name: PATRONI_POSTGRESQL_CONNECT_ADDRESS, value: "$(PATRONI_KUBERNETES_POD_IP):5432"}
                - {name: PATRONI_RESTAPI_CONNECT_ADDRESS, value: "$(PATRONI_KUBERNETES_POD_IP):8008"}
          volumeClaimTemplates:
          - metadata: {name: data}
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 512Mi}} }
        """;

    [Fact]
    public async Task It_elects_a_primary_and_fails_over_when_the_primarys_machine_dies()
    {
        var obstacle = FaultyMachines.Obstacle ?? DatabaseImages.Obstacle ?? (File.Exists(Patroni) ? null : $"{Patroni} is missing");
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(3);
        await using var cluster = await MachineCluster.StartAsync(link, hasUsers: true);
        await cluster.CreateAsync(Manifest);
        var (primary, replicas) = (await AddressOfAsync(cluster, "shop"), await AddressOfAsync(cluster, "shop-replicas"));

        await UntilAnswersAsync(link.Machines[0], primary, "SELECT pg_is_in_recovery()", "f");
        await QueryAsync(link.Machines[0], primary, "CREATE TABLE orders AS SELECT 'before' AS name");
        await UntilAnswersAsync(link.Machines[0], replicas, "SELECT name, pg_is_in_recovery() FROM orders", "before|t");
        var first = Assert.Single(await PrimariesAsync(cluster, 0));
        var dead = cluster.Nodes.ToList().FindIndex(node => node.Name == (string?)first["spec"]!["nodeName"]);
        var alive = (dead + 1) % 3;

        await link.PlugAsync(dead, isIn: false);
        await cluster.Nodes[dead].LoseAsync();

        await UntilAnswersAsync(link.Machines[alive], primary, "SELECT pg_is_in_recovery()", "f");
        await QueryAsync(link.Machines[alive], primary, "INSERT INTO orders VALUES ('since')");
        Assert.Equal("before\nsince", await QueryAsync(link.Machines[alive], primary, "SELECT name FROM orders ORDER BY name"));
        await LocalCluster.UntilAsync("only the new primary has the label", async () =>
            await PrimariesAsync(cluster, alive) is [var only]
                && (string?)only["metadata"]!["name"] != (string?)first["metadata"]!["name"]);
    }

    static async Task<string> AddressOfAsync(MachineCluster cluster, string service) =>
        (string)(await cluster.GetAsync(0, $"api/v1/namespaces/default/services/{service}"))["spec"]!["clusterIP"]!;

    static async Task<JsonNode[]> PrimariesAsync(MachineCluster cluster, int machine) =>
        [.. (await cluster.GetAsync(machine, $"{Pods}?labelSelector=role%3Dmaster"))["items"]!.AsArray().OfType<JsonNode>()];

    static Task UntilAnswersAsync(NetworkNamespace machine, string host, string query, string expected) =>
        LocalCluster.UntilAsync($"{host} answers {query} with {expected}", async () =>
        {
            await Task.Delay(250); // each look starts a process
            return await QueryAsync(machine, host, query) == expected;
        });

    static async Task<string> QueryAsync(NetworkNamespace machine, string host, string query) => (await machine.RunAsync(
        $"{DatabaseImages.Postgres}/bin/psql", "-XAtc", query, $"host={host} user=postgres connect_timeout=2")).Trim();
}
