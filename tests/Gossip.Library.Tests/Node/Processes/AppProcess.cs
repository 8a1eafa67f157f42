using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace Gossip.Node.Tests.Processes;

/// <summary>One process of tests/Gossip.HostApp.</summary>
sealed class AppProcess : IDisposable
{
    readonly Process process;
    readonly ConcurrentQueue<string> log = [];
    readonly TaskCompletionSource<long> listening = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource joined = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="onReport">Given the first word of each line, and the numbers after it.</param>
    /// <param name="directory">Holds the app; null for this build.</param>
    /// <param name="around">Changes how it is started.</param>
    public AppProcess(
        string name, IEnumerable<string> settings, Action<AppProcess, string, long[]> onReport, string? directory = null,
        Func<ProcessStartInfo, ProcessStartInfo>? around = null)
    {
        Name = name;
        Build = directory;
        directory ??= AppContext.BaseDirectory.Replace("Gossip.Library.Tests", "Gossip.HostApp", StringComparison.Ordinal);
        var arguments = settings.Append($"Name={name}").Select(setting => $"--Gossip:{setting}");
        var start = new ProcessStartInfo("dotnet", [Path.Combine(directory, "Gossip.HostApp.dll"), .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        process = Process.Start(around?.Invoke(start) ?? start)!;
        process.ErrorDataReceived += (_, line) => log.Enqueue(line.Data ?? "");
        process.OutputDataReceived += (_, line) =>
        {
            if (line.Data?.Split(' ') is not [var word, .. var rest]) return;
            long[] numbers = [.. rest.Select(number => long.Parse(number, CultureInfo.InvariantCulture))];
            if (word == "listening") listening.SetResult(numbers[0]);
            else if (word == "joined") joined.SetResult();
            else onReport(this, word, numbers);
        };
        process.BeginErrorReadLine();
        process.BeginOutputReadLine();
    }

    public string Name { get; }

    /// <summary>The directory of an earlier release's app; null for this build.</summary>
    public string? Build { get; }

    public Task<long> Port => listening.Task;
    public Task Joined => joined.Task;
    public bool HasExited => process.HasExited;
    public int ExitCode => process.ExitCode;

    public string Log => $"== {Name}\n{string.Join('\n', log.TakeLast(30))}";

    public bool HasLogged(string text) => log.Any(line => line.Contains(text, StringComparison.Ordinal));

    public void Send(string command, long number)
    {
        try
        {
            lock (log) process.StandardInput.WriteLine(FormattableString.Invariant($"{command} {number}"));
        }
        catch (IOException)
        {
            // It has ended, which is what the test does to it.
        }
    }

    public async Task SignalAsync(string signal)
    {
        using var kill = Process.Start("sh", ["-c", FormattableString.Invariant($"kill -{signal} {process.Id}")]);
        await kill.WaitForExitAsync();
        if (signal is "KILL" or "TERM") await process.WaitForExitAsync();
    }

    public void Dispose()
    {
        process.Kill();
        process.WaitForExit();
    }
}
