using System.Runtime.InteropServices;
using System.Text;
using static Gossip.Node.Store.SqliteNative;

namespace Gossip.Node.Store;

/// <param name="code">SQLite's primary result code.</param>
sealed class SqliteException(int code, string message) : IOException(message)
{
    public const int Error = 1, IOError = 10, Corrupt = 11, CannotOpen = 14, NotADatabase = 26;

    /// <summary>The statements are fixed, so a plain error means that the file lacks a table or column.</summary>
    public bool IsCorruption => code is Error or Corrupt or NotADatabase;

    /// <summary>A read of the disk has failed. SQLite reports some such errors as corruption, although the file may be intact.</summary>
    public bool IsDeviceError { get; init; }

    /// <summary>Another try could not help.</summary>
    public bool IsDamage => IsCorruption && !IsDeviceError;
}

/// <summary>A connection and its prepared statements. Not thread-safe. Failures throw <see cref="SqliteException"/>.</summary>
sealed class SqliteDatabase : IDisposable
{
    const int ReadOnly = 1, ReadWrite = 2, AcceptsUri = 0x40, NoMutex = 0x8000;
    const int HasRow = 100, Done = 101;
    const nint Copy = -1; // SQLITE_TRANSIENT

    readonly Dictionary<string, nint> statements = new(ReferenceEqualityComparer.Instance);
    nint handle;

    /// <param name="path">An existing file, or ":memory:".</param>
    /// <param name="isImmutable">Writes nothing, takes no lock, and ignores the write-ahead log.</param>
    public SqliteDatabase(string path, bool isImmutable = false)
    {
        try
        {
            Verify(isImmutable
                ? sqlite3_open_v2($"file:{Uri.EscapeDataString(path)}?immutable=1", out handle, ReadOnly | AcceptsUri | NoMutex, 0)
                : sqlite3_open_v2(path, out handle, ReadWrite | NoMutex, 0));
        }
        catch (SqliteException)
        {
            Dispose();
            throw;
        }
        catch (Exception missing) when (missing is DllNotFoundException or EntryPointNotFoundException or BadImageFormatException)
        {
            throw new SqliteException(SqliteException.CannotOpen,
                "the SQLite library cannot be loaded. Deploy the e_sqlite3 library from the app's publish directory beside its "
                + "executable, or on Linux install libsqlite3.so.0");
        }
    }

    public void Execute(string sql) => Verify(sqlite3_exec(handle, sql, 0, 0, 0));

    /// <param name="sql">A constant: it is prepared once.</param>
    public Statement Prepare(string sql)
    {
        ObjectDisposedException.ThrowIf(handle == 0, this);
        if (!statements.TryGetValue(sql, out var statement))
        {
            Verify(sqlite3_prepare_v2(handle, sql, -1, out statement, 0));
            statements.Add(sql, statement);
        }
        return new Statement(this, statement);
    }

    /// <summary>The first column of the first row, or 0.</summary>
    public long Scalar(string sql)
    {
        using var query = Prepare(sql);
        return query.Step() ? query.Number(0) : 0;
    }

    public void InTransaction(Action work)
    {
        Execute("begin immediate");
        try
        {
            work();
            Execute("commit");
        }
        finally
        {
            if (sqlite3_get_autocommit(handle) == 0) _ = sqlite3_exec(handle, "rollback", 0, 0, 0);
        }
    }

    public void Dispose()
    {
        foreach (var statement in statements.Values) _ = sqlite3_finalize(statement);
        statements.Clear();
        _ = sqlite3_close_v2(handle);
        handle = 0;
    }

    void Verify(int code)
    {
        const int EIO = 5, ENXIO = 6, ERANGE = 34;
        if (code is 0 or HasRow or Done) return;
        var systemError = Marshal.GetLastPInvokeError();
        var isDeviceError = code == SqliteException.Corrupt && !OperatingSystem.IsWindows() && systemError is EIO or ENXIO or ERANGE;
        var message = isDeviceError ? Marshal.GetPInvokeErrorMessage(systemError) : Marshal.PtrToStringUTF8(sqlite3_errmsg(handle));
        throw new SqliteException(code, message ?? "") { IsDeviceError = isDeviceError || code == SqliteException.IOError };
    }

    /// <summary>One use of a prepared statement. Parameters count from 1, columns from 0. Disposing it ends its read.</summary>
    public readonly struct Statement(SqliteDatabase database, nint statement) : IDisposable
    {
        public Statement Bind(int index, long value) => Bound(sqlite3_bind_int64(statement, index, value));
        public Statement Bind(int index, string value) => Bound(sqlite3_bind_text(statement, index, value, -1, Copy));
        public Statement Bind(int index, ReadOnlySpan<byte> value) => Bound(sqlite3_bind_blob(statement, index, value, value.Length, Copy));

        /// <summary>False after the last row.</summary>
        public bool Step()
        {
            var code = sqlite3_step(statement);
            database.Verify(code);
            return code == HasRow;
        }

        public long Number(int column) => sqlite3_column_int64(statement, column);
        public string Text(int column) => Encoding.UTF8.GetString(Bytes(column));

        /// <summary>Valid until the next step.</summary>
        public unsafe ReadOnlySpan<byte> Bytes(int column) =>
            new((void*)sqlite3_column_blob(statement, column), sqlite3_column_bytes(statement, column));

        public void Dispose() => _ = sqlite3_reset(statement);

        Statement Bound(int code)
        {
            database.Verify(code);
            return this;
        }
    }
}
