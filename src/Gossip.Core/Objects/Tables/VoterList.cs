using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Leases;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

/// <summary>
/// The nodes by whose majority singletons run: one cell of one object, whose generation is the list's version, so that
/// of two lists the later wins everywhere. It changes by one name at a time (<see cref="VoterChange"/>), so the
/// majorities of two lists that follow each other share a node.
/// </summary>
/// <param name="Row">The object that holds it.</param>
/// <param name="Names">Of nodes, in ordinal order, each once; never none.</param>
sealed record VoterList(Uid Row, uint Version, ImmutableArray<string> Names)
{
    public int Majority => Names.Length / 2 + 1;

    /// <summary>In the order of the names.</summary>
    internal ImmutableArray<NodeId> Ids { get; } = [.. Names.Select(NodeId.Of)];

    /// <summary>The cluster's id, never 0. It comes from the row of the first list, so upgraded nodes agree on it already.</summary>
    internal ulong Cluster { get; init; }

    internal uint WithdrawnCodes { get; init; }

    /// <summary>Names this version of the list in <c>RecoverVoters</c>, so a setting that stays in place replaces no other.</summary>
    internal string RecoveryCode => string.Create(
        CultureInfo.InvariantCulture, $"v{Version}-{(uint)StableHash.Mix(Keepership.PointOf(Row), WithdrawnCodes):x8}");

    internal bool Has(NodeId node) => Ids.Contains(node);

    /// <summary>How many voters a cluster of that many live nodes should have.</summary>
    internal static int SizeFor(int nodes) => nodes switch { >= 5 => 5, >= 3 => 3, _ => 1 };

    /// <summary>The cause and the remedy if too few voters are alive; else null.</summary>
    internal string? WhyNoMajority(Func<NodeId, bool> isAlive)
    {
        string[] lost = [.. Names.Where((_, at) => !isAlive(Ids[at]))];
        return Names.Length - lost.Length >= Majority ? null : $"no majority of the voters is alive: {Remedy(lost)}";
    }

    internal string Remedy(string[] lost) =>
        $"start or reconnect {string.Join(", ", lost)}; if that is impossible, run 'gossip voters found NODE', or in a host app "
        + $"call GossipNode.RecoverVotersAsync or start a host with Gossip:RecoverVoters={RecoveryCode}";

    internal bool Says(VoterList other) =>
        Version == other.Version && Row == other.Row && Names.AsSpan().SequenceEqual(other.Names.AsSpan());

    /// <summary>The list that counts; null when there is none. Where two partitions each made one, the first made counts.</summary>
    internal static VoterList? Read(Catalog catalog)
    {
        CatalogObject? first = null;
        foreach (var held in catalog.Every(VotersKind.Name))
            if (Read(held) is not null && (first is null || held.CreatedAt.CompareTo(first.CreatedAt) < 0)) first = held;
        return first is null ? null : Read(first);
    }

    /// <summary>The list in a node's store; null when there is none.</summary>
    internal static VoterList? Read(StoreContents contents)
    {
        var table = new RowTable();
        new Recovery(table, new HybridClock()).Read(contents);
        var catalog = new Catalog();
        foreach (var row in table.Rows(RowKind.Object)) catalog.Apply(new RowChange(row.Uid, row.Kind, null, row));
        return Read(catalog);
    }

    static VoterList? Read(CatalogObject held) =>
        held.Row[Fields.Voters] is { IsNull: false } cell && VotersKind.TryReadNames(cell.Value) is { } names
            ? new VoterList(held.Uid, cell.Generation, names)
            {
                Cluster = ulong.TryParse(held.Json(Fields.ClusterId).Span, CultureInfo.InvariantCulture, out var id)
                    ? id
                    : Keepership.PointOf(held.Uid) | 1,
                WithdrawnCodes = held.Row[Fields.WithdrawnCodes]?.Generation ?? 0,
            }
            : null;

    /// <summary>They differ by one name.</summary>
    internal static bool IsOneStep(ImmutableArray<string> from, ImmutableArray<string> to) =>
        from.Except(to, StringComparer.Ordinal).Count() + to.Except(from, StringComparer.Ordinal).Count() == 1;

    internal static byte[] Write(ImmutableArray<string> names) =>
        Encoding.UTF8.GetBytes(new JsonArray([.. names.Select(name => (JsonNode)name)]).ToJsonString());
}
