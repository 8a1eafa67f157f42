using System.Globalization;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Claims;

/// <summary>Which PersistentVolume a claim got. As with a <see cref="ClaimBinding"/>, the earliest of the keepers' cells counts.</summary>
readonly record struct VolumeBinding(Stamp At, string Volume)
{
    /// <summary>The one that counts; null for a claim without any, and for other objects.</summary>
    public static VolumeBinding? Of(CatalogObject claim)
    {
        if (ObjectKinds.RoleOf(claim.Name) != KindRole.Claim) return null;
        VolumeBinding? first = null;
        foreach (var cell in claim.Row)
            if (cell.Field.StartsWith(Fields.Volume, StringComparison.Ordinal) && Read(cell) is var binding
                && (first is null || binding.At.Value < first.Value.At.Value)) first = binding;
        return first;
    }

    /// <summary>The time is in the field's name. A volume's name needs no escapes.</summary>
    public (string Field, ReadOnlyMemory<byte> Value) ToCell(NodeId keeper) =>
        (string.Create(CultureInfo.InvariantCulture, $"{Fields.Volume}.{keeper}@{At.Value}"), Encoding.UTF8.GetBytes($"\"{Volume}\""));

    static VolumeBinding Read(in Cell cell) => new(
        cell.Field.Split('@') is [_, var at] && ulong.TryParse(at, CultureInfo.InvariantCulture, out var stamp) ? new(stamp) : cell.Stamp,
        VolumeSpec.Text(JsonTexts.TryParse(cell.Value) ?? default) ?? "");
}
