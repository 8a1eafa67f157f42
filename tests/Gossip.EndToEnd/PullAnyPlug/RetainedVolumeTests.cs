namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>A replicated volume whose copies outlive its claim.</summary>
[SystemTest]
[Costly("VolumeOperationTests")]
public sealed class RetainedVolumeTests
{
    const string Manifests = """
        apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata: {name: kept}
        provisioner: gossip.dev/replicated
        reclaimPolicy: Retain
        ---
        apiVersion: v1
        kind: Namespace
        metadata: {name: shop}
        ---
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: shop-data, namespace: shop}
        spec: {storageClassName: kept, accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi}}}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: writer, namespace: shop}
        spec:
          runtimeClassName: process
          volumes: [{name: data, persistentVolumeClaim: {claimName: shop-data}}]
          containers:
          - name: main
            volumeMounts: [{name: data, mountPath: /data}]
            command: [sh, -c, 'trap "echo saved >/data/last; exit" TERM; echo running; sleep 3600 & wait']
        """;

    [Fact]
    public async Task Both_copies_have_what_the_pod_wrote_on_its_exit()
    {
        Assert.SkipWhen(Shop.Obstacle is not null, Shop.Obstacle ?? "");
        await using var shop = await Shop.StartAsync();
        await File.WriteAllTextAsync(shop.PathOf("kept.yaml"), Manifests);
        await shop.GossipAsync("apply", "-f", shop.PathOf("kept.yaml"));
        await Shop.UntilAsync("the pod runs", async () => (await shop.GossipAsync("logs", "-n", "shop", "writer")).Contains("running"));
        var (owner, replica) = await shop.UntilInSyncAsync();

        await shop.SendAsync(owner, "DELETE", $"api/v1/namespaces/shop/persistentvolumeclaims/{Shop.Claim}");
        await shop.SendAsync(owner, "DELETE", "api/v1/namespaces/shop/pods/writer");

        foreach (var machine in (Machine[])[owner, replica])
        {
            await Shop.UntilAsync("no daemon is left", async () => await machine.DaemonsAsync("") is []);
            Assert.Equal("saved\n", await machine.RunAsync("/sbin/debugfs -R 'cat files/last' $1/claims/shop/*+ext4", machine.Data));
        }
    }
}
