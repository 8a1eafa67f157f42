using System.ComponentModel;
using System.Diagnostics;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Floating;

/// <summary>Runs the operator's program for one address that this machine holds, until it succeeds. Clouds ignore ARP.</summary>
sealed class TakeoverCommand : IDisposable
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60), Pause = TimeSpan.FromSeconds(5);

    readonly CancellationTokenSource released = new();
    readonly SemaphoreSlim requests = new(0);

    /// <param name="report">Gets the outcome of each run: empty for a success.</param>
    public TakeoverCommand(string program, Ipv4 address, string device, Action<string> report, Action<NodeNote> note) =>
        _ = Task.Run(() => RepeatAsync(program, [$"{address}", device], report, note));

    public void Request() => requests.Release();

    /// <summary>Ends a run as well: finishing late, it would take the address from the next holder.</summary>
    public void Dispose() => released.Cancel();

    async Task RepeatAsync(string program, string[] arguments, Action<string> report, Action<NodeNote> note)
    {
        try
        {
            for (var failure = ""; ; await Task.Delay(Pause, released.Token).ConfigureAwait(false))
            {
                if (failure.Length == 0) await requests.WaitAsync(released.Token).ConfigureAwait(false);
                while (requests.Wait(0, CancellationToken.None)) { } // one run serves them all
                (failure, var output) = await RunAsync(program, arguments).ConfigureAwait(false);
                // Its output may hold secrets, so it stays out of the condition that every node stores.
                if (failure.Length > 0)
                    note(new NodeNote(NoteLevel.Warning, "AddressTakeoverFailed", arguments[0], $"{failure}: {output}"));
                report(failure.Length > 0 ? $"{failure}; see the node's log" : "");
            }
        }
        catch (OperationCanceledException)
        {
            // The address was released.
        }
    }

    async Task<(string Failure, string Output)> RunAsync(string program, string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments);
        start.Environment.Remove("GOSSIP_KEY");
        var lastLine = "";
        try
        {
            var exitCode = await ProgramRunner.StreamAsync(
                start, Timeout, ProgramRunner.Text(""), read: null,
                errors => ProgramRunner.ReadLinesAsync(errors, line => lastLine = line.Length > 0 ? line : lastLine), released.Token)
                .ConfigureAwait(false);
            return exitCode == 0 ? ("", "") : (FormattableString.Invariant($"{program} exited with code {exitCode}"), lastLine);
        }
        catch (ProgramTimeoutException)
        {
            return (FormattableString.Invariant($"{program} did not finish in {Timeout.TotalSeconds} s"), lastLine);
        }
        catch (Win32Exception failed)
        {
            return ($"{program} cannot be started", failed.Message);
        }
    }
}
