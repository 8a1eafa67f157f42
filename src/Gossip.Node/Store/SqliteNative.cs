using System.Runtime.InteropServices;

namespace Gossip.Node.Store;

/// <summary>
/// SQLite's C functions. SQLitePCLRaw's own bindings go through one provider for the whole process, which the host app may set or replace.
/// So only its native library is used.
/// </summary>
static partial class SqliteNative
{
    const string Library = "e_sqlite3";

    // The packaged library needs glibc 2.34, and is absent if only an app's executable was deployed.
    static SqliteNative() => NativeLibrary.SetDllImportResolver(typeof(SqliteNative).Assembly, (name, assembly, paths) =>
        name == Library && (NativeLibrary.TryLoad(name, assembly, paths, out var loaded)
            || (OperatingSystem.IsLinux() && NativeLibrary.TryLoad("libsqlite3.so.0", out loaded))) ? loaded : 0);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int sqlite3_open_v2(string path, out nint database, int flags, nint fileSystem);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    public static partial int sqlite3_exec(nint database, string sql, nint callback, nint argument, nint error);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    public static partial int sqlite3_prepare_v2(nint database, string sql, int length, out nint statement, nint tail);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int sqlite3_bind_text(nint statement, int index, string value, int length, nint destructor);

    [LibraryImport(Library)]
    public static partial int sqlite3_bind_blob(nint statement, int index, ReadOnlySpan<byte> value, int length, nint destructor);

    [LibraryImport(Library)] public static partial int sqlite3_bind_int64(nint statement, int index, long value);
    [LibraryImport(Library, SetLastError = true)] public static partial int sqlite3_step(nint statement);
    [LibraryImport(Library)] public static partial long sqlite3_column_int64(nint statement, int column);
    [LibraryImport(Library)] public static partial nint sqlite3_column_blob(nint statement, int column);
    [LibraryImport(Library)] public static partial int sqlite3_column_bytes(nint statement, int column);
    [LibraryImport(Library)] public static partial int sqlite3_reset(nint statement);
    [LibraryImport(Library)] public static partial int sqlite3_finalize(nint statement);
    [LibraryImport(Library)] public static partial int sqlite3_get_autocommit(nint database);
    [LibraryImport(Library)] public static partial nint sqlite3_errmsg(nint database);
    [LibraryImport(Library)] public static partial int sqlite3_close_v2(nint database);
}
