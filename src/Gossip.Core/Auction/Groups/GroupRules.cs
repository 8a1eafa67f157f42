using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Groups;

/// <summary>A group's placement options, in the form in which the auction's filters read a pod's.</summary>
sealed class GroupRules
{
    GroupRules(string affinity, PodTemplate template) => (Affinity, Template) = (affinity, template);

    public static GroupRules None { get; } = TryRead("{}") ?? throw new InvariantBroken("a template without rules is valid");

    /// <summary>As JSON, like a pod's <c>spec.affinity</c>.</summary>
    public string Affinity { get; }

    public PodTemplate Template { get; }

    public static GroupRules? TryRead(string affinity)
    {
        var json = $$$"""{"spec":{"containers":[{"name":"group","image":"group"}],"affinity":{{{affinity}}}}}""";
        return PodTemplateReader.TryRead(Encoding.UTF8.GetBytes(json), out _) is { } template ? new GroupRules(affinity, template) : null;
    }
}
