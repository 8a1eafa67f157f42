using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Kinds;

/// <summary>A Job at each time that a schedule names.</summary>
sealed class CronJobKind : ObjectKind
{
    public const string Kind = "CronJob";

    public override TemplateProblem? Validate(ObjectName name, Func<string, ReadOnlyMemory<byte>> json)
    {
        var terms = CronTerms.Read(json, out var problem);
        if (terms is null) return problem;
        return terms.JobFields() is { } fields && WorkloadSpec.ReadTemplate(JobKind.Kind, fields) is { Template: not null }
            ? null
            : new TemplateProblem("spec.jobTemplate.spec.template", "is missing, or is not a valid pod template");
    }
}
