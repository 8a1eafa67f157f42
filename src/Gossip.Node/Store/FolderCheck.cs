using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Node.Store;

/// <summary>What a node would do on a data folder, from the best to the worst.</summary>
enum NextStart
{
    /// <summary>It goes on: the last end was clean.</summary>
    GoesOn,

    /// <summary>It goes on from its last synced write: it was killed, or the folder was brought back from a copy.</summary>
    NewWriter,

    /// <summary>It keeps what can be read, believes no causal context, and waits for a node that has the rest.</summary>
    Resyncs,

    /// <summary>Likewise, but it knows of no other node: it starts only with one to join, or when the loss is accepted.</summary>
    Refuses,
}

/// <summary>The rows that a node would begin with, and how many writers its causal context knows.</summary>
/// <param name="Uncovered">Rows of which the context does not know every write: none, where the program has no bug.</param>
readonly record struct FolderHolds(int Objects, int Admissions, int Slots, int Summaries, int Writers, int Uncovered);

/// <summary>A data folder, looked at while no node runs on it. Nothing is changed. Sizes in bytes.</summary>
/// <param name="Node">Whose folder it is; null when its card cannot be read.</param>
/// <param name="Generation">Of the snapshot that would be used.</param>
/// <param name="TornBytes">What a crash left unfinished at the end of the log, and what the next start cuts.</param>
/// <param name="Damage">Empty when everything is there that was synced.</param>
sealed record FolderCheck(
    string Folder, string? Node, ulong Generation, long LogBytes, int LogRecords, long TornBytes, long? SnapshotBytes,
    FolderHolds Holds, ImmutableArray<string> Damage, NextStart Next)
{
    /// <summary>The data format. The next start migrates format 1.</summary>
    public int Format { get; init; } = StoreFormat.Version;

    /// <summary>See <see cref="Core.Upgrades.RejectedWorkloads"/>.</summary>
    public ImmutableArray<string> RejectedWorkloads { get; init; } = [];

    /// <exception cref="StoreFault">There is no data folder, or it cannot be read, or another version wrote it.</exception>
    /// <param name="keyring">Opens what is sealed.</param>
    public static FolderCheck Of(string folder, Keyring? keyring = null)
    {
        folder = Path.GetFullPath(folder);
        var files = new FolderFiles(folder);
        if (!files.All.Any(File.Exists)) throw new StoreFault($"{folder} is not a data directory: it has none of {NamesOf(files)}");
        try
        {
            files.RejectUnknownFormat();
            if (files.ReadFormatOne() is { } old)
                return Of(files, keyring, old.Contents, old.Generation, old.TornBytes) with { Format = 1 };
            var found = files.Read(out var card);
            var read = StoreReading.Of(found, OwnerOf(found, card));
            var check = Of(files, keyring, read.Contents, read.Generation, read.LogKeeps is { } keeps ? found.Log!.Length - keeps : 0);
            return check with { Format = card?.Format ?? StoreFormat.Version };
        }
        catch (Exception unreadable) when (unreadable is (IOException or UnauthorizedAccessException) and not StoreFault)
        {
            throw new StoreFault($"the data directory {folder} cannot be read: {unreadable.Message}", unreadable);
        }
    }

    /// <summary>The id of the cluster that a directory belongs to; 0 for none. Its node may be running.</summary>
    /// <exception cref="IOException">It cannot be read, or not with this key.</exception>
    public static ulong ClusterOf(string folder, Keyring keyring)
    {
        var found = new FolderFiles(folder).Read(out var card);
        var contents = StoreReading.Of(found, OwnerOf(found, card)).Contents;
        using var seal = FolderSeal.Find(folder, keyring);
        return VoterList.Read(seal?.Open(contents) ?? contents)?.Cluster ?? 0;
    }

    static FolderCheck Of(FolderFiles files, Keyring? keyring, StoreContents contents, ulong generation, long tornBytes)
    {
        using var seal = FolderSeal.Find(files.Folder, keyring);
        contents = seal?.Open(contents) ?? contents;
        var holds = StoreSummary.Of(contents);
        ImmutableArray<string> damage = [.. contents.Damage];
        if (holds.Unreadable > 0)
            damage = damage.Add($"{holds.Unreadable} records or rows cannot be read: did a newer version write them?");
        return new FolderCheck(
            files.Folder, FolderCard.Read(files.Folder)?.Node, generation, SizeOf(files.Log) ?? 0, contents.Records.Count, tornBytes,
            SizeOf(files.Snapshot),
            new FolderHolds(holds.Objects, holds.Admissions, holds.Slots, holds.Summaries, holds.Writers, holds.UncoveredRows),
            new ItemFiles(files.Folder).FindDamage() is { } ofItems ? damage.Add(ofItems) : damage, NextOf(contents, damage, holds))
        {
            RejectedWorkloads = [.. Core.Upgrades.RejectedWorkloads.In(contents)],
        };
    }

    static long? SizeOf(string path) => File.Exists(path) ? new FileInfo(path).Length : null;

    static NextStart NextOf(StoreContents contents, ImmutableArray<string> damage, StoreSummary holds) =>
        damage.Length == 0 ? contents.IsClean ? NextStart.GoesOn : NextStart.NewWriter
        : holds.MetOthers ? NextStart.Resyncs
        : NextStart.Refuses;

    static NodeId OwnerOf(in StoreFiles files, FolderCard? card)
    {
        if (card is not null) return NodeId.Of(card.Node);
        foreach (var (file, magic) in ((byte[]?, ulong)[])[(files.Log, StoreFormat.LogMagic), (files.Snapshot, StoreFormat.SnapshotMagic)])
            if (file is not null && StoreFormat.TryReadHead(file, magic, out var head, out _)) return head.Owner;
        return NodeId.None;
    }

    static string NamesOf(FolderFiles files) => string.Join(", ", files.All.Select(Path.GetFileName));
}
