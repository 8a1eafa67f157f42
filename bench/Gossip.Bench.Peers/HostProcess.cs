using System.Diagnostics;

namespace Gossip.Bench.Peers;

/// <summary>A host in a process of its own. It takes commands as lines on its input, and reports as lines on its output.</summary>
sealed class HostProcess : IDisposable
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    readonly string kind;

    public HostProcess(string kind, string[] args, string? program = null)
    {
        this.kind = kind;
        Process = Process.Start(Command(kind, args, program))!;
    }

    /// <summary>The words that start this program again.</summary>
    public static string[] Self => Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
        ? [Environment.ProcessPath!, typeof(HostProcess).Assembly.Location]
        : [Environment.ProcessPath!];

    public Process Process { get; }

    public static ProcessStartInfo Command(string kind, string[] args, string? program = null)
    {
        var words = program is null ? Self : [program];
        return new(words[0], [.. words[1..], "host", kind, .. args]) { RedirectStandardInput = true, RedirectStandardOutput = true };
    }

    /// <summary>In a host: prints <c>ready</c>, then responds to each command with one line, until the input ends.</summary>
    public static async Task ServeAsync(Func<string[], Task<string>> respond)
    {
        Console.WriteLine("ready");
        // Reading the console blocks, and must not take a thread from the pool that is being measured.
        while (await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning) is { } line)
            Console.WriteLine($"done {await respond(line.Split(' '))}");
    }

    /// <summary>Sends a command to <see cref="ServeAsync"/>, and returns its response.</summary>
    public async Task<string> CallAsync(string command)
    {
        await Process.StandardInput.WriteLineAsync(command);
        return await WaitForAsync("done ");
    }

    /// <summary>Skips to the next line with the prefix, and returns the rest of that line.</summary>
    public async Task<string> WaitForAsync(string prefix)
    {
        while (await Process.StandardOutput.ReadLineAsync().WaitAsync(Timeout) is { } line)
            if (line.StartsWith(prefix, StringComparison.Ordinal)) return line[prefix.Length..];
        throw new IOException($"a {kind} host exited before it printed '{prefix}'");
    }

    public void Dispose()
    {
        Process.Kill();
        Process.WaitForExit();
        Process.Dispose();
    }
}
