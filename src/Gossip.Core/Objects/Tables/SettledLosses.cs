using System.Globalization;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

/// <summary>Writes and reads the objects of <see cref="SettledLossKind"/>.</summary>
static class SettledLosses
{
    const string BootField = "spec.boot", RefutationField = "spec.refutation";

    static ObjectName NameOf(string node) => new(SettledLossKind.Kind, "", node);

    public static (string, ReadOnlyMemory<byte>)[] CellsOf(Member lost) =>
    [
        (Fields.Birth, new ObjectBirth(NameOf(lost.Name), "gossip.dev/v1").ToBytes()),
        (BootField, ToJson(lost.Incarnation.Boot)), (RefutationField, ToJson(lost.Incarnation.Refutation)),
    ];

    public static bool IsSettled(Member lost, Catalog objects) => objects.Every(NameOf(lost.Name)).Any(record => Covers(record, lost));

    /// <summary>A member that has been back since has a later incarnation.</summary>
    public static bool Covers(CatalogObject record, Member lost) =>
        ulong.TryParse(record.Json(BootField).Span, CultureInfo.InvariantCulture, out var boot)
        && uint.TryParse(record.Json(RefutationField).Span, CultureInfo.InvariantCulture, out var refutation)
        && lost.Incarnation <= new Incarnation(boot, refutation);

    static byte[] ToJson(ulong number) => Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture));
}
