using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.Upgrades;
using Gossip.Core.Workloads;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// C3: work that must not overlap never does, and work that must not repeat never does, whatever is cut, paused or killed. What counts
/// is what the runtimes really run. It reads the objects itself, so that it also checks how the nodes classify them.
/// </summary>
internal sealed class NeverTwiceChecker(World world) : Checker(world, "C3")
{
    /// <param name="Name">What two runs that must not overlap have in common.</param>
    /// <param name="IsLocal">Its object was created on a side that was cut off, where nobody could tell that its name was taken.</param>
    sealed record Start(SimNode Node, PodRun Run, string Name, bool IsLocal);

    readonly Dictionary<string, List<Start>> running = new(StringComparer.Ordinal); // by name; looked up only
    readonly Dictionary<(PodId Pod, string Container), SimNode> begun = []; // looked up only

    public override void ContainerRan(SimNode node, PodRun run)
    {
        // The node's process may have died since it gave the command.
        var knower = World.Nodes.Prepend(node).FirstOrDefault(one => one.Machine?.Slots.Find(run.Pod) is not null)?.Machine;
        if (knower?.Slots.Find(run.Pod) is not { } slot || knower.Slots.Objects.Find(run.Pod.Workload) is not { } workload) return;
        if (World.Nodes.Any(one => !Gates.ConfirmsStarts(one.Config.Release))) return;
        if (node.Disks > 0 && node.Machine?.Tables.HasSynced != true) return; // An old copy of a disk cannot know better by itself.
        if (MustNotRepeat(slot, workload)) CheckRepeat(node, run, slot);
        if (SourceOf(slot, workload, knower.Slots.Objects) is not { } source) return;
        var name = source.Name.Kind == CronJobKind.Kind ? source.Name.ToString() : $"{source.Name}/{run.Pod.Key}";
        var isLocal = node.Machine?.Members.Authority is not { State: AuthorityState.Connected or AuthorityState.Returning };
        CheckOverlap(new Start(node, run, name, isLocal && knower.Members.Authority.IsUnshared(source.CreatedAt)));
    }

    static bool MustNotRepeat(Slot slot, CatalogObject workload) => slot.Template.RestartPolicy == PodRestartPolicy.Never
        && (workload.Name.Kind == PodKind.Kind || (workload.Name.Kind == JobKind.Kind && HasNoRetries(workload)));

    /// <summary>A failure policy may ask for another run, and a resumed Job starts anew.</summary>
    static bool HasNoRetries(CatalogObject job) =>
        Text(job, "spec.backoffLimit") == "0" && Text(job, FailurePolicy.Field) + Text(job, JobTerms.SuspendField) == "";

    /// <summary>The object whose runs must not overlap; null if they may.</summary>
    static CatalogObject? SourceOf(Slot slot, CatalogObject workload, Catalog objects)
    {
        if (slot.Template.IsSingleton || slot.Claims is not null) return null; // S1 and the volumes' checkers watch these.
        if (workload.Name.Kind == StatefulSetKind.Kind) return workload;
        if (workload.Name.Kind == PodKind.Kind) return slot.Template.RestartPolicy == PodRestartPolicy.Never ? workload : null;
        if (CronOwner.Of(workload) is not { } owner || objects.Find(owner) is not { } cron) return null;
        var forbidsOverlap = Text(cron, "spec.concurrencyPolicy") is "\"Forbid\"" or "\"Replace\"";
        return forbidsOverlap && !Text(cron, "metadata.annotations").Contains("require-majority", StringComparison.Ordinal) ? cron : null;
    }

    static string Text(CatalogObject held, string field) => Encoding.UTF8.GetString(held.Json(field).Span);

    void CheckRepeat(SimNode node, PodRun run, Slot slot)
    {
        World.Sometimes.Count("a pod that must not repeat starts");
        var pod = node.Runtime.Pods[run];
        var container = pod.Containers[^1].Name;
        if (!begun.TryAdd((run.Pod, container), node) && pod.Launch.Template.Find(container) is { Role: ContainerRole.Main })
            Violated(node, $"starts {slot.Name}, which has already run on {begun[(run.Pod, container)].Config.Card.Name}");
    }

    void CheckOverlap(Start start)
    {
        World.Sometimes.Count("a pod that must not overlap starts");
        if (!running.TryGetValue(start.Name, out var others)) running.Add(start.Name, others = []);
        others.RemoveAll(other => other.Node.Runtime.Pods.GetValueOrDefault(other.Run) is not { IsAnythingUp: true });
        foreach (var other in others)
        {
            var isSameObject = other.Run.Pod.Workload == start.Run.Pod.Workload;
            var isItself = other.Node == start.Node && other.Run == start.Run;
            var isSibling = isSameObject && other.Run.Pod.Key != start.Run.Pod.Key;
            if (isItself || isSibling || (!isSameObject && (other.IsLocal || start.IsLocal))) continue;
            Violated(start.Node, $"starts {start.Name} as {start.Run} while {other.Run} runs on {other.Node.Config.Card.Name}");
        }
        others.Add(start);
    }
}
