using System.Collections.Immutable;

namespace Gossip.Core.Kinds;

/// <summary>
/// The addresses that a node gives to its pods, such as <c>10.48.6.0/23</c>: an object of the node's own name, which that node writes.
/// </summary>
sealed class PodRangeKind : ObjectKind
{
    public const string Kind = "PodRange";

    /// <summary>The range, as a text.</summary>
    public const string RangeField = "spec.range";

    public override KindRole Role => KindRole.PodRange;

    public override ImmutableArray<string> FixedFields => [RangeField];

    /// <summary>A text: why the range is not reached as it should be. Its node writes it, and takes it out.</summary>
    public const string TroubleField = "trouble";

    /// <summary>An object: the machine's WireGuard key, and its paths to other machines. Its node writes it.</summary>
    public const string NetworkField = "network";
}
