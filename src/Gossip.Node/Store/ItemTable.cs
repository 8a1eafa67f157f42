using System.Buffers.Binary;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Node.Store;

/// <summary>The schema and SQL of stored queue items, on one connection. Not thread-safe.</summary>
sealed class ItemTable : IDisposable
{
    const int Version = 2, KeyLength = 16, RowsPerCopy = 4096;

    /// <summary>8 MiB. A commit moves as many pages as it has freed through SQLite's log, on a disk that may be nearly full.</summary>
    const int MaxFreedPages = 2048, DeletesPerCheck = 16;

    // Rows are appended in the order of their arrival. The index by_due has all of an ItemHeader, so a listing reads no row.
    const string Schema = """
        create table store(generation integer, fingerprint integer);
        create table items(
            queue text, key blob, kind integer, due integer, slot integer, bytes integer, since integer, wait integer, id integer,
            record blob);
        create unique index by_key on items(queue, key);
        create index by_due on items(queue, kind, due, key, slot, bytes);
        create index by_id on items(id);
        """;

    const string SchemaOneToTwo = """
        alter table items add column key_hash integer default 0;
        alter table items add column sequence integer default 0;
        drop index by_due;
        create index by_due on items(queue, kind, due, key, slot, bytes, key_hash, sequence);
        """;

    const string Insert = "insert or replace into items values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";

    readonly SqliteDatabase database;
    readonly ItemCipher cipher;
    readonly string path;

    ItemTable(string path, byte[] key) => (this.path, database, cipher) = (path, new SqliteDatabase(path), new ItemCipher(key));

    /// <summary>Creates the schema in an empty file.</summary>
    /// <exception cref="StoreFault">A newer version wrote the file.</exception>
    public static ItemTable OpenWriter(string path, byte[] key) => Open(path, key, table => table.PrepareWrites());

    public static ItemTable OpenReader(string path, byte[] key) => Open(path, key, table => table.database.Execute("""
        pragma busy_timeout = 1000; pragma query_only = on; pragma cache_size = -2048; pragma mmap_size = 0; pragma cell_size_check = on
        """));

    /// <summary>With writable_schema, SQLite also reads a file that is shorter than its header says.</summary>
    public static ItemTable OpenDamaged(string path, byte[] key) => Open(path, key, table =>
        table.database.Execute("pragma writable_schema = on; pragma query_only = on; pragma cell_size_check = on"));

    public ulong ReadGeneration() => (ulong)database.Scalar("select generation from store");

    /// <summary>With one seek for each queue.</summary>
    public List<string> ReadQueues()
    {
        using var query = database.Prepare("""
            with recursive queues(name) as (
                select min(queue) from items
                union select (select min(queue) from items where queue > name) from queues where name is not null)
            select name from queues where name is not null
            """);
        List<string> queues = [];
        while (query.Step()) queues.Add(query.Text(0));
        queues.Sort(StringComparer.Ordinal);
        return queues;
    }

    /// <summary>Adds to a list, so that the rows before a damaged one are kept.</summary>
    public void ReadHeaders(string queue, BacklogKind kind, (long Due, Dot Key) after, int limit, List<ItemHeader> headers)
    {
        using var query = database.Prepare("""
            select due, key, slot, bytes, key_hash, sequence from items
            where queue = ? and kind = ? and (due, key) > (?, ?) order by due, key limit ?
            """);
        BindKey(query.Bind(1, queue).Bind(2, (long)kind).Bind(3, after.Due).Bind(5, limit), 4, after.Key);
        while (query.Step())
        {
            var next = (Due: query.Number(0), Key: KeyOf(query.Bytes(1)));
            if (next.CompareTo(after) <= 0) throw Corrupt("an index is out of order"); // paging would never end
            headers.Add(new ItemHeader(
                next.Key, kind, (byte)query.Number(2), next.Due, (int)query.Number(3), (ulong)query.Number(4), query.Number(5)));
            after = next;
        }
    }

    public void FindKeys(string queue, string id, List<Dot> keys)
    {
        using var query = database.Prepare("select key from items indexed by by_id where id = ? and queue = ?");
        query.Bind(1, cipher.HashOf(queue, id)).Bind(2, queue);
        while (query.Step()) keys.Add(KeyOf(query.Bytes(0)));
    }

    public byte[]? Read(string queue, Dot key)
    {
        using var query = database.Prepare("select record from items where queue = ? and key = ?");
        if (!BindKey(query.Bind(1, queue), 2, key).Step()) return null;
        return cipher.TryDecrypt(query.Bytes(0)) ?? throw Corrupt("a record cannot be decrypted");
    }

    public void Write(ItemWrite write) => database.InTransaction(() =>
    {
        foreach (var (index, (queue, key)) in write.Deletes.Index())
        {
            // The rows are outdated, so it does no harm if only some of them are gone after a failure.
            if ((index + 1) % DeletesPerCheck == 0 && database.Scalar("pragma freelist_count") >= MaxFreedPages)
                database.Execute("commit; begin immediate");
            using var delete = database.Prepare("delete from items where queue = ? and key = ?");
            BindKey(delete.Bind(1, queue), 2, key).Step();
        }
        foreach (var (queue, header, id, since, wait, record) in write.Puts)
        {
            using var insert = database.Prepare(Insert);
            BindKey(insert.Bind(1, queue), 2, header.Key).Bind(3, (long)header.Kind).Bind(4, header.Due).Bind(5, header.Slot)
                .Bind(6, header.Bytes).Bind(7, since).Bind(8, wait).Bind(9, cipher.HashOf(queue, id)).Bind(10, cipher.Encrypt(record.Span))
                .Bind(11, (long)header.KeyHash).Bind(12, header.Sequence).Step();
        }
        if (write.Retime is { } now) Retime(now);
        using var update = database.Prepare("update store set generation = ?");
        update.Bind(1, (long)write.Generation).Step();
    });

    /// <summary>The database shrinks only at a checkpoint, and no later write may come to cause one.</summary>
    public void ShrinkIfEmpty()
    {
        if (database.Scalar("select exists (select 1 from items)") == 0) database.Execute("pragma wal_checkpoint(truncate)");
    }

    /// <summary>Copies the intact rows of a damaged file.</summary>
    public void CopyFrom(ItemTable damaged)
    {
        // Each failure skips further ahead, so that the search ends even if nothing can be read.
        for (long after = 0, skip = 1; after < long.MaxValue / 2; after += skip)
        {
            var (start, hasEnded) = (after, false);
            database.InTransaction(() => hasEnded = CopySome(damaged, ref after));
            if (hasEnded) return;
            skip = after > start ? 0 : skip + 1 + (skip / 8);
        }
    }

    public void Dispose()
    {
        database.Dispose();
        cipher.Dispose();
    }

    static ItemTable Open(string path, byte[] key, Action<ItemTable> prepare)
    {
        var table = new ItemTable(path, key);
        try
        {
            prepare(table);
            return table;
        }
        catch
        {
            table.Dispose();
            throw;
        }
    }

    void PrepareWrites()
    {
        var version = database.Scalar("pragma user_version");
        if (version > Version)
            throw new StoreFault($"{path} has schema {version}, written by a newer version of Gossip. This version reads schema {Version}. "
                + "Run the newer version, or choose another directory");
        if (version == 0) database.Execute("pragma auto_vacuum = full");
        database.Execute("""
            pragma busy_timeout = 5000; pragma journal_mode = wal; pragma synchronous = full; pragma fullfsync = on;
            pragma cache_size = -16384; pragma mmap_size = 0; pragma temp_store = memory; pragma secure_delete = off;
            pragma wal_autocheckpoint = 4096; pragma journal_size_limit = 33554432; pragma cell_size_check = on
            """);
        if (version == 0)
            database.InTransaction(() =>
            {
                database.Execute($"{Schema} {SchemaOneToTwo} pragma user_version = {Version}");
                using var insert = database.Prepare("insert into store values (0, ?)");
                insert.Bind(1, cipher.Fingerprint).Step();
            });
        if (database.Scalar("select fingerprint from store") != cipher.Fingerprint) throw Corrupt("it belongs to another data directory");
        if (version == 1) database.InTransaction(() => database.Execute($"{SchemaOneToTwo} pragma user_version = {Version}"));
    }

    void Retime(WallTime now)
    {
        foreach (var queue in ReadQueues())
        {
            // With "or rollback", SQLite keeps no second copy of the changed pages in memory.
            using var update = database.Prepare(
                "update or rollback items set due = min(since, ?1) + wait where queue = ?2 and kind = ?3 and due != min(since, ?1) + wait");
            update.Bind(1, now.UnixMilliseconds).Bind(2, queue).Bind(3, (long)BacklogKind.Delayed).Step();
        }
    }

    /// <returns>Whether the last row was reached.</returns>
    bool CopySome(ItemTable damaged, ref long after)
    {
        var isReading = true;
        try
        {
            // The zeros stand in for the two columns that schema 1 lacks.
            using var row = damaged.database.Prepare("select rowid, *, 0, 0 from items where rowid > ? order by rowid").Bind(1, after);
            for (var count = 0; count < RowsPerCopy; count++)
            {
                if (!row.Step()) return true;
                if (row.Bytes(2).Length != KeyLength || cipher.TryDecrypt(row.Bytes(10)) is null) continue;
                isReading = false;
                using var insert = database.Prepare(Insert);
                foreach (var column in (ReadOnlySpan<int>)[3, 4, 5, 6, 7, 8, 9, 11, 12]) insert.Bind(column, row.Number(column));
                insert.Bind(1, row.Text(1)).Bind(2, row.Bytes(2)).Bind(10, row.Bytes(10)).Step();
                (isReading, after) = (true, Math.Max(after, row.Number(0)));
            }
        }
        catch (SqliteException failure) when (isReading && !failure.IsDeviceError)
        {
            // The caller continues after the damage.
        }
        return false;
    }

    /// <summary>Big-endian, so that SQLite orders keys as <see cref="Dot"/> does.</summary>
    static SqliteDatabase.Statement BindKey(SqliteDatabase.Statement statement, int index, Dot key)
    {
        Span<byte> bytes = stackalloc byte[KeyLength];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, key.Writer.Value);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[8..], key.Seq);
        return statement.Bind(index, bytes);
    }

    static Dot KeyOf(ReadOnlySpan<byte> bytes) => bytes.Length == KeyLength
        ? new Dot(new WriterId(BinaryPrimitives.ReadUInt64BigEndian(bytes)), BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]))
        : throw Corrupt("a key has the wrong length");

    static SqliteException Corrupt(string why) => new(SqliteException.Corrupt, why);
}
