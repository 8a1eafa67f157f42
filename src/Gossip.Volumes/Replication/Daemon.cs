using System.Globalization;
using System.Runtime.InteropServices;
using static Gossip.SystemCalls;

namespace Gossip.Volumes.Replication;

/// <summary>
/// A program of a volume's data path. It outlives the node, which finds it again by its working directory and reads its state from its
/// arguments. No file is needed for that, so it works on a full disk too.
/// </summary>
sealed partial class Daemon
{
    const int KillSignal = 9, SetIoFlusher = 57; // SIGKILL, PR_SET_IO_FLUSHER
    const string Log = "log";

    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10), Timeout = TimeSpan.FromSeconds(15);

    readonly string directory;
    readonly string? startTime;

    Daemon(int id, string directory, string[] arguments)
    {
        Id = id;
        Arguments = arguments;
        this.directory = directory;
        startTime = Status()?.StartTime;
    }

    public int Id { get; }
    public string[] Arguments { get; }

    /// <summary>Until its last thread has ended, it can still write.</summary>
    public bool IsRunning => Status() is { HasEnded: false } status && status.StartTime == startTime;

    /// <summary>Ready or not, and whoever started them.</summary>
    public static IEnumerable<Daemon> FindIn(string directory)
    {
        var own = LinkOf("/proc/self/ns/pid"); // a pod could have a directory of the same name
        foreach (var process in Directory.GetDirectories("/proc"))
            if (int.TryParse(Path.GetFileName(process), CultureInfo.InvariantCulture, out var id) && LinkOf($"{process}/cwd") == directory
                && LinkOf($"{process}/ns/pid") == own && TextOf($"{process}/cmdline")?.Split('\0') is [var program, ..] arguments
                && Path.GetFileName(program) is ReplicaPrograms.Qemu or ReplicaPrograms.NbdFuse)
                yield return new Daemon(id, directory, arguments);
    }

    /// <exception cref="IOException">It cannot be started.</exception>
    public static Task<Daemon> StartAsync(string directory, string program, string[] arguments) => Task.Factory.StartNew(() =>
    {
        // The child inherits this from the thread. Without it, a machine that is short of memory could wait for the daemon to write out
        // pages, while the daemon waits for memory.
        _ = ControlProcess(SetIoFlusher, 1, 0, 0, 0);
        const string Script = $"cd \"$0\" || exit; true >{Log}; true | env -i \"$@\" >>{Log} 2>&1 & echo $!";
        var id = ProgramRunner.Run("sh", ["-c", Script, directory, PathOf("setsid"), PathOf(program), .. arguments], Timeout);
        return new Daemon(int.Parse(id, CultureInfo.InvariantCulture), directory, [program, .. arguments]);
    }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>The value of the first option that begins like this, as in <c>export=</c>.</summary>
    public string? Option(string prefix) => Options(prefix).FirstOrDefault();

    public IEnumerable<string> Options(string prefix) => Arguments.SelectMany(argument => argument.Split(','))
        .Where(option => option.StartsWith(prefix, StringComparison.Ordinal)).Select(option => option[prefix.Length..]);

    /// <summary>The sockets that it has open. QEMU closes one only when all of its requests are done.</summary>
    public int[] Sockets()
    {
        try
        {
            return
            [
                .. from file in Directory.GetFileSystemEntries($"/proc/{Id}/fd")
                   where LinkOf(file)?.StartsWith("socket:", StringComparison.Ordinal) == true
                   select int.Parse(Path.GetFileName(file), CultureInfo.InvariantCulture),
            ];
        }
        catch (IOException)
        {
            return []; // it has ended
        }
    }

    /// <exception cref="IOException">It ended or took too long, and is killed.</exception>
    public async Task WaitUntilAsync(Func<Task<bool>> isReady)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (!await isReady())
        {
            if (!IsRunning || timeout.IsCancellationRequested)
            {
                await KillAsync();
                var said = TextOf(Path.Combine(directory, Log))?.Trim().Split('\n')[^1].Split(": ", 3)[^1];
                throw new VolumeException($"{Arguments[0]} did not start: {(string.IsNullOrEmpty(said) ? "it did not respond" : said)}");
            }
            await Task.Delay(Poll);
        }
    }

    /// <exception cref="IOException">It still runs.</exception>
    public async Task KillAsync()
    {
        if (IsRunning) _ = kill(Id, KillSignal);
        using var timeout = new CancellationTokenSource(Timeout);
        while (IsRunning)
        {
            if (timeout.IsCancellationRequested) throw new VolumeException($"process {Id} is stuck in the kernel: check the disk");
            await Task.Delay(Poll);
        }
    }

    public static string? TextOf(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    static string PathOf(string program) =>
        InstalledPrograms.Find(program) ?? throw new VolumeException($"{program} is not installed. {ReplicaPrograms.Install}");

    static string? LinkOf(string path)
    {
        try
        {
            return new FileInfo(path).LinkTarget;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Fields 3, 20 and 22 of proc_pid_stat(5).</summary>
    (bool HasEnded, string StartTime)? Status() => TextOf($"/proc/{Id}/stat") is { Length: > 0 } text
        && text[(text.LastIndexOf(')') + 2)..].Split(' ') is var fields
            ? (fields[0] is "Z" or "X" && fields[17] is "0" or "1", fields[19])
            : null;

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int ControlProcess(int option, nuint first, nuint second, nuint third, nuint fourth);
}
