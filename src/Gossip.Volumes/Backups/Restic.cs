using System.Text.Json.Nodes;

namespace Gossip.Volumes.Backups;

/// <summary>Saves, lists, reads and removes the snapshots of a repository.</summary>
sealed class Restic(ResticRunner runner)
{
    /// <summary>So many ids fit on a command line.</summary>
    public const int IdsPerCommand = 400;

    /// <summary>For work that a later backup can do as well.</summary>
    public static readonly TimeSpan ShortLockTimeout = TimeSpan.FromMinutes(2);

    static readonly TimeSpan OpenTimeout = ResticRunner.OpenTimeout;

    readonly BackupSettings settings = runner.Settings;
    string? restoreHelp;

    public ResticRunner Runner => runner;

    /// <summary>Null unless the line is the output of <c>restic version</c>.</summary>
    public static Version? VersionOf(string line) =>
        line.Split(' ') is ["restic", var number, ..] && Version.TryParse(number.Split('-')[0], out var version) ? version : null;

    public static string Hex(string snapshot) =>
        snapshot.Length is >= 8 and <= 64 && snapshot.All(char.IsAsciiHexDigit)
            ? snapshot
            : throw new VolumeException("not a snapshot's id");

    /// <summary>Checks that the repository can be written, and removes the locks of programs that have ended.</summary>
    public async Task OpenAsync(bool mayCreate, CancellationToken cancel)
    {
        if (mayCreate && settings.IsDirectory && await runner.ProblemAsync(cancel) is not null) await CreateAsync();
        try
        {
            await runner.RunAsync(new("unlock") { Timeout = OpenTimeout }, cancel);
        }
        catch (ResticException failed) when (mayCreate && failed.Errors.LacksRepository)
        {
            await CreateAsync();
        }

        Task CreateAsync() => runner.RunAsync(new("init") { Timeout = 2 * OpenTimeout }, cancel);
    }

    /// <summary>Without the cache, which would hide a damaged snapshot that other machines cannot read.</summary>
    public async Task<StoredBackup[]> ListAsync(CancellationToken cancel)
    {
        JsonNode? snapshots = null;
        await runner.RunAsync(new("snapshots", "--no-lock", "--no-cache", "--json", "--tag", StoredBackup.Tag)
        {
            Timeout = 20 * OpenTimeout,
            Read = async output => snapshots = await JsonNode.ParseAsync(output, cancellationToken: cancel),
        }, cancel);
        return StoredBackup.Read(snapshots);
    }

    /// <summary>Those of other programs too.</summary>
    public async Task<int> CountSnapshotsAsync(CancellationToken cancel)
    {
        var count = 0;
        await runner.RunAsync(new("list", "--no-lock", "snapshots")
        {
            Timeout = 20 * OpenTimeout,
            Read = async output =>
            {
                using var lines = new StreamReader(output);
                while (await lines.ReadLineAsync(cancel) is not null) count++;
            },
        }, cancel);
        return count;
    }

    /// <summary>Checks that the repository can be read.</summary>
    /// <param name="snapshot">One that it must have. Another directory of the same name has not.</param>
    public async Task CheckAsync(string? snapshot, CancellationToken cancel)
    {
        if (snapshot is not null && settings.IsDirectory && await runner.ProblemAsync(cancel) is null && !await runner.InDirectoryAsync(
            () => Directory.EnumerateFiles(Path.Combine(settings.Repository, "snapshots"), $"{Hex(snapshot)}*").Any(), cancel))
            throw new VolumeException($"{settings.Repository} on node {runner.Node} is not the directory that the other nodes have. "
                + "Mount the same directory on every node that has volumes, or use S3");
        string[] what = snapshot is null ? ["config"] : ["snapshot", Hex(snapshot)];
        await runner.RunAsync(new(["cat", "--no-lock", .. what]) { Timeout = OpenTimeout }, cancel);
    }

    /// <summary>Returns when no other program has the repository to itself.</summary>
    public Task WaitForLockAsync(CancellationToken cancel) => runner.RunAsync(new("cat", "config"), cancel);

    /// <summary>Saves a file or a directory under its name.</summary>
    /// <param name="progress">Takes the bytes that were read.</param>
    public Task<(string Snapshot, long Bytes)> SaveAsync(string path, string[] tags, Action<long> progress, CancellationToken cancel) =>
        SaveAsync(new ResticCommand("--", Path.GetFileName(path)) { Directory = Path.GetDirectoryName(path) }, tags, progress, cancel);

    /// <summary>Saves a stream as one file.</summary>
    public Task<(string Snapshot, long Bytes)> SaveAsync(
        string file, Func<Stream, Task> write, string[] tags, Action<long> progress, CancellationToken cancel) =>
        SaveAsync(new ResticCommand("--stdin", "--stdin-filename", file) { Write = write }, tags, progress, cancel);

    public Task ReadAsync(string snapshot, string file, Func<Stream, Task> read, CancellationToken cancel) =>
        runner.RunAsync(new("dump", "--no-lock", Hex(snapshot), $"/{file}") { Read = read }, cancel);

    /// <summary>Reads all of a snapshot as a new machine would, which checks it against its hashes, and keeps nothing.</summary>
    public Task ReadThroughAsync(string snapshot, Action<long> progress, CancellationToken cancel) =>
        runner.RunAsync(new("dump", "--no-lock", "--no-cache", Hex(snapshot), "/")
        {
            Read = async output =>
            {
                var buffer = new byte[64 << 10];
                for (var done = 0L; await output.ReadAsync(buffer, cancel) is > 0 and var count;) progress(done += count);
            },
        }, cancel);

    /// <summary>False if this restic is too old to restore the holes of sparse files.</summary>
    public Task<bool> KeepsHolesAsync(CancellationToken cancel) => RestoreHasAsync("--sparse", cancel);

    public async Task RestoreAsync(string snapshot, string target, Action<long> progress, CancellationToken cancel)
    {
        List<string> options = ["--no-lock", "--json"];
        if (await KeepsHolesAsync(cancel)) options.Add("--sparse");
        // The label belongs to the machine, and SELinux does not let restic remove it.
        if (await RestoreHasAsync("--exclude-xattr", cancel)) options.AddRange(["--exclude-xattr", "security.selinux"]);
        await runner.RunAsync(new(["restore", .. options, "--target", Path.GetFullPath(target), Hex(snapshot)])
        {
            OnOutput = line => progress((long?)ResticErrors.Parse(line)?["bytes_restored"] ?? 0),
        }, cancel);
    }

    /// <summary>The indexes go first, so that an interruption leaves nothing that looks complete.</summary>
    public async Task ForgetAsync(IReadOnlyCollection<StoredBackup> backups, CancellationToken cancel)
    {
        foreach (var snapshots in backups.Select(one => one.Index).OfType<string>().Chunk(IdsPerCommand)
            .Concat(backups.SelectMany(one => one.Parts).Chunk(IdsPerCommand)))
            await runner.RunAsync(new(["forget", .. snapshots.Select(Hex)]) { LockTimeout = ShortLockTimeout }, cancel);
    }

    /// <summary>Frees the data that no snapshot uses.</summary>
    /// <param name="isFull">There is no room to rewrite files that are partly used.</param>
    public Task PruneAsync(bool isFull, CancellationToken cancel) =>
        runner.RunAsync(new(isFull ? ["prune", "--max-repack-size", "0"] : ["prune"]) { LockTimeout = ShortLockTimeout }, cancel);

    async Task<bool> RestoreHasAsync(string option, CancellationToken cancel)
    {
        if (restoreHelp is null)
            await runner.RunAsync(
                new("restore", "--help") { Read = async output => restoreHelp = await ProgramRunner.ReadTextAsync(output) }, cancel);
        return restoreHelp!.Contains(option, StringComparison.Ordinal);
    }

    async Task<(string Snapshot, long Bytes)> SaveAsync(
        ResticCommand source, string[] tags, Action<long> progress, CancellationToken cancel)
    {
        JsonNode? summary = null;
        await runner.RunAsync(source with
        {
            // Without --force, restic skips files whose times are unchanged, and fdatasync does not save those.
            Arguments = ["backup", "--force", "--json", "--host", StoredBackup.Tag, "--tag", string.Join(',', tags), .. source.Arguments],
            OnOutput = line =>
            {
                var message = ResticErrors.Parse(line);
                if ((string?)message?["message_type"] == "summary") summary = message;
                else if ((long?)message?["bytes_done"] is { } done) progress(done);
            },
        }, cancel);
        return (string?)summary?["snapshot_id"] is { Length: > 0 } snapshot
            ? (snapshot, (long?)summary["total_bytes_processed"] ?? 0)
            : throw new VolumeException($"restic on node {runner.Node} named no snapshot: install version 0.14 or later");
    }
}
