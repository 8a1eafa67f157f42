using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Backups;

sealed record ResticCommand(params string[] Arguments)
{
    public string? Directory { get; init; }

    public Func<Stream, Task>? Write { get; init; }

    /// <summary>Takes its output as data. Otherwise <see cref="OnOutput"/> gets the lines.</summary>
    public Func<Stream, Task>? Read { get; init; }

    public Action<string>? OnOutput { get; init; }

    public Action<string>? OnError { get; init; }

    /// <summary>Null lets it run while it makes progress.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>The lock of a machine that died expires after 30 minutes.</summary>
    public TimeSpan LockTimeout { get; init; } = TimeSpan.FromHours(1);

    public bool UsesRepository => Arguments is not (["init" or "version"] or [_, "--help"]);

    public bool TakesLock => UsesRepository && Arguments is not ["unlock"] && !Arguments.Contains("--no-lock");
}

/// <summary>Runs the restic program of this node on one repository. Its errors are <see cref="IOException"/>s for users.</summary>
/// <param name="call">Is told of waits for a lock.</param>
sealed class ResticRunner(BackupSettings settings, VolumeStore store, string node, BackupCall call)
{
    /// <summary>restic tries an unreachable repository for 15 minutes.</summary>
    public static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The first backup of terabytes over a slow link takes weeks.</summary>
    static readonly TimeSpan TransferTimeout = TimeSpan.FromDays(30);

    const string ProcessIdPrefix = "gossip-restic ";

    /// <summary>restic would inherit the node's protection from the OOM killer, and pods would be killed in its place.</summary>
    const string Launcher = $$"""{ echo 1000 >/proc/self/oom_score_adj; } 2>/dev/null; echo "{{ProcessIdPrefix}}$$" >&2; exec "$0" "$@" """;

    /// <summary>All that restic gets of the node's environment.</summary>
    static readonly string[] Inherited =
    [
        "PATH", "TMPDIR", "TEMP", "SystemRoot", "SSL_CERT_FILE", "SSL_CERT_DIR",
        "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy",
    ];

    public static string? Installed => InstalledPrograms.Find(OperatingSystem.IsWindows() ? "restic.exe" : "restic");

    public BackupSettings Settings { get; } = settings.Checked();

    public string Node => node;

    /// <summary>Has restic's cache, and the copies of corrupt pack files.</summary>
    public string Home => Path.GetFullPath(Path.Combine(store.WorkDirectory, "restic"));

    public string? Program { get; init; } = Installed;

    /// <summary>As long as restic itself waits for a stuck request.</summary>
    public TimeSpan StallTimeout { get; init; } = TimeSpan.FromMinutes(5);

    string NoProgram => $"restic is not installed on node {node}: install it there, for example with 'apt install restic'";

    public Scratch NewScratch() => new(VolumeSaver.ScratchIn(store));

    /// <summary>What is known without running restic; null if nothing is wrong.</summary>
    public async Task<string?> ProblemAsync(CancellationToken cancel) => Program is null ? NoProgram
        : Settings.IsDirectory && !await InDirectoryAsync(() => File.Exists(Path.Combine(Settings.Repository, "config")), cancel)
        ? $"node {node} has no repository in {Settings.Repository}. Mount the same directory on every node that has volumes, or use S3"
        : null;

    /// <summary>A file server that is down blocks the caller of any file operation for good.</summary>
    public async Task<T> InDirectoryAsync<T>(Func<T> work, CancellationToken cancel)
    {
        try
        {
            return await Task.Factory.StartNew(work, cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .WaitAsync(OpenTimeout, cancel);
        }
        catch (TimeoutException)
        {
            throw new VolumeException($"{Settings.Repository} does not respond on node {node}: check its disk or its file server");
        }
    }

    /// <summary>Waits for locks. restic's own option for that came in 0.16, and never removes a lock that has expired.</summary>
    public async Task RunAsync(ResticCommand command, CancellationToken cancel)
    {
        if (Program is null) throw new VolumeException(NoProgram);
        if (command.UsesRepository && await ProblemAsync(cancel) is { } problem) throw new VolumeException(problem);
        using var input = command.Write is null ? null : new ResticInput(command.Write);
        var started = Stopwatch.GetTimestamp();
        var activity = call.Progress;
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                await RunOnceAsync(command with { Write = input is null ? null : input.CopyToAsync }, cancel);
                return;
            }
            catch (ResticException failed) when (failed.Errors.LockHolder is { } holder)
            {
                var locked = $"{Settings.Repository} is locked by {holder}";
                const string Expiry = "If that program has ended, its lock expires within 30 minutes";
                if (attempt > 0 && Stopwatch.GetElapsedTime(started) >= command.LockTimeout)
                    throw new VolumeException($"{locked}: try again later. {Expiry}");
                call.Progress = $"{BackupCall.Waiting}{locked}. {Expiry}";
                await Task.Delay(TimeSpan.FromSeconds(Math.Min(attempt, 15)), cancel);
                await RunOnceAsync(new ResticCommand("unlock") { Timeout = OpenTimeout }, cancel);
                call.Progress = activity;
            }
        }
    }

    async Task RunOnceAsync(ResticCommand command, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var errors = new ResticErrors();
        var watch = new StallWatch();
        var stalled = WatchAsync();
        var exitCode = -1;
        try
        {
            exitCode = await ProgramRunner.StreamAsync(
                StartInfo(command), command.Timeout ?? TransferTimeout, command.Write ?? ProgramRunner.Text(""),
                command.Read ?? (stream => ProgramRunner.ReadLinesAsync(stream, OnOutput)),
                stream => ProgramRunner.ReadLinesAsync(stream, OnError), limit.Token, readsData: true);
        }
        catch (Win32Exception unstarted)
        {
            throw new VolumeException(unstarted.Message);
        }
        catch (Exception error) when (error is ProgramTimeoutException
            || error is OperationCanceledException && !cancel.IsCancellationRequested && limit.IsCancellationRequested)
        {
            await stalled.WaitAsync(limit.IsCancellationRequested ? OpenTimeout : TimeSpan.Zero, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new ResticException(WhyStopped(command, errors, stalled.IsCompletedSuccessfully), errors, exitCode);
        }
        finally
        {
            await limit.CancelAsync();
            if (exitCode is < 0 or >= 128 && command.TakesLock) await TryUnlockAsync();
        }
        if (exitCode != 0 && !errors.AreOnlyLabels) throw new ResticException(WhyFailed(command, errors, exitCode), errors, exitCode);

        async Task WatchAsync()
        {
            await watch.UntilStalledAsync(StallTimeout, limit.Token);
            limit.CancelAfter(0);
        }

        void OnOutput(string line)
        {
            watch.Saw(line);
            command.OnOutput?.Invoke(line);
        }

        void OnError(string line)
        {
            if (watch.ProcessId == 0 && line.StartsWith(ProcessIdPrefix, StringComparison.Ordinal))
            {
                watch.ProcessId = int.Parse(line[ProcessIdPrefix.Length..], CultureInfo.InvariantCulture);
                return;
            }
            watch.Saw(line);
            errors.Add(line);
            command.OnError?.Invoke(line);
            if (command.UsesRepository && errors.LacksBucket) limit.CancelAfter(0); // restic would try again and again
        }
    }

    /// <summary>A restic that was killed leaves its lock, and only this machine can tell at once that nobody holds it.</summary>
    Task TryUnlockAsync() => Task.WhenAny(RunOnceAsync(new ResticCommand("unlock") { Timeout = TimeSpan.FromSeconds(5) }, default));

    string WhyStopped(ResticCommand command, ResticErrors errors, bool hasStalled) =>
        errors.LacksBucket ? $"the bucket of {Settings.Repository} does not exist: check its name"
        : hasStalled ? FormattableString.Invariant(
            $"restic {command.Arguments[0]} made no progress for {StallTimeout.TotalMinutes:0} minutes on node {node}, and was stopped: ")
            + $"check {Settings.Repository} and the network. {errors}".Trim()
        : $"node {node} cannot reach {Settings.Repository}: check the address and the network. {errors}".Trim();

    string WhyFailed(ResticCommand command, ResticErrors errors, int exitCode) =>
        errors.HasWrongPassword ? $"the password does not open {Settings.Repository}: pass the right one with --password-file"
        : errors.IsTooOld ? $"restic on node {node} is too old for {Settings.Repository}: install version 0.14 or later"
        : errors.LacksRepository ? $"node {node} cannot open {Settings.Repository}: check its name and the credentials. {errors}"
        : exitCode == 137 || errors.IsEmpty ? $"restic {command.Arguments[0]} was killed on node {node}: check that it has enough memory"
        : $"restic {command.Arguments[0]} failed on node {node}: {errors}";

    ProcessStartInfo StartInfo(ResticCommand command)
    {
        OwnerOnly.CreateFolder(Home);
        var program = Path.GetFullPath(Program!);
        var start = OperatingSystem.IsLinux()
            ? new ProcessStartInfo("/bin/sh", ["-c", Launcher, program, .. command.Arguments])
            : new ProcessStartInfo(program, command.Arguments);
        start.WorkingDirectory = command.Directory ?? Home;
        var variables = start.Environment;
        foreach (var name in variables.Keys.Except(Inherited, StringComparer.OrdinalIgnoreCase).ToArray()) variables.Remove(name);
        foreach (var name in BackupSettings.Variables.Where(name => Settings[name].Length > 0)) variables[name] = Settings[name];
        variables["RESTIC_REPOSITORY"] = Settings.IsDirectory ? $"local:{Settings.Repository}" : Settings.Repository;
        variables["RESTIC_PASSWORD"] = Settings[BackupSettings.PasswordKey];
        variables["RESTIC_CACHE_DIR"] = variables["HOME"] = Home;
        variables["RESTIC_PROGRESS_FPS"] = "1"; // which also ends it, by a broken pipe, if the node is killed
        return start;
    }
}
