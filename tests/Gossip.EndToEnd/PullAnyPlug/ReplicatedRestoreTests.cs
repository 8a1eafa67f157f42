namespace Gossip.EndToEnd.PullAnyPlug;

/// <summary>A replicated volume that is restored after its claim was deleted.</summary>
[SystemTest]
public sealed class ReplicatedRestoreTests
{
    const string ClaimPath = "api/v1/namespaces/default/persistentvolumeclaims/mail";

    /// <summary>More than a new image of 16 MiB has inodes for.</summary>
    const int Files = 3000;

    [Fact]
    public async Task A_volume_of_release_0_3_comes_back_with_all_its_files_and_the_size_that_it_had()
    {
        Assert.SkipWhen(Shop.Obstacle is not null, Shop.Obstacle ?? "");
        await using var shop = await Shop.StartAsync(Path.Combine(await Releases.DirectoryAsync(Releases.Third), "gossip"));
        await ApplyAsync(shop, "16Mi");
        await Shop.UntilAsync("the pod has written its files", async () => await LogAsync(shop) == $"wrote {Files}");
        foreach (var machine in shop.Machines) await machine.StopNodeAsync("TERM");
        foreach (var machine in shop.Machines) machine.Executable = GossipProgram.Executable;
        await Task.WhenAll(shop.Machines.Select(machine => machine.StartNodeAsync()));
        await shop.UntilAllAreReadyAsync();
        await ApplyAsync(shop, "100Ti");
        await GossipProgram.MakeKeyAsync(shop.PathOf("password"));
        await shop.GossipAsync(
            "backup", "--schedule", "@yearly", "--repository", shop.PathOf("repository"), "--password-file", shop.PathOf("password"));
        await shop.GossipAsync("backup");
        await shop.GossipAsync("backup", "--verify");

        await shop.GossipAsync("delete", "-f", shop.PathOf("mail.yaml"), "--volumes");
        await Shop.UntilAsync("the claim is gone", async () =>
            (await shop.GetAsync(shop.Machines[0], "api/v1/persistentvolumeclaims"))["items"]!.AsArray().Count == 0);
        await shop.GossipAsync("restore", "--namespace", "default");

        await Shop.UntilAsync("the pod finds its files", async () => await LogAsync(shop) == $"found {Files}");
        await Shop.UntilAsync("the volume has two copies", async () =>
            (string?)(await shop.GetAsync(shop.Machines[0], "gossip/v1/volumes"))["volumes"]![0]!["status"] == "Bound");
        var claim = await shop.GetAsync(shop.Machines[0], ClaimPath);
        Assert.Equal("16Mi", (string?)claim["spec"]!["resources"]!["requests"]!["storage"]);
    }

    static async Task<string> LogAsync(Shop shop) => (await shop.GossipAsync("logs", "mail")).Split('|')[^1].Trim();

    static async Task ApplyAsync(Shop shop, string size)
    {
        await File.WriteAllTextAsync(shop.PathOf("mail.yaml"), $$"""
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: mail}
            spec: {storageClassName: replicated, accessModes: [ReadWriteOnce], resources: {requests: {storage: {{size}} } } }
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: mail}
            spec:
              selector: {matchLabels: {app: mail} }
              template:
                metadata: {labels: {app: mail} }
                spec:
                  terminationGracePeriodSeconds: 0
                  volumes: [{name: mail, persistentVolumeClaim: {claimName: mail} }]
                  containers:
                  - name: main
                    image: gossip.internal/postgres:17
                    volumeMounts: [{name: mail, mountPath: /mail}]
                    command: [sh, -c, 'cd /mail; did=found; n=0;
                      test -e 1 || while test $n != {{Files}}; do did=wrote; n=$((n + 1)); true >$n; done;
                      set -- *; echo $did $#; exec sleep 3600']
            """);
        await shop.GossipAsync("apply", "-f", shop.PathOf("mail.yaml"));
    }
}
