using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.Turns;

namespace Gossip.Core.Requests;

/// <summary>
/// Adds containers to running pods, for somebody who looks into them. A pod derives from its template, which is its workload's; so what
/// is added is a fact of one run, beside the slot, and the node that has the run starts it (<c>PodSteps</c>). It ends with the run.
/// </summary>
sealed class ContainerAdder(SlotTable slots, ITables tables, IRowWriter writer) : INodePart
{
    /// <summary>In all of a run's life: each is in every node's memory.</summary>
    const int Most = 32;

    public ReadOnlySpan<Type> Questions => new[] { typeof(AddContainers) };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        var add = (AddContainers)question;
        if (slots.Runs.Find(add.Name.Namespace, add.Name.Name, turn.Monotonic) is not var (slot, placement, uid))
        {
            turn.Reply(id, new Refused(RefusedBecause.NotFound, $"{add.Name} not found"));
            return;
        }
        if (slots.Standing(slot, turn.Monotonic) is not { HasEnded: false } standing || standing != placement || uid != add.Uid)
        {
            turn.Reply(id, new Refused(RefusedBecause.Conflict, $"{add.Name} is not running: check its status"));
            return;
        }
        var run = standing.Run.Epoch;
        var template = slot.TemplateOf(run);
        List<(string, ReadOnlyMemory<byte>)> cells = [];
        foreach (var json in add.Containers)
        {
            if (Problem(json, ref template) is { } problem)
            {
                turn.Reply(id, new Refused(RefusedBecause.Invalid, problem.ToString(), problem.Field));
                return;
            }
            cells.Add((PodFacts.EphemeralField(run, template.EphemeralContainers[^1].Name), json));
        }
        if (add.DryRun || cells.Count == 0)
        {
            turn.Reply(id, new ContainersAdded(add.Name));
            return;
        }
        var row = slot.FactsRow is { } facts && tables.Find(facts) is { } held ? held : null;
        foreach (var cell in row?.Cells ?? []) // what earlier runs had is of no use to anybody
            if (!cell.IsNull && cell.Field.StartsWith(Fields.DebugPrefix, StringComparison.Ordinal)
                && !cell.Field.StartsWith(PodFacts.EphemeralField(run, ""), StringComparison.Ordinal))
                cells.Add((cell.Field, default));
        void Done(Uid _, Turn later) => later.Reply(id, new ContainersAdded(add.Name));
        if (row is not null) writer.Edit(row.Uid, [.. cells], turn, Done);
        else writer.Create(RowKind.Slot, [(Fields.Birth, PodCodec.SlotBirth(slot.Id)), .. cells], turn, Done);
    }

    static TemplateProblem? Problem(ReadOnlyMemory<byte> json, ref PodTemplate template)
    {
        if (EphemeralReader.TryRead(json, template, out var problems) is not { } added) return problems[0];
        if (template.Find(added.Name) is not null)
            return new TemplateProblem("spec.ephemeralContainers.name", $"the pod has a container \"{added.Name}\" already");
        if (template.EphemeralContainers.Length == Most)
            return new TemplateProblem("spec.ephemeralContainers", $"has reached the limit of {Most}: delete the pod to get a new one");
        template = template.With(added);
        return null;
    }
}
