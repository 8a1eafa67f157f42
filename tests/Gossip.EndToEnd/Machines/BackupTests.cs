using System.Globalization;
using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Machines;

/// <summary>Backups with restic, and restores after every machine is lost.</summary>
[SystemTest]
[Costly("BackupScheduleTests, ReplicatedRestoreTests")]
public sealed class BackupTests
{
    const string Options = $"--repository {BackupTools.Repository} --password-file password --env-file credentials";

    const string Project = """
        name: shop
        services:
          files: {image: gossip.internal/box:1, restart: always, user: root, stop_signal: SIGKILL, volumes: ["files:/files"]}
        volumes: {files: }
        """;

    const string Files = "cd /files; echo one >a; ln a b; ln -s a c; truncate -s 1G sparse; chown 7:8 . a; chmod 750 .; chmod 4640 a";
    const string ShowFiles = "cd /files; echo $(stat -c %u:%g:%a . a) $(stat -c %h b) $(readlink c) $(stat -c %s:%b sparse) $(cat c)";

    const string HostApps = """
        {"type":"gossip-backup","format":1}
        {"type":"item","queue":"mail","id":"one","payload":"e30=","dueAt":0,"isDead":false,"failures":0,"error":"","trace":""}
        {"type":"end","lines":2}
        """;

    /// <summary>The log has a claim of its own, so the database recovers only if both are from one instant.</summary>
    static readonly string Database = $$$"""
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: db}
        spec:
          serviceName: db
          selector: {matchLabels: {app: db}}
          persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
          template:
            metadata: {labels: {app: db}}
            spec:
              runtimeClassName: process
              hostNetwork: true
              nodeSelector: {kubernetes.io/hostname: node-2}
              securityContext: {runAsUser: 65534, runAsGroup: 65534}
              containers:
              - name: postgres
                image: none
                command:
                - /bin/sh
                - -ec
                - |
                  PATH={{{DatabaseImages.Postgres}}}/bin:$PATH
                  if [ ! -e /data/pg ]; then
                    initdb --no-sync --data-checksums --wal-segsize=1 -U postgres -D /data/pg -X /wal/pg
                    echo 'host all all all trust' >>/data/pg/pg_hba.conf
                  fi
                  exec postgres -D /data/pg -h 0.0.0.0 -k '' -c shared_buffers=1MB
                volumeMounts: [{name: data, mountPath: /data}, {name: wal, mountPath: /wal}]
          volumeClaimTemplates:
          - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 256Mi}} } }
          - {metadata: {name: wal}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 256Mi}} } }
        """;

    readonly DirectoryInfo folder = new(Path.Combine(Path.GetTempPath(), $"gossip-backup-{Guid.NewGuid():N}"));

    [Fact]
    public async Task A_database_under_load_is_restored_from_S3_on_machines_with_other_names()
    {
        var obstacle = FaultyMachines.Obstacle ?? DatabaseImages.Obstacle ?? BackupTools.Obstacle;
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        folder.Create();
        try
        {
            await using var link = await Link.CreateAsync(2);
            await using var s3 = new BackupTools(link);
            await RestoreAsync(link, await BackUpAsync(link));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <returns>The rows that were committed before the backup began.</returns>
    async Task<long> BackUpAsync(Link link)
    {
        await using var cluster = await MachineCluster.StartAsync(link);
        await cluster.CreateAsync(Database);
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "compose.yaml"), Project);
        await BoxImage.WriteAsync(Path.Combine(folder.FullName, "box.tar"), "box:1");
        await ShellAsync(link, $"""
            umask 077; echo correct horse >password; echo '{BackupTools.Credentials}' >credentials
            echo '{HostApps}' >items; gossip restore --from items; gossip address add 10.0.2.200
            gossip image push box.tar box:1; gossip apply -f compose.yaml --wait; gossip exec -n shop files -- sh -ec '{Files}'
            """);
        await UntilAnswersAsync(link);
        var pgbench = $"{DatabaseImages.Postgres}/bin/pgbench -h {link.Machines[1].Address} -U postgres";
        await ShellAsync(link, $"{pgbench} -i -q -I dtGp 2>&1");
        await LocalCluster.UntilAsync("S3 is up", async () => await ShellAsync(link, $"sleep 0.1; : </dev/tcp/{Link.Outside}/8333") == "");
        Assert.Contains("keep-daily 7", await ShellAsync(link, $"gossip backup --schedule @yearly {Options}"));

        var output = await ShellAsync(link, $$"""
            {{pgbench}} -n -c 2 -R 100 -T 600 >load.log 2>&1 & load=$!; trap 'kill $load' EXIT
            until [ "$({{Psql(link)}} 'SELECT count(*) >= 50 FROM pgbench_history')" = t ]; do sleep 0.2; done
            {{Psql(link)}} 'SELECT count(*) FROM pgbench_history'
            gossip backup --json
            kill -0 $load
            """);

        var (rows, backup) = (output.Split('\n', 2)[0], JsonNode.Parse(output.Split('\n', 2)[1])!);
        Assert.Equal(
            ["default/data-db-0 ", "default/wal-db-0 ", "shop/shop-files it is a plain directory"],
            backup["volumes"]!.AsArray().Select(volume => $"{volume!["claim"]} {volume["stopped"]}"));
        Assert.DoesNotContain("never", await ShellAsync(link, "gossip volume list"));
        return long.Parse(rows, CultureInfo.InvariantCulture);
    }

    async Task RestoreAsync(Link link, long committed)
    {
        await using var cluster = await MachineCluster.StartAsync(link, apart: ["new-a", "new-b"]);
        await LocalCluster.UntilAsync("both take pods", async () => await cluster.GetAsync(0, "gossip/v1/members") is var members
            && members["members"]!.AsArray().Count == 2 && LocalCluster.NoneIsStarting(members));

        // The first attempt is killed once it has filled one volume. Two more and the workloads are still to come.
        await ShellAsync(link, $"""
            {GossipProgram.Executable} restore {Options} >first.log 2>&1 & restore=$!
            until grep -q '^volume .* restored' first.log; do kill -0 $restore; sleep 0.1; done; kill -9 $restore
            """);
        var output = await ShellAsync(link, $"gossip restore {Options} 2>&1");
        Assert.Contains("gossip backup --schedule @yearly", output.Replace("'", ""));
        Assert.DoesNotContain("10.0.2.200", await ShellAsync(link, "gossip address 2>&1"));
        Assert.Matches("volume .* restored earlier", output);
        Assert.Contains("1 queue item, 0 schedules and 0 states restored", output);

        await UntilAnswersAsync(link);
        Assert.Equal("t|100000|t", await ShellAsync(link, $"""
            {Psql(link)} 'SELECT count(*) >= {committed}, (SELECT count(*) FROM pgbench_accounts),
              sum(delta) = (SELECT sum(abalance) FROM pgbench_accounts) AND sum(delta) = (SELECT sum(bbalance) FROM pgbench_branches)
              FROM pgbench_history'
            """));
        Assert.Equal("7:8:750 7:8:4640 2 a 1073741824:0 one", await ShowFilesAsync(link));

        await ShellAsync(link, "gossip exec -n shop files -- sh -c 'echo two >/files/a'");
        var refusal = await Assert.ThrowsAsync<CommandFailed>(() => ShellAsync(link, "gossip restore --volume shop/shop-files"));
        Assert.Contains("--existing-volumes replace", refusal.Message);
        Assert.EndsWith("two", await ShowFilesAsync(link));
        await ShellAsync(link, "gossip restore --volume shop/shop-files --existing-volumes replace");
        Assert.EndsWith("one", await ShowFilesAsync(link));

        await ShellAsync(link, "gossip restore --backup latest --existing-volumes keep --take-over yes");
        Assert.Contains("at '@yearly'", await ShellAsync(link, "gossip backup list 2>&1"));
        Assert.Contains("10.0.2.200", await ShellAsync(link, "gossip address"));
    }

    async Task<string> ShowFilesAsync(Link link)
    {
        var shown = "";
        await LocalCluster.UntilAsync("the service runs", async () =>
            (shown = await ShellAsync(link, $"sleep 0.3; gossip exec -n shop files -- sh -ec '{ShowFiles}'")).Length > 0);
        return shown;
    }

    Task UntilAnswersAsync(Link link) =>
        LocalCluster.UntilAsync("the database answers", async () => await ShellAsync(link, $"sleep 0.3; {Psql(link)} 'SELECT 1'") == "1");

    /// <summary>The database is on one of the machines.</summary>
    static string Psql(Link link) =>
        $"{DatabaseImages.Postgres}/bin/psql -XAt -U postgres -h {string.Join(',', link.Machines.Select(machine => machine.Address))} -c";

    async Task<string> ShellAsync(Link link, string script) => (await link.Machines[0].RunAsync("bash", "-ec", $$"""
        cd {{folder.FullName}}; export GOSSIP_SERVER=http://127.0.0.1:8080 PGDATABASE=postgres
        gossip() { {{GossipProgram.Executable}} "$@"; }
        {{script}}
        """)).Trim();
}
