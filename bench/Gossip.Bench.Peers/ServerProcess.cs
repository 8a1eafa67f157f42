using System.Diagnostics;

namespace Gossip.Bench.Peers;

/// <summary>A peer's program from the <c>PATH</c>. It ends with the run, and so do its children.</summary>
sealed class ServerProcess
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    readonly List<string> output = [];
    readonly Process process;
    readonly string name;

    /// <param name="program">From <see cref="Find"/>.</param>
    public ServerProcess(BenchRun run, string program, string[] args, Dictionary<string, string>? environment = null)
    {
        name = Path.GetFileName(program);
        var start = new ProcessStartInfo(program, args) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (variable, value) in environment ?? []) start.Environment[variable] = value;
        process = Process.Start(start)!;
        run.OnDispose(() =>
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit(); // also until its children have closed the output
            process.Dispose();
        });
        process.OutputDataReceived += Keep;
        process.ErrorDataReceived += Keep;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    /// <param name="source">What to install if the program is missing.</param>
    public static string Find(string program, string source) => (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .Select(directory => Path.GetFullPath(program, Path.GetFullPath(directory)))
        .FirstOrDefault(File.Exists) ?? throw new IOException($"{program} is not on the PATH. Install {source}");

    /// <returns>The first line of output that contains the text.</returns>
    public async Task<string> WaitForAsync(string text)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(100))
        {
            var hasExited = process.HasExited;
            if (hasExited) await process.WaitForExitAsync(); // for the rest of its output
            lock (output)
            {
                if (output.Find(line => line.Contains(text, StringComparison.Ordinal)) is { } found) return found;
                if (hasExited || clock.Elapsed > Timeout)
                    throw new IOException($"{name} did not print '{text}'. Its last lines:\n{string.Join('\n', output.TakeLast(20))}");
            }
        }
    }

    void Keep(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is null) return;
        lock (output) output.Add(line.Data);
    }
}
