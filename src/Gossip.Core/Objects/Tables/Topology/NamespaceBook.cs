using Gossip.Core.Templates;

namespace Gossip.Core.Tables.Topology;

/// <summary>
/// The labels of namespaces, by which a term of affinity may choose them. Every namespace has its name as one, also without an object.
/// </summary>
/// <param name="lookUp">Finds those that were not set, with <see cref="WithName"/> applied.</param>
sealed class NamespaceBook(Func<string, Labels?>? lookUp = null)
{
    readonly Dictionary<string, Labels> known = new(StringComparer.Ordinal);

    public static Labels WithName(string @namespace, Labels labels) => labels.With(Labels.Of((PodSetReader.NameOfNamespace, @namespace)));

    public Labels Of(string @namespace) =>
        known.GetValueOrDefault(@namespace) ?? lookUp?.Invoke(@namespace) ?? Labels.Of((PodSetReader.NameOfNamespace, @namespace));

    /// <summary>What its object says now; null without one.</summary>
    public void Set(string @namespace, Labels? labels)
    {
        if (labels is null) known.Remove(@namespace);
        else known[@namespace] = WithName(@namespace, labels);
    }
}
