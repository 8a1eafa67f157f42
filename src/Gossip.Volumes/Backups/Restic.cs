using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Backups;

/// <summary>A repository, through the restic program of this node. Its errors are <see cref="VolumeException"/>s.</summary>
sealed class Restic(BackupSettings settings, VolumeStore store, string node)
{
    /// <summary>restic tries an unreachable repository for 15 minutes.</summary>
    static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The first backup of terabytes over a slow link takes weeks.</summary>
    static readonly TimeSpan TransferTimeout = TimeSpan.FromDays(30);

    /// <summary>All that restic gets of the node's environment.</summary>
    static readonly string[] Inherited =
    [
        "PATH", "TMPDIR", "TEMP", "SystemRoot", "SSL_CERT_FILE", "SSL_CERT_DIR",
        "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy",
    ];

    readonly BackupSettings settings = settings.Checked();

    static string? Program => ProgramRunner.Find(OperatingSystem.IsWindows() ? "restic.exe" : "restic");

    string NoProgram => $"restic is not installed on node {node}: install it there, for example with 'apt install restic'";

    /// <summary>What is known without running restic; null if nothing is wrong.</summary>
    public string? Problem => Program is null ? NoProgram
        : settings.IsDirectory && !File.Exists(Path.Combine(settings.Repository, "config"))
        ? $"node {node} has no repository in {settings.Repository}. Mount the same directory on every node that has volumes, or use S3"
        : null;

    /// <summary>Checks that the repository can be written, and removes the locks of programs that have ended.</summary>
    public async Task OpenAsync(bool mayCreate, CancellationToken cancel)
    {
        if (mayCreate && settings.IsDirectory && Problem is not null) await CreateAsync();
        try
        {
            await RunAsync(["unlock"], cancel, timeout: OpenTimeout);
        }
        catch (NoRepository) when (mayCreate)
        {
            await CreateAsync();
        }

        Task CreateAsync() => RunAsync(["init"], cancel, timeout: 2 * OpenTimeout);
    }

    public async Task<StoredBackup[]> ListAsync(CancellationToken cancel)
    {
        JsonNode? snapshots = null;
        await RunAsync(["snapshots", "--no-lock", "--json", "--tag", StoredBackup.Tag], cancel, timeout: 20 * OpenTimeout,
            read: async output => snapshots = await JsonNode.ParseAsync(output, cancellationToken: cancel));
        return StoredBackup.Read(snapshots);
    }

    /// <summary>Checks that the repository can be read.</summary>
    /// <param name="snapshot">One that it must have. Another directory of the same name has not.</param>
    public async Task CheckAsync(string? snapshot, CancellationToken cancel)
    {
        if (snapshot is not null && settings.IsDirectory && Problem is null
            && !Directory.EnumerateFiles(Path.Combine(settings.Repository, "snapshots"), $"{Hex(snapshot)}*").Any())
            throw new VolumeException($"{settings.Repository} on node {node} is not the directory that the other nodes have. "
                + "Mount the same directory on every node that has volumes, or use S3");
        await RunAsync(["cat", "--no-lock", .. snapshot is null ? ["config"] : (string[])["snapshot", Hex(snapshot)]], cancel,
            timeout: OpenTimeout);
    }

    /// <summary>Saves a file or a directory under its name.</summary>
    /// <param name="progress">Takes the bytes that were read.</param>
    public Task<(string Snapshot, long Bytes)> SaveAsync(string path, string[] tags, Action<long> progress, CancellationToken cancel) =>
        SaveAsync(["--", Path.GetFileName(path)], Path.GetDirectoryName(path), null, tags, progress, cancel);

    /// <summary>Saves a stream as one file.</summary>
    public Task<(string Snapshot, long Bytes)> SaveAsync(
        string file, Func<Stream, Task> write, string[] tags, Action<long> progress, CancellationToken cancel) =>
        SaveAsync(["--stdin", "--stdin-filename", file], null, write, tags, progress, cancel);

    public Task ReadAsync(string snapshot, string file, Func<Stream, Task> read, CancellationToken cancel) =>
        RunAsync(["dump", "--no-lock", Hex(snapshot), $"/{file}"], cancel, read: read);

    /// <returns>False if this restic is too old to keep the holes of sparse files.</returns>
    public async Task<bool> RestoreAsync(string snapshot, string target, Action<long> progress, CancellationToken cancel)
    {
        var hasSparse = false;
        await RunAsync(["restore", "--help"], cancel,
            read: output => ProgramRunner.ReadLinesAsync(output, line => hasSparse |= line.Contains("--sparse", StringComparison.Ordinal)));
        await RunAsync(
            ["restore", "--no-lock", "--json", .. hasSparse ? (string[])["--sparse"] : [], "--target", Path.GetFullPath(target),
                Hex(snapshot)], cancel,
            read: output => ProgramRunner.ReadLinesAsync(output, line => progress((long?)Parse(line)?["bytes_restored"] ?? 0)));
        return hasSparse;
    }

    /// <summary>The indexes go first, so that an interruption leaves nothing that looks complete.</summary>
    public async Task RemoveAsync(IReadOnlyCollection<StoredBackup> backups, CancellationToken cancel)
    {
        const int PerCommand = 400;
        foreach (var snapshots in backups.Select(one => one.Index).OfType<string>().Chunk(PerCommand)
            .Concat(backups.SelectMany(one => one.Parts).Chunk(PerCommand)))
            await RunAsync(["forget", .. snapshots.Select(Hex)], cancel);
        await RunAsync(["prune"], cancel);
    }

    async Task<(string Snapshot, long Bytes)> SaveAsync(
        string[] source, string? directory, Func<Stream, Task>? write, string[] tags, Action<long> progress, CancellationToken cancel)
    {
        JsonNode? summary = null;
        // Without --force, restic skips files whose times are unchanged, and fdatasync does not save those.
        await RunAsync(
            ["backup", "--force", "--json", "--host", StoredBackup.Tag, "--tag", string.Join(',', tags), .. source], cancel,
            directory, write, output => ProgramRunner.ReadLinesAsync(output, line =>
            {
                var message = Parse(line);
                if ((string?)message?["message_type"] == "summary") summary = message;
                else if ((long?)message?["bytes_done"] is { } done) progress(done);
            }));
        return (string?)summary?["snapshot_id"] is { Length: > 0 } snapshot
            ? (snapshot, (long?)summary["total_bytes_processed"] ?? 0)
            : throw new VolumeException($"restic on node {node} named no snapshot: install version 0.14 or later");
    }

    async Task RunAsync(
        string[] arguments, CancellationToken cancel, string? directory = null, Func<Stream, Task>? write = null,
        Func<Stream, Task>? read = null, TimeSpan? timeout = null)
    {
        const int MaxLines = 3, MaxLength = 300;
        if (Problem is { } problem && (Program is null || arguments is not ["init"])) throw new VolumeException(problem);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        List<string> errors = [];
        try
        {
            var exitCode = await ProgramRunner.StreamAsync(
                StartInfo(arguments, directory), timeout ?? TransferTimeout, write ?? ProgramRunner.Text(""),
                read ?? (_ => Task.CompletedTask), stream => ProgramRunner.ReadLinesAsync(stream, Complain), limit.Token,
                readsData: read is not null);
            if (exitCode == 0) return;
        }
        catch (Exception error) when (error is Win32Exception || error is ProgramTimeoutException && timeout is null)
        {
            throw new VolumeException(error.Message);
        }
        catch (Exception error) when (error is ProgramTimeoutException
            || error is OperationCanceledException && !cancel.IsCancellationRequested && limit.IsCancellationRequested)
        {
            if (LacksBucket()) throw new NoRepository($"the bucket of {settings.Repository} does not exist: check its name");
            throw new VolumeException(
                $"node {node} cannot reach {settings.Repository}: check the address and the network. {errors.LastOrDefault()}".Trim());
        }
        if (errors.Exists(line => line.Contains("wrong password", StringComparison.Ordinal)))
            throw new VolumeException($"the password does not open {settings.Repository}: pass the right one with --password-file");
        if (errors.Exists(line => line.Contains("Is there a repository", StringComparison.Ordinal)))
            throw new NoRepository($"node {node} cannot open {settings.Repository}: check its name and the credentials. {Said()}");
        throw new VolumeException($"restic {arguments[0]} failed on node {node}: {(errors.Count > 0 ? Said() : "it was killed")}");

        string Said() => string.Join(' ', errors);

        bool LacksBucket() => errors.Exists(line => line.Contains("bucket does not exist", StringComparison.Ordinal));

        void Complain(string line)
        {
            var text = Parse(line) is { } json ? $"{json["message"] ?? (json["error"] as JsonObject)?["message"] ?? json}" : line;
            if (text.Trim().Length == 0) return;
            if (errors.Count == MaxLines) errors.RemoveAt(1); // the first is often the cause
            errors.Add(text[..Math.Min(text.Length, MaxLength)].ReplaceLineEndings(" ").Trim());
            if (arguments is not ["init"] && LacksBucket()) limit.CancelAfter(0); // restic would try again and again
        }
    }

    ProcessStartInfo StartInfo(string[] arguments, string? directory)
    {
        var home = Path.GetFullPath(Path.Combine(store.WorkDirectory, "restic"));
        OwnerOnly.CreateFolder(home);
        var start = new ProcessStartInfo(Path.GetFullPath(Program!), arguments) { WorkingDirectory = directory ?? home };
        var variables = start.Environment;
        foreach (var name in variables.Keys.Except(Inherited, StringComparer.OrdinalIgnoreCase).ToArray()) variables.Remove(name);
        foreach (var name in BackupSettings.Variables.Where(name => settings[name].Length > 0)) variables[name] = settings[name];
        variables["RESTIC_REPOSITORY"] = settings.IsDirectory ? $"local:{settings.Repository}" : settings.Repository;
        variables["RESTIC_PASSWORD"] = settings[BackupSettings.PasswordKey];
        variables["RESTIC_CACHE_DIR"] = variables["HOME"] = home;
        variables["RESTIC_PROGRESS_FPS"] = "1"; // which also ends it, by a broken pipe, if the node is killed
        return start;
    }

    static string Hex(string snapshot) =>
        snapshot.Length is >= 8 and <= 64 && snapshot.All(char.IsAsciiHexDigit)
            ? snapshot
            : throw new VolumeException("not a snapshot's id");

    static JsonObject? Parse(string line)
    {
        try
        {
            return line.StartsWith('{') ? JsonNode.Parse(line) as JsonObject : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    sealed class NoRepository(string message) : IOException(message);
}
