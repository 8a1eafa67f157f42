namespace Gossip.Node.Store;

/// <summary>The files of the item store in a data directory, and their repair.</summary>
sealed class ItemFiles(string folder)
{
    const string Log = "-wal", LogIndex = "-shm";

    public string Database { get; } = Path.Combine(folder, "queues.db");

    /// <summary>The files that hold items. SQLite rebuilds the index of its log.</summary>
    public string[] Contents => [Database, Database + Log];

    /// <summary>Exists from when damage is found until it has been repaired.</summary>
    string Marker => Database + ".repair";

    string Aside => Database + ".damaged";

    public bool NeedsRepair => File.Exists(Marker);

    public void MarkForRepair()
    {
        if (NeedsRepair) return;
        Delete(Aside); // of earlier damage: a repair must not bring its items back
        Durable.Replace(Marker, [], []);
    }

    /// <summary>Creates the file if it is missing. SQLite gives its other files the mode of that one.</summary>
    public static ItemTable OpenWriter(string path, byte[] key)
    {
        if (!File.Exists(path))
        {
            Delete(path); // the log of a file that was removed
            OwnerOnly.Write(path, []);
            Posix.SyncFolder(Path.GetDirectoryName(path)!);
        }
        foreach (var file in WithLog(path)) OwnerOnly.Restrict(file);
        return ItemTable.OpenWriter(path, key);
    }

    /// <summary>Moves the database aside, and copies its intact rows to a new one. After a crash, the next call continues.</summary>
    public void Repair(byte[] key)
    {
        var repaired = Database + ".new";
        if (File.Exists(Database) && !File.Exists(Aside)) Durable.Move(Database, Aside);
        if (File.Exists(Database + Log)) Durable.Move(Database + Log, Aside + Log);
        Delete(Database);
        Delete(repaired);
        try
        {
            using (var table = OpenWriter(repaired, key))
                if (File.Exists(Aside))
                {
                    using var damaged = ItemTable.OpenDamaged(Aside, key);
                    table.CopyFrom(damaged);
                }
            // Closing moves the log into the database, and reports no failure.
            if (File.Exists(repaired + Log)) throw new IOException("the copy cannot be written");
            Durable.Move(repaired, Database);
        }
        catch (IOException failure)
        {
            throw new StoreFault($"the items in {Aside} cannot be salvaged: {failure.Message}. "
                + "Make room for a copy of that file, or delete it to start without them", failure);
        }
        finally
        {
            Delete(repaired);
        }
        Durable.Remove(Marker);
    }

    /// <summary>What is wrong with the database of a stopped node, or null. Changes nothing.</summary>
    public string? FindDamage()
    {
        const string Damaged = "queues.db is damaged, so some queue items may be lost";
        if (NeedsRepair) return Damaged;
        if (!File.Exists(Database) || File.Exists(Database + Log)) return null; // reading the log of a killed node would change files
        try
        {
            using var database = new SqliteDatabase(Database, isImmutable: true);
            using var check = database.Prepare("pragma quick_check(1)");
            return check.Step() && check.Text(0) == "ok" ? null : Damaged;
        }
        catch (SqliteException failure) when (failure.IsCorruption)
        {
            return Damaged;
        }
    }

    static string[] WithLog(string path) => [path, path + Log, path + LogIndex];

    static void Delete(string path)
    {
        foreach (var file in WithLog(path)) File.Delete(file);
    }
}
