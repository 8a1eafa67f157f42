using System.Collections.Immutable;
using System.Globalization;

namespace Gossip.Core.Primitives;

/// <summary>What a pod asks of its node's devices: a share of one, or so many whole ones.</summary>
/// <param name="Kind">As <c>gpu</c> in the resource <c>gossip.dev/gpu</c>.</param>
/// <param name="Count">How many devices; 1 for a share.</param>
/// <param name="Milli">Of each, in thousandths: <see cref="Whole"/>, or less for a share.</param>
/// <param name="Models">Those allowed, in ordinal order; empty for any.</param>
sealed record DeviceRequest(string Kind, int Count, int Milli, ImmutableArray<string> Models)
{
    /// <summary>Thousandths in one whole device.</summary>
    public const int Whole = 1000;

    /// <summary>Whether a group is of the kind and of one of the models that are asked for.</summary>
    public bool Allows(in DeviceGroup group) =>
        string.Equals(Kind, group.Kind, StringComparison.Ordinal)
            && (Models.IsDefaultOrEmpty || Models.Contains(group.Model, StringComparer.Ordinal));

    /// <inheritdoc/>
    public bool Equals(DeviceRequest? other) =>
        other is not null && Kind == other.Kind && Count == other.Count && Milli == other.Milli && SpanOf(Models)
            .SequenceEqual(SpanOf(other.Models));

    /// <inheritdoc/>
    public override int GetHashCode() =>
        (int)StableHash.Mix(StableHash.Of(Kind), ((ulong)Count << 32) + (ulong)Milli) ^ SpanOf(Models).Length;

    /// <inheritdoc/>
    public override string ToString()
    {
        var amount = Milli == Whole
            ? string.Create(CultureInfo.InvariantCulture, $"{Count} whole {Kind}")
            : string.Create(CultureInfo.InvariantCulture, $"{Milli}/1000 of one {Kind}");
        return Models.IsDefaultOrEmpty ? amount : $"{amount} of {string.Join('|', Models)}";
    }

    static ReadOnlySpan<string> SpanOf(ImmutableArray<string> items) => items.IsDefault ? [] : items.AsSpan();
}

/// <summary>Which devices a pod got.</summary>
/// <param name="Group">Index into <see cref="Devices.Groups"/>.</param>
/// <param name="Mask">Bit i for the group's device i.</param>
readonly record struct DeviceGrant(int Group, ulong Mask);

/// <summary>One device of a node.</summary>
/// <param name="Index">Among those of its model.</param>
/// <param name="Number">Among those of its kind, in the order in which the node declares them.</param>
readonly record struct NodeDevice(string Kind, string Model, int Index, int Number);
