using System.Diagnostics;

namespace Gossip.EndToEnd.Machines;

/// <summary>restic, and SeaweedFS as an S3 server on the link.</summary>
sealed class BackupTools : IAsyncDisposable
{
    public const string Credentials = "AWS_ACCESS_KEY_ID=tests\nAWS_SECRET_ACCESS_KEY=made-up-for-the-tests";

    public const string Repository = $"s3:http://{Link.Outside}:8333/backups";

    public static readonly string Programs =
        Path.Combine(Environment.GetEnvironmentVariable("GOSSIP_BACKUP_TOOLS") ?? "/opt/gossip-tools/backup", "bin");

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-s3-");
    readonly Process server;

    public BackupTools(Link link)
    {
        var start = new ProcessStartInfo(link.EnterOutside[0],
        [
            .. link.EnterOutside[1..], "sh", "-c", "ip link set lo up; exec \"$@\" >log 2>&1", "sh",
            $"{Programs}/weed", "server", "-dir=.", "-s3",
            $"-ip={Link.Outside}", "-master.telemetry=false", "-master.volumeSizeLimitMB=256", "-volume.max=40",
        ])
        { WorkingDirectory = folder.FullName };
        foreach (var pair in Credentials.Split('\n').Select(line => line.Split('='))) start.Environment[pair[0]] = pair[1];
        foreach (var proxy in start.Environment.Keys.Where(key => key.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase)).ToArray())
            start.Environment.Remove(proxy);
        server = TestProcess.Start(start)!;
    }

    public static string? Obstacle { get; } =
        Array.Find([$"{Programs}/restic", $"{Programs}/weed"], one => !File.Exists(one)) is { } missing
        ? $"needs {missing}: see scripts/install-test-tools"
        : null;

    public async ValueTask DisposeAsync()
    {
        server.Kill();
        await server.WaitForExitAsync();
        server.Dispose();
        folder.Delete(recursive: true);
    }
}
