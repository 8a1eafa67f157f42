using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Kinds;

/// <summary>So many alike pods of one template: <c>spec.replicas</c> and <c>spec.template</c>.</summary>
abstract class ReplicatedKind : WorkloadKind
{
    public sealed override WorkloadSpec Derive(
        Func<string, ReadOnlyMemory<byte>> json, IEnumerable<string> paths, PodTemplate? previous, ParsedTemplate? parsed)
    {
        if (CountProblem(json) is { } wrong) return new(null, [], wrong.Field, wrong.Message);
        var template = previous;
        if (template is null)
        {
            var cell = json(Fields.Template);
            if (cell.IsEmpty) return new(null, [], Fields.Template, "is missing");
            var read = ParsedTemplate.Read(cell, PodTemplateReader.Identity.WholeTemplate, parsed);
            if (read.Template is null)
            {
                var (field, message) = read.Problems[0];
                return new(null, [], NameOfField(field), message);
            }
            template = Complete(read.Template, json);
        }
        return new(template, KeysOf(json), "", "");
    }

    public sealed override ParsedTemplate? ReadTemplate(Func<string, ReadOnlyMemory<byte>> json, IEnumerable<string> paths) =>
        json(Fields.Template) is { IsEmpty: false } cell ? ParsedTemplate.Read(cell, PodTemplateReader.Identity.WholeTemplate) : null;

    public sealed override string NameOfField(string inTemplate) =>
        inTemplate.Length == 0 ? Fields.Template : $"{Fields.Template}.{inTemplate}";

    /// <summary>What is wrong with the numbers of pods that an object asks for; null when nothing is.</summary>
    protected virtual TemplateProblem? CountProblem(Func<string, ReadOnlyMemory<byte>> json) => OutOfRange(json, Fields.Replicas, 1);

    /// <summary>The keys of its pods, rising.</summary>
    protected virtual List<SlotKey> KeysOf(Func<string, ReadOnlyMemory<byte>> json) =>
        OrdinalRanges.Read(json(Fields.Skip)).Smallest(WorkloadSpec.ReadReplicas(json(Fields.Replicas)));

    protected static TemplateProblem? OutOfRange(Func<string, ReadOnlyMemory<byte>> json, string field, int missing) =>
        WorkloadSpec.ReadNumber(json(field), missing) is < 0 or > WorkloadSpec.ReplicasMax
            ? new TemplateProblem(field, $"is not a whole number from 0 to {WorkloadSpec.ReplicasMax}")
            : null;
}
