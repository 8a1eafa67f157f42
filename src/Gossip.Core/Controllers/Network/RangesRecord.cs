using System.Text;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>Why a record was written. A lower value wins.</summary>
enum RangesOrigin
{
    /// <summary>The cluster has data of 0.1.0, whose ranges are fixed.</summary>
    Legacy,

    /// <summary>By a node that knows of no other.</summary>
    Founder,

    /// <summary>By a node with seeds that found no record, perhaps only because it has not reached the cluster yet.</summary>
    Joiner,
}

/// <summary>The content of a <see cref="ClusterRangesKind"/> object. Records sort by origin, then by age, and the first one wins.</summary>
sealed record RangesRecord(ClusterRanges Ranges, RangesOrigin Origin, bool IsExplicit, Stamp Born = default) : IComparable<RangesRecord>
{
    /// <summary>The winning record; null if there is none.</summary>
    public static RangesRecord? Of(ClusterView view) => view.ObjectIndex.OfRole(KindRole.ClusterRanges)
        .Where(one => !one.NameConflict && !one.Deleting)
        .Select(one => Read(one[ClusterRangesKind.SpecField] ?? default, one.CreatedAt)).Min();

    /// <summary>A cluster without a record has data of 0.1.0, or no node with a network.</summary>
    public static ClusterRanges RangesOf(ClusterView view) => Of(view)?.Ranges ?? ClusterRanges.Legacy;

    /// <summary>Null if it is malformed.</summary>
    public static RangesRecord? Read(ReadOnlyMemory<byte> json, Stamp born)
    {
        if (JsonTexts.TryParse(json) is not { ValueKind: JsonValueKind.Object } spec) return null;
        var (pods, services) = (JsonTexts.Text(spec, "pods") ?? "", JsonTexts.Text(spec, "services") ?? "");
        if (ClusterRanges.PodsError(pods) is not null || ClusterRanges.ServicesError(services) is not null) return null;
        return new RangesRecord(
            new ClusterRanges(Ipv4Range.TryParse(pods)!.Value, Ipv4Range.TryParse(services)!.Value),
            Enum.TryParse<RangesOrigin>(JsonTexts.Text(spec, "origin"), out var origin) ? origin : RangesOrigin.Joiner,
            JsonTexts.Member(spec, "explicit", JsonValueKind.True) is not null, born);
    }

    public byte[] ToJson() => Encoding.UTF8.GetBytes($$"""
        {"pods":"{{Ranges.Pods}}","services":"{{Ranges.Services}}","origin":"{{Origin}}","explicit":{{(IsExplicit ? "true" : "false")}}}
        """);

    public int CompareTo(RangesRecord? other) => other is null ? 1
        : (Origin, Born, Ranges.Pods, Ranges.Services).CompareTo((other.Origin, other.Born, other.Ranges.Pods, other.Ranges.Services));
}
