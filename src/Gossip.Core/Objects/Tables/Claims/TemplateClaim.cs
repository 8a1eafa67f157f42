using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Claims;

/// <summary>A claim that a StatefulSet's template gives one of its pods.</summary>
static class TemplateClaim
{
    /// <summary>Those of a new claim, without a binding.</summary>
    public static List<(string, ReadOnlyMemory<byte>)> Cells(ObjectName name, ImmutableArray<ObjectField> fields, CatalogObject set)
    {
        var birth = new ObjectBirth(name, "v1") { Parent = set.Birth.Parent }.WithInitialFields(fields.Select(field => field.Path));
        return
        [
            (Fields.Birth, birth.ToBytes()),
            .. fields.Select(field => (field.Path, field.Json)), .. ClaimRetention.Of(set).ChangesTo(null, set),
        ];
    }
}
