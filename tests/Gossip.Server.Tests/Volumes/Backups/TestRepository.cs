using Gossip.Core.Backups;
using Gossip.Volumes.Backups;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Tests.Backups;

/// <summary>A repository in a directory, used through a current restic or through Debian 12's.</summary>
sealed class TestRepository : IDisposable
{
    public const string Current = "bin", Debian = "debian/usr/bin";

    static readonly string Tools = Environment.GetEnvironmentVariable("GOSSIP_BACKUP_TOOLS") ?? "/opt/gossip-tools/backup";

    int backups;

    TestRepository(string program)
    {
        var settings = new BackupSettings([new(BackupSettings.RepositoryKey, Shell["repo"]), new(BackupSettings.PasswordKey, "x")]);
        Store = new VolumeStore(Shell["node"]);
        Restic = new Restic(new ResticRunner(settings, Store, "a", BackupCall.Unwatched) { Program = program });
    }

    public Shell Shell { get; } = new();

    public VolumeStore Store { get; }

    public Restic Restic { get; }

    public static async Task<TestRepository> CreateAsync(string version)
    {
        var program = Path.Combine(Tools, version, "restic");
        Assert.SkipUnless(File.Exists(program), $"needs {program}: see scripts/install-test-tools");
        var repository = new TestRepository(program);
        await repository.Restic.OpenAsync(mayCreate: true, default);
        return repository;
    }

    public RepositoryCheck NewCheck() => new(Restic, new BackupStatus { Cluster = "a" }, now: 0, BackupCall.Unwatched);

    /// <summary>Saves the directory <c>files</c> as a volume.</summary>
    public async Task<SavedVolume> SaveAsync(params string[] tags)
    {
        var (snapshot, bytes) = await Restic.SaveAsync(Shell["files"], [StoredBackup.Tag, .. tags], _ => { }, default);
        return new SavedVolume("shop/data", "a", snapshot, "files", bytes, null);
    }

    /// <summary>A backup with that volume as its only part.</summary>
    public async Task<SavedVolume> BackUpAsync()
    {
        var tags = StoredBackup.TagsOf($"{++backups}", "a", DateTimeOffset.UnixEpoch.AddDays(backups));
        var saved = await SaveAsync(tags);
        var index = new BackupIndex { ObjectsSnapshot = saved.Snapshot };
        File.WriteAllText(Shell[BackupIndex.IndexFile], $"{backups}");
        await Restic.SaveAsync(Shell[BackupIndex.IndexFile], [.. tags, .. StoredBackup.TagsOf(index)], _ => { }, default);
        return saved;
    }

    /// <param name="script">Has the largest pack file in <c>$pack</c>.</param>
    public void Damage(string script = "dd if=/dev/zero of=$pack bs=4k seek=9 count=1 conv=notrunc status=none") =>
        Shell.Run($"chmod -R u+w repo; pack=$(ls -S repo/data/*/* | head -1); {script}");

    public SnapshotFetcher FetcherOf(SavedVolume saved) => new(Restic, Store, saved, BackupCall.Unwatched);

    public void Dispose() => Shell.Dispose();
}
