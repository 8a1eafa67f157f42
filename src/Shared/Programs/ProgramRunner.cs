using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace Gossip;

/// <summary>What a program wrote, and how it ended.</summary>
sealed record ProgramResult(string Program, int ExitCode, string Output, string Errors)
{
    /// <summary>Empty if it succeeded.</summary>
    public string Problem => ExitCode == 0 ? ""
        : Errors.Trim() is { Length: > 0 } errors ? errors
        : FormattableString.Invariant($"{Program} exited with code {ExitCode}");
}

sealed class ProgramTimeoutException(string program, TimeSpan timeout)
    : IOException(FormattableString.Invariant($"{program} did not finish within {timeout.TotalSeconds} s"));

/// <summary>Runs an outside program to its end. On a timeout or cancellation, the program and its descendants are killed.</summary>
/// <remarks>Compiled into Gossip.Runtimes and Gossip.Networking: Core, which both of them share, does no IO.</remarks>
static class ProgramRunner
{
    /// <summary>A process that waits for a dead disk or file server outlives SIGKILL.</summary>
    static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(5);

    /// <summary>For a program that broke its pipe by failing, so that its own exit code is reported.</summary>
    static readonly TimeSpan FailureGrace = TimeSpan.FromMilliseconds(200);

    /// <summary>Keeps a program that floods its output from filling our memory.</summary>
    public const int MaxMessageLength = 1 << 20;

    /// <summary>Finds a program, runs it, and returns its trimmed output. It is started by the calling thread.</summary>
    /// <param name="worstCode">The greatest exit code that is no failure.</param>
    /// <exception cref="IOException">It is missing, failed, or took too long.</exception>
    public static string Run(string program, string[] arguments, TimeSpan timeout, int worstCode = 0)
    {
        var path = InstalledPrograms.Find(program) ?? throw new IOException($"{program} is not installed");
        var start = new ProcessStartInfo(path, arguments);
        try
        {
            var result = RunAsync(start, timeout).GetAwaiter().GetResult();
            return result.ExitCode <= worstCode ? result.Output.Trim() : throw new IOException(result.Problem);
        }
        catch (ProgramTimeoutException)
        {
            throw new ProgramTimeoutException($"{program} {string.Join(' ', arguments)}", timeout);
        }
        catch (Win32Exception unstarted)
        {
            throw new IOException(unstarted.Message);
        }
    }

    /// <summary>Collects the program's output as text.</summary>
    /// <param name="input">Null gives it our own standard input.</param>
    /// <inheritdoc cref="StreamAsync" path="/exception"/>
    public static async Task<ProgramResult> RunAsync(
        ProcessStartInfo start, TimeSpan timeout, string? input = "", CancellationToken cancel = default)
    {
        var output = "";
        var errors = "";
        var exitCode = await StreamAsync(
            start, timeout, input is null ? null : Text(input),
            async stream => output = await ReadTextAsync(stream).ConfigureAwait(false),
            async stream => errors = await ReadMessageAsync(stream).ConfigureAwait(false), cancel).ConfigureAwait(false);
        return new ProgramResult(start.FileName, exitCode, output, errors);
    }

    /// <summary>Gives each of the program's streams to a function. With null, the program shares that stream of ours.</summary>
    /// <param name="write">If it fails, the program is killed before its input ends, so that it cannot take a part for the whole.</param>
    /// <param name="readsData">The output is useless unless it is whole, so its end is awaited for longer after the exit.</param>
    /// <returns>The exit code.</returns>
    /// <exception cref="Win32Exception">It cannot be started.</exception>
    /// <exception cref="ProgramTimeoutException">It took too long.</exception>
    public static async Task<int> StreamAsync(
        ProcessStartInfo start, TimeSpan timeout, Func<Stream, Task>? write, Func<Stream, Task>? read, Func<Stream, Task>? readErrors,
        CancellationToken cancel = default, bool readsData = false)
    {
        cancel.ThrowIfCancellationRequested();
        start.RedirectStandardInput = write is not null;
        start.RedirectStandardOutput = read is not null;
        start.RedirectStandardError = readErrors is not null;
        using var process = ChildProcess.Start(InstalledPrograms.WithSearchPath(start));
        using var exited = new CancellationTokenSource();
        var input = write is null ? Task.CompletedTask : FeedAsync(process, write);
        var grace = ProgramOutput.DefaultGrace;
        var outputGrace = readsData ? ProgramOutput.DataGrace : grace;
        var output = read is null ? Task.CompletedTask : DrainAsync(process, process.StandardOutput, read, outputGrace, exited.Token);
        var errors = readErrors is null ? Task.CompletedTask : DrainAsync(process, process.StandardError, readErrors, grace, exited.Token);
        var pumps = Task.WhenAll(input, output, errors);
        var finished = FinishAsync();
        if (!await EndsWithinAsync(finished, timeout, cancel).ConfigureAwait(false))
        {
            Kill(process);
            await EndsWithinAsync(finished, KillTimeout, CancellationToken.None).ConfigureAwait(false);
            cancel.ThrowIfCancellationRequested();
            throw new ProgramTimeoutException(start.FileName, timeout);
        }
        cancel.ThrowIfCancellationRequested();
        // A program that failed by itself also broke its pipes, and says more than they do.
        if (process.ExitCode is <= 0 or >= 128) await pumps.ConfigureAwait(false);
        return process.ExitCode;

        async Task FinishAsync()
        {
            await process.WaitForExitAsync(CancellationToken.None).ConfigureAwait(false);
            await exited.CancelAsync().ConfigureAwait(false);
            // A daemon that it left behind may hold the input without reading it.
            if (!await EndsWithinAsync(input, grace, CancellationToken.None).ConfigureAwait(false)) process.CloseInput();
            await pumps.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>An input that the program need not read to its end: the exit code says whether it succeeded.</summary>
    public static Func<Stream, Task> Text(string text) => async stream =>
    {
        if (text.Length == 0) return;
        try
        {
            await stream.WriteAsync(Encoding.UTF8.GetBytes(text)).ConfigureAwait(false);
        }
        catch (Exception closed) when (closed is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // It has ended, or closed its input.
        }
    };

    public static async Task<string> ReadTextAsync(Stream stream)
    {
        using var reader = new StreamReader(stream, leaveOpen: true);
        return await reader.ReadToEndAsync().ConfigureAwait(false);
    }

    /// <summary>Reads no more than <see cref="MaxMessageLength"/> characters.</summary>
    public static async Task<string> ReadMessageAsync(Stream stream)
    {
        using var reader = new StreamReader(stream, leaveOpen: true);
        var text = new StringBuilder();
        var buffer = new char[1024];
        while (text.Length < MaxMessageLength && await reader.ReadAsync(buffer).ConfigureAwait(false) is > 0 and var count)
            text.Append(buffer, 0, Math.Min(count, MaxMessageLength - text.Length));
        return text.ToString();
    }

    /// <summary>Cuts each line at <see cref="MaxMessageLength"/> characters. A line ends with CR, LF or both.</summary>
    public static async Task ReadLinesAsync(Stream stream, Action<string> take)
    {
        using var reader = new StreamReader(stream, leaveOpen: true);
        var line = new StringBuilder();
        var buffer = new char[1024];
        var previous = '\0';
        while (await reader.ReadAsync(buffer).ConfigureAwait(false) is > 0 and var count)
        {
            foreach (var character in buffer.AsSpan(0, count))
            {
                if (character == '\r' || character == '\n' && previous != '\r')
                {
                    take(line.ToString());
                    line.Clear();
                }
                else if (character != '\n' && line.Length < MaxMessageLength) line.Append(character);
                previous = character;
            }
        }
        if (line.Length > 0) take(line.ToString());
    }

    static Task FeedAsync(ChildProcess process, Func<Stream, Task> write) => PumpAsync(process, async () =>
    {
        await write(process.StandardInput.BaseStream).ConfigureAwait(false);
        process.CloseInput();
    });

    static Task DrainAsync(ChildProcess process, StreamReader pipe, Func<Stream, Task> read, TimeSpan grace, CancellationToken exited) =>
        PumpAsync(process, async () =>
        {
            var stream = new ProgramOutput(pipe.BaseStream, grace, exited);
            await read(stream).ConfigureAwait(false);
            // The program would block on a full pipe.
            await stream.CopyToAsync(Stream.Null, CancellationToken.None).ConfigureAwait(false);
        });

    static Task PumpAsync(ChildProcess process, Func<Task> pump) => Task.Run(async () =>
    {
        try
        {
            await pump().ConfigureAwait(false);
        }
        catch
        {
            if (!process.WaitForExit(FailureGrace)) Kill(process);
            throw;
        }
    });

    static async Task<bool> EndsWithinAsync(Task task, TimeSpan timeout, CancellationToken cancel)
    {
        await task.WaitAsync(timeout, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }

    static void Kill(Process process)
    {
        try
        {
            process.Kill(entireProcessTree: true);
        }
        catch (Exception denied) when (denied is Win32Exception or AggregateException)
        {
            // It runs as another user, as under sudo. The caller still reports why it was to be killed.
        }
    }
}
