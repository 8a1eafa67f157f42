using System.Buffers;
using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Upgrades;

namespace Gossip.Node.Store;

/// <summary>
/// Converts a data directory of format 1 to today's. The old files are copied first, and the new ones are complete on disk before either
/// replaces an old one. The log is replaced last: until then the directory counts as format 1, and the next start begins again.
/// </summary>
sealed class Migration
{
    /// <summary>The subdirectory that keeps the old files.</summary>
    public const string CopyName = "format-1";

    readonly FolderFiles files;
    readonly FormatOneDirectory old;
    readonly string node;
    readonly Keyring? keyring;

    Migration(FolderFiles files, FormatOneDirectory old, string node, Keyring? keyring)
    {
        (this.files, this.old, this.node, this.keyring) = (files, old, node, keyring);
        Copy = Enumerable.Range(1, int.MaxValue).Select(CopyPath).First(HoldsNothingElse);
    }

    /// <summary>Where the old files are kept. After a rollback that is a new subdirectory: an earlier copy is never overwritten.</summary>
    public string Copy { get; }

    /// <summary>Null if the directory needs no migration. Changes nothing. The caller holds the directory's lock.</summary>
    /// <param name="keyring">Encrypts the new files; null leaves them unencrypted.</param>
    public static Migration? Plan(FolderFiles files, string node, Keyring? keyring) =>
        files.ReadFormatOne() is { } old ? new Migration(files, old, node, keyring) : null;

    /// <exception cref="StoreFault">The directory is another node's, or a write failed. Nothing is lost.</exception>
    public void Run()
    {
        try
        {
            foreach (var (_, step) in Steps()) step();
        }
        catch (Exception failed) when (failed is (IOException or UnauthorizedAccessException) and not StoreFault)
        {
            RemovePartialFiles();
            var remedy = StoreFault.IsFull(failed)
                ? "the disk is full. Free twice the size of its log and snapshot"
                : $"{failed.Message.TrimEnd('.')}. Check the disk and the directory's permissions";
            throw new StoreFault(
                $"cannot migrate the data directory {files.Folder} from format 1: {remedy}, then start the node again. No data is lost",
                failed);
        }
    }

    /// <summary>Each step is to be run before the next is requested. The process may end between or within any of them.</summary>
    internal IEnumerable<(string Name, Action Run)> Steps()
    {
        var additions = Additions();
        yield return ("create the copy's directory", CreateCopyDirectory);
        foreach (var (name, bytes) in old.OldFiles)
            yield return ($"copy the {name}", () => Durable.Replace(Path.Combine(Copy, name), bytes, []));
        if (keyring is not null) yield return ("create the key", () => FolderSeal.Open(files.Folder, keyring).Dispose());
        yield return ("write the node file", () => new FolderCard(node, HasLog: true, [.. old.Contents.Damage]).Write(files.Folder));

        var snapshotSum = old.ConvertedSnapshot?.Snapshot ?? 0;
        var convertsSnapshot = old.Contents.Snapshot is not null && old.ConvertedSnapshot is null;
        if (convertsSnapshot) yield return ("write the snapshot", () => snapshotSum = WriteSnapshot());
        yield return ("write the log", () => WriteLog(old.Contents.Records.Concat(additions), snapshotSum));
        if (convertsSnapshot) yield return ("replace the snapshot", () => Durable.TakePlace(files.Snapshot));
        if (old.Contents.Snapshot is null) yield return ("remove a damaged snapshot", () => Durable.Remove(files.Snapshot));
        yield return ("replace the log", () => Durable.TakePlace(files.Log));
    }

    /// <summary>Checks whose directory it is, which format 1 does not record, and derives the records that it lacks.</summary>
    IReadOnlyList<ReadOnlyMemory<byte>> Additions()
    {
        if (FolderCard.Read(files.Folder) is { } card && card.Node != node)
            throw StoreFault.OfOtherNode(files.Folder, $"'{card.Node}'", node);
        using var seal = FolderSeal.Find(files.Folder, keyring);
        var tables = new FormatOneTables(seal?.Open(old.Contents) ?? old.Contents);
        if (tables.OwnerOtherThan(NodeId.Of(node)) is { } other) throw StoreFault.OfOtherNode(files.Folder, $"with the id {other}", node);
        return tables.MissingRecords(NodeId.Of(node));
    }

    void CreateCopyDirectory()
    {
        OwnerOnly.CreateFolder(Copy);
        Posix.SyncFolder(files.Folder);
    }

    uint WriteSnapshot()
    {
        using var seal = FolderSeal.Find(files.Folder, keyring);
        var payload = seal?.Close(old.Contents.Snapshot!.Value.Span) ?? old.Contents.Snapshot!.Value;
        Span<byte> header = stackalloc byte[StoreFormat.HeadSize];
        var sum = StoreFormat.WriteSnapshotHead(header, NodeId.Of(node), old.Generation, payload.Span);
        Durable.WriteAside(files.Snapshot, header, payload.Span);
        return sum;
    }

    void WriteLog(IEnumerable<ReadOnlyMemory<byte>> records, uint snapshotSum)
    {
        using var seal = FolderSeal.Find(files.Folder, keyring);
        var (salt, body) = (FileStore.DrawSalt(), new ArrayBufferWriter<byte>());
        foreach (var record in records)
        {
            var payload = seal?.Close(record.Span) ?? record;
            StoreFormat.WriteRecordHead(body.GetSpan(StoreFormat.RecordHead), payload.Span, unsynced: 0, salt);
            body.Advance(StoreFormat.RecordHead);
            body.Write(payload.Span);
        }
        Span<byte> header = stackalloc byte[StoreFormat.HeadSize];
        StoreFormat.WriteLogHead(header, NodeId.Of(node), old.Generation, salt, snapshotSum);
        Durable.WriteAside(files.Log, header, body.WrittenSpan);
    }

    string CopyPath(int number) =>
        Path.Combine(files.Folder, number == 1 ? CopyName : string.Create(CultureInfo.InvariantCulture, $"{CopyName}.{number}"));

    bool HoldsNothingElse(string copy) => !File.Exists(copy) && old.OldFiles.All(
        file => FolderFiles.ReadAll(Path.Combine(copy, file.Name)) is not { } kept || kept.AsSpan().SequenceEqual(file.Bytes));

    /// <summary>Gives their space back, so that the previous release can run on a disk that the migration has filled.</summary>
    void RemovePartialFiles()
    {
        try
        {
            foreach (var path in files.All.Append(FolderSeal.PathIn(files.Folder))) Durable.Forget(path);
            foreach (var (name, _) in Directory.Exists(Copy) ? old.OldFiles : []) Durable.Forget(Path.Combine(Copy, name));
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            // The caller reports the first error, and the next attempt overwrites these files.
        }
    }
}
