using Gossip.Cli.Display;
using Gossip.Kubernetes.Draining;
using Gossip.Node.Draining;
using Spectre.Console;

namespace Gossip.Cli.Client;

/// <summary>Shows a drain's progress. A terminal gets a live table of the pods, and a line for a volume that is being copied.</summary>
/// <param name="isQuiet">Only warnings are shown.</param>
sealed class DrainPrinter(DrainClient drain, bool isQuiet = false)
{
    bool hasShownTable;

    /// <summary>For a command that prints a result of its own: everything goes to standard error, and no table is drawn.</summary>
    public bool IsPartOfCommand { get; init; }

    bool DrawsTable => IsLive && !IsPartOfCommand && drain.Status is { IsRunning: true, IsEvicting: true };

    bool IsLive => !isQuiet && Screen.IsLive;

    public Task<DrainStatus> RunAsync(CancellationToken cancel) => drain.RunAsync(Show, () => AdvanceAsync(cancel), cancel);

    public static TextTable Table(IEnumerable<DrainedPod> pods)
    {
        var table = new TextTable("NAMESPACE", "POD", "STATE", "WHY");
        foreach (var pod in pods)
            table.Add(
                pod.Namespace, pod.Name,
                new Cell(pod.State, pod.State switch { "gone" => Tone.Good, "failed" => Tone.Bad, _ => Tone.Waiting }), pod.Why);
        return table;
    }

    void Show(DrainLine line)
    {
        var isShownLive = line.Kind switch
        {
            DrainLineKind.Pod => hasShownTable || DrawsTable,
            DrainLineKind.Phase => IsLive,
            _ => false,
        };
        if (isShownLive || isQuiet && line.Kind != DrainLineKind.Warning) return;
        if (line.Kind is not (DrainLineKind.Pod or DrainLineKind.Result)) Output.Note(line.Text);
        else if (IsPartOfCommand) Output.Detail(line.Text);
        else Output.Line(line.Text);
    }

    Task AdvanceAsync(CancellationToken cancel) =>
        DrawsTable ? ShowPodsAsync(cancel)
        : IsLive && drain.Status.Activity.Length > 0 ? StatusLine.ShowAsync(show => ShowCopyAsync(show, cancel), isQuiet: false)
        : drain.PollAsync(cancel);

    Task ShowPodsAsync(CancellationToken cancel)
    {
        hasShownTable = true;
        return new LiveDisplay(Screen.Console, Table(drain.Status.Pods).Draw()).StartAsync(async live =>
        {
            while (DrawsTable)
            {
                await drain.PollAsync(cancel);
                live.UpdateTarget(Table(drain.Status.Pods).Draw());
            }
        });
    }

    async Task<DrainStatus> ShowCopyAsync(Action<string> show, CancellationToken cancel)
    {
        do
        {
            show(drain.Status.Activity);
            await drain.PollAsync(cancel);
        }
        while (drain.Status is { IsRunning: true, Activity.Length: > 0 } && !drain.HasUnreadLines);
        return drain.Status;
    }
}
