using System.Diagnostics;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Node.Store;

/// <summary>Queue backlogs in a SQLite file, which the first write creates. One thread may read while another writes.</summary>
sealed class SqliteItemStore : IItemStore, IDisposable
{
    const int HeadersPerPage = 256;

    readonly Lock reading = new(), writing = new();
    readonly string folder;
    readonly ItemFiles files;
    readonly byte[] key;
    readonly FolderWatch? watch;
    ItemTable? reader, writer;
    string? damage;
    long measureRoomAt;
    bool isDisposed;

    /// <exception cref="StoreFault">The file exists, and cannot be opened or repaired.</exception>
    public SqliteItemStore(string folder, FolderSeal seal, FolderWatch? watch = null)
    {
        this.watch = watch;
        (this.folder, files, key) = (folder, new ItemFiles(folder), seal.Derive("gossip queue items"u8));
        try
        {
            if (!files.NeedsRepair && (!File.Exists(files.Database) || TryLoad())) return;
            files.MarkForRepair();
            files.Repair(key);
            Load();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Close();
            throw failure as StoreFault ?? new StoreFault($"{files.Database} cannot be opened: {failure.Message}", failure);
        }
    }

    /// <summary>Puts leave this many bytes of the disk to the node's log.</summary>
    public long Headroom { get; init; } = 256 << 20;

    /// <summary>A read that fails is repeated for so long. Meanwhile the node stands still, as it would on a disk that hangs.</summary>
    public TimeSpan ReadTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <remarks>Up to a second old, because each enqueue asks.</remarks>
    public long LogRoom
    {
        get
        {
            if (Environment.TickCount64 < measureRoomAt) return field;
            measureRoomAt = Environment.TickCount64 + 1000;
            return field = MeasureLogRoom();
        }
    }

    public ulong Generation { get; private set; }
    public IReadOnlyList<string> Queues { get; private set; } = [];
    public string? Damage => Volatile.Read(ref damage);

    /// <summary>Writes and reads an item in memory.</summary>
    /// <returns>Null if that works, or else why not.</returns>
    public static string? SelfTest()
    {
        try
        {
            var item = new StoredItem("test", default, "", 0, 0, "record"u8.ToArray());
            using var table = ItemTable.OpenWriter(":memory:", new byte[32]);
            table.Write(new ItemWrite(1, [item], [], null));
            return item.Record.Span.SequenceEqual(table.Read(item.Queue, item.Header.Key)) ? null : "SQLite returned a wrong record";
        }
        catch (SqliteException failure)
        {
            return failure.Message;
        }
    }

    /// <remarks>In pages: an open read would hide later writes, and keep SQLite's log from being reused.</remarks>
    public IEnumerable<ItemHeader> List(string queue, BacklogKind kind)
    {
        List<ItemHeader> page = [];
        var position = (Due: long.MinValue, Key: Dot.None);
        do
        {
            page.Clear();
            Query(table => table.ReadHeaders(queue, kind, position, HeadersPerPage, page), undo: page.Clear);
            foreach (var header in page) yield return header;
            if (page is [.., var last]) position = (last.Due, last.Key);
        }
        while (page.Count == HeadersPerPage);
    }

    public IReadOnlyList<Dot> FindKeys(string queue, string id)
    {
        List<Dot> keys = [];
        Query(table => table.FindKeys(queue, id, keys), undo: keys.Clear);
        return keys;
    }

    public ReadOnlyMemory<byte> Read(string queue, Dot key)
    {
        byte[]? record = null;
        Query(table => record = table.Read(queue, key));
        return record;
    }

    /// <returns>Null once the write is durable, or else why nothing was written.</returns>
    public string? Write(ItemWrite write)
    {
        lock (writing)
        {
            if (isDisposed) return "the node has stopped";
            var isDurable = false;
            try
            {
                watch?.Verify();
                if (write.Puts.Length > 0 && !HasRoomFor(write))
                    return $"the disk of the data directory {folder} is nearly full: queue items must leave {Headroom >> 20} MiB free "
                        + "for the node's log. Free some space";
                var table = Open();
                foreach (var path in files.Contents)
                {
                    watch?.Add(path, isOpen: true);
                    watch?.SetMinLength(path, 0); // SQLite may shrink it.
                }
                table.Write(write);
                watch?.Verify();
                isDurable = true;
                if (write.Deletes.Length > 0) writer!.ShrinkIfEmpty();
                WatchFiles();
                return null;
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                if (failure is SqliteException { IsDamage: true }) OnDamage(failure);
                return isDurable ? null : $"{files.Database} cannot be written: {failure.Message}";
            }
        }
    }

    /// <summary>Waits for a write that has begun.</summary>
    public void Dispose()
    {
        lock (writing)
        {
            isDisposed = true;
            Close();
        }
    }

    bool TryLoad()
    {
        try
        {
            Load();
            return true;
        }
        catch (SqliteException failure) when (failure.IsDamage)
        {
            Close();
            return false;
        }
    }

    void Load()
    {
        var table = Open();
        (Generation, Queues) = (table.ReadGeneration(), table.ReadQueues());
        WatchFiles();
    }

    void WatchFiles()
    {
        foreach (var path in files.Contents)
        {
            watch?.Add(path, isOpen: true);
            watch?.SetMinLength(path);
        }
    }

    ItemTable Open()
    {
        writer ??= ItemFiles.OpenWriter(files.Database, key);
        if (reader is null)
            lock (reading)
                reader = ItemTable.OpenReader(files.Database, key);
        return writer;
    }

    void Close()
    {
        lock (reading)
        {
            reader?.Dispose();
            reader = null;
        }
        writer?.Dispose(); // last, so that it moves SQLite's log into the database
        writer = null;
    }

    /// <summary>
    /// A record is written twice: to SQLite's log, and to the database. What the node's log takes is part of the headroom, or an item
    /// that was loaded and has failed could never go back.
    /// </summary>
    bool HasRoomFor(ItemWrite write) =>
        MeasureLogRoom() - write.Puts.Sum(item => 2L * item.Record.Length) >= (write.IsUrgent ? Headroom / 2 : Headroom);

    long MeasureLogRoom()
    {
        try
        {
            var own = new FolderFiles(folder).All.Select(path => new FileInfo(path)).Where(file => file.Exists).Sum(file => file.Length);
            return Reserve.DriveOf(folder) is { TotalSize: > 0 } drive ? drive.AvailableFreeSpace + own : long.MaxValue;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return long.MaxValue; // The log reports a disk that fails.
        }
    }

    /// <summary>The node takes what a read leaves out for lost. So only damage may be left out.</summary>
    /// <param name="undo">Drops the partial result of a failed try.</param>
    void Query(Action<ItemTable> read, Action? undo = null)
    {
        var began = Stopwatch.GetTimestamp();
        for (var delay = 1; ; delay = Math.Min(2 * delay, 500))
        {
            try
            {
                lock (reading)
                    if (reader is not null) read(reader);
                return;
            }
            catch (SqliteException failure) when (failure.IsDamage)
            {
                OnDamage(failure);
                return;
            }
            catch (SqliteException failure) when (Stopwatch.GetElapsedTime(began) >= ReadTimeout)
            {
                // No IOException: after one, the node would go on for a while with a turn that is half done.
                throw new InvalidOperationException(
                    $"{files.Database} cannot be read: {failure.Message}. Nothing was deleted. Check the disk, and start again. "
                    + "If the error lasts, move that file away, and other hosts send their copies", failure);
            }
            catch (SqliteException)
            {
                undo?.Invoke();
                Thread.Sleep(delay);
            }
        }
    }

    void OnDamage(Exception cause)
    {
        var message = $"{files.Database} is damaged: {cause.Message}. Restart the node to salvage the readable items";
        if (Interlocked.CompareExchange(ref damage, message, null) is not null) return;
        try
        {
            files.MarkForRepair();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The damage is found again after the next start.
        }
    }
}
