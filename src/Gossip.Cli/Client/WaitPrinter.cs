using System.CommandLine;
using Gossip.Cli.Display;
using Gossip.Core.Primitives;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Spectre.Console;

namespace Gossip.Cli.Client;

/// <summary>Waits for workloads. A terminal gets a live table, anything else a line on standard error for each change.</summary>
static class WaitPrinter
{
    public static Option<bool> WaitOption() => new("--wait") { Description = "Wait until every workload is ready, or say why one is not" };

    public static Option<string> TimeoutOption() =>
        new("--timeout") { Description = "How long --wait waits, such as 90s or 10m", DefaultValueFactory = _ => "5m" };

    /// <exception cref="CliFailure">Says what is not ready, and why.</exception>
    public static async Task WaitAsync(
        IObjectStore store, IReadOnlyList<Application> applications, TimeSpan timeout, bool json, CancellationToken cancel)
    {
        var known = new SortedDictionary<ObjectName, Readiness>();
        var outcome = json || !Screen.IsLive
            ? await ReadinessWait.RunAsync(store, applications, timeout, (name, now) => Output.Note($"{name}: {now.Message}"), cancel)
            : await new LiveDisplay(Screen.Console, Table(known).Draw()).StartAsync(live =>
                ReadinessWait.RunAsync(store, applications, timeout, (name, now) =>
                {
                    known[name] = now;
                    live.UpdateTarget(Table(known).Draw());
                }, cancel));
        if (outcome.Lines.Count == 0) return;
        var summary = outcome.HasFailed ? "the application has failed" : $"not ready after {timeout.TotalSeconds:0} s";
        throw new CliFailure($"{summary}. 'gossip why POD' and 'gossip logs POD' say more:", 1, outcome.Lines);
    }

    /// <summary>Without waiting, a published port that is taken would go unnoticed.</summary>
    public static async Task WarnOfTakenPortsAsync(IObjectStore store, IEnumerable<Application> applications, CancellationToken cancel)
    {
        foreach (var name in ReadinessWait.AwaitedIn(applications.Where(each => each.IsTracked)).Where(name => name.Kind == "Service"))
        {
            try
            {
                if (await store.ReadinessAsync(name, cancel) is { State: ReadyState.Failed } taken)
                    Output.Note($"warning: {name}: {taken.Message}");
            }
            catch (CliFailure unknown)
            {
                Output.Note($"warning: {name}: its ports were not checked: {unknown.Message}");
            }
        }
    }

    static TextTable Table(SortedDictionary<ObjectName, Readiness> known)
    {
        var table = new TextTable("OBJECT", "STATE");
        foreach (var (name, now) in known)
            table.Add(name.ToString(), new Cell(now.Message, now.State switch
            {
                ReadyState.Ready => Tone.Good,
                ReadyState.Failed => Tone.Bad,
                _ => Tone.Waiting,
            }));
        return table;
    }
}
