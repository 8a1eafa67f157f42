using System.ComponentModel;
using System.Diagnostics;

namespace Gossip.Volumes.Backups;

/// <summary>Runs a program that may take hours. Unlike <see cref="VolumeTool"/>, it streams, and ends when it is cancelled.</summary>
static class Tool
{
    /// <exception cref="IOException">It is missing, or failed.</exception>
    public static async Task RunAsync(string program, string[] arguments, CancellationToken cancel)
    {
        var start = new ProcessStartInfo(VolumeTool.Find(program) ?? throw new VolumeException($"{program} is not installed"), arguments);
        string? first = null;
        if (await RunAsync(start, null, null, line => first ??= line, cancel) != 0) throw new VolumeException(first ?? $"{program} failed");
    }

    /// <param name="write">If it fails, the program is killed before its input ends, so that it cannot take a part for the whole.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(
        ProcessStartInfo start, Func<Stream, Task>? write, Func<Stream, Task>? read, Action<string> complain, CancellationToken cancel)
    {
        using var process = Start(start);
        await using var killer = cancel.Register(process.Kill);
        var errors = ReadLinesAsync(process.StandardError.BaseStream, complain);
        var output = PumpAsync(process.StandardOutput.BaseStream, async stream =>
        {
            if (read is not null) await read(stream);
            await stream.CopyToAsync(Stream.Null, CancellationToken.None);
        });
        var input = PumpAsync(process.StandardInput.BaseStream, async stream =>
        {
            if (write is not null) await write(stream);
            process.CloseInput();
        });
        await Task.WhenAll(errors, output, input).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await process.WaitForExitAsync(CancellationToken.None);
        cancel.ThrowIfCancellationRequested();
        // A program that failed by itself also broke its pipes, and says more than they do.
        if (process.ExitCode is <= 0 or >= 128) await Task.WhenAll(input, output);
        return process.ExitCode;

        Task PumpAsync(Stream stream, Func<Stream, Task> pump) => Task.Run(async () =>
        {
            try
            {
                await pump(stream);
            }
            catch
            {
                if (!process.WaitForExit(TimeSpan.FromMilliseconds(200))) process.Kill();
                throw;
            }
        }, CancellationToken.None);
    }

    public static async Task ReadLinesAsync(Stream stream, Action<string> take)
    {
        using var reader = new StreamReader(stream, leaveOpen: true);
        while (await reader.ReadLineAsync() is { } line) take(line);
    }

    public static ChildProcess Start(ProcessStartInfo start)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        try
        {
            return ChildProcess.Start(start);
        }
        catch (Win32Exception unstarted)
        {
            throw new VolumeException(unstarted.Message);
        }
    }
}
