using System.Diagnostics;
using System.Globalization;

namespace Gossip.Runtimes.Tests;

public sealed class ProgramRunnerTests
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public ProgramRunnerTests() => Assert.SkipUnless(OperatingSystem.IsLinux(), "needs a shell and /proc");

    [Fact]
    public async Task Input_and_output_may_be_larger_than_the_pipes()
    {
        var text = new string('é', 1 << 20);

        var result = await ProgramRunner.RunAsync(Shell("head -c 300000 /dev/zero >&2; cat"), Timeout, text);

        Assert.Equal(text, result.Output);
        Assert.Equal(300_000, result.Errors.Length);
        Assert.Equal("", result.Problem);
    }

    [Theory]
    [InlineData("echo ' no such table ' >&2; exit 3", "no such table")]
    [InlineData("exit 3", "/bin/sh exited with code 3")]
    public async Task A_program_that_fails_before_reading_its_input_gives_its_own_error(string script, string problem) =>
        Assert.Equal(problem, (await ProgramRunner.RunAsync(Shell(script), Timeout, new string('x', 1 << 20))).Problem);

    [Fact]
    public void Run_finds_the_program_and_checks_its_exit_code()
    {
        Assert.Equal("mended", ProgramRunner.Run("sh", ["-c", "echo mended; exit 1"], Timeout, worstCode: 1));
        Assert.Equal("bad", Assert.Throws<IOException>(() => ProgramRunner.Run("sh", ["-c", "echo bad >&2; exit 2"], Timeout, 1)).Message);
        Assert.Equal("no-such is not installed", Assert.Throws<IOException>(() => ProgramRunner.Run("no-such", [], Timeout)).Message);
    }

    [Fact]
    public void A_timeout_names_the_program_and_the_limit() => Assert.Equal(
        "sleep 600 did not finish within 0.1 s",
        Assert.Throws<ProgramTimeoutException>(() => ProgramRunner.Run("sleep", ["600"], TimeSpan.FromMilliseconds(100))).Message);

    [Fact]
    public async Task Cancellation_kills_the_descendants()
    {
        using var cancel = new CancellationTokenSource();
        var child = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var run = ProgramRunner.StreamAsync(
            Shell("sleep 600 & echo $!; wait"), Timeout, ProgramRunner.Text(""),
            output => ProgramRunner.ReadLinesAsync(output, child.SetResult), readErrors: null, cancel.Token);
        var id = await child.Task.WaitAsync(Timeout);
        Assert.True(IsRunning(id));

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
        Assert.True(SpinWait.SpinUntil(() => !IsRunning(id), Timeout));
    }

    [Fact]
    public async Task A_daemon_that_keeps_all_pipes_does_not_hold_up_the_result()
    {
        var result = await ProgramRunner.RunAsync(Shell("exec 3<&0; sleep 600 <&3 & printf $!"), Timeout, new string('x', 1 << 20));

        using var daemon = Process.GetProcessById(int.Parse(result.Output, CultureInfo.InvariantCulture));
        Assert.True(IsRunning(result.Output));
        daemon.Kill();
        Assert.Equal(0, result.ExitCode);
    }

    [Fact]
    public async Task Data_that_a_filter_writes_after_the_exit_is_read()
    {
        var output = "";

        await ProgramRunner.StreamAsync(
            Shell($"(sleep {ProgramOutput.DefaultGrace.Seconds + 1}; printf late) &"), Timeout, write: null,
            async stream => output = await ProgramRunner.ReadTextAsync(stream), readErrors: null, readsData: true);

        Assert.Equal("late", output);
    }

    [Fact]
    public async Task Errors_and_lines_have_a_maximum_length()
    {
        const string Flood = "head -c 3000000 /dev/zero";
        List<int> lengths = [];

        var result = await ProgramRunner.RunAsync(Shell($"{Flood} >&2"), Timeout);
        await ProgramRunner.StreamAsync(
            Shell($@"{Flood}; printf '\r\na\n\nbb\rccc'"), Timeout, write: null,
            stream => ProgramRunner.ReadLinesAsync(stream, line => lengths.Add(line.Length)), readErrors: null);

        Assert.Equal(0, result.ExitCode);
        Assert.Equal(ProgramRunner.MaxMessageLength, result.Errors.Length);
        Assert.Equal([ProgramRunner.MaxMessageLength, 1, 0, 2, 3], lengths);
    }

    [Fact]
    public async Task Output_that_is_read_after_the_exit_is_whole()
    {
        var output = "";

        await ProgramRunner.StreamAsync(Shell("echo $$; head -c 4000 /dev/zero"), Timeout, write: null, async stream =>
        {
            var id = "";
            while (stream.ReadByte() is > '\n' and var digit) id += (char)digit;
            Assert.True(SpinWait.SpinUntil(() => !Directory.Exists($"/proc/{id}"), Timeout));
            output = await ProgramRunner.ReadTextAsync(stream);
        }, readErrors: null);

        Assert.Equal(4000, output.Length);
    }

    [Fact]
    public async Task A_program_never_sees_the_end_of_an_input_that_failed()
    {
        var output = "";

        await Assert.ThrowsAsync<InvalidDataException>(() => ProgramRunner.StreamAsync(
            Shell("read -r line; echo whole"), Timeout, _ => throw new InvalidDataException(),
            async stream => output = await ProgramRunner.ReadTextAsync(stream), readErrors: null));

        Assert.Equal("", output);
    }

    static ProcessStartInfo Shell(string script) => new("/bin/sh", ["-c", script]);

    static bool IsRunning(string id)
    {
        try
        {
            return !File.ReadAllText($"/proc/{id}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
