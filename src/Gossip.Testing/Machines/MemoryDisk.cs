using Gossip.Core.Ports;

namespace Gossip.Testing.Machines;

/// <summary>A host's data directory. It outlives the host's process, and keeps only what was synced.</summary>
sealed class MemoryDisk(Action onWrite, Func<uint> newProcessId) : IStore
{
    readonly List<ReadOnlyMemory<byte>> records = [];
    readonly MemoryItemStore items = new();
    ReadOnlyMemory<byte>? snapshot;
    ProcessHistory? processes;
    int synced;
    bool isClean;

    public bool HasReserve => true;
    public long LogBytes { get; private set; }

    public StoreContents Open()
    {
        records.RemoveRange(synced, records.Count - synced);
        var id = newProcessId();
        processes = processes?.AfterCrash(id) ?? new ProcessHistory(id, []);
        var contents = new StoreContents(snapshot, [.. records], isClean) { Items = items, Processes = processes };
        isClean = false;
        return contents;
    }

    public void Append(ReadOnlySpan<byte> record)
    {
        records.Add(record.ToArray());
        LogBytes += record.Length;
        onWrite();
    }

    public void Sync() => synced = records.Count;

    public void Compact(ReadOnlySpan<byte> with)
    {
        records.Clear();
        (snapshot, synced, LogBytes) = (with.ToArray(), 0, 0);
    }

    public bool TryReserve() => true;
    public void ForgetDamage() => Sync();

    public void CloseCleanly()
    {
        Sync();
        isClean = true;
    }

    public void Dispose() => processes = null;
}
