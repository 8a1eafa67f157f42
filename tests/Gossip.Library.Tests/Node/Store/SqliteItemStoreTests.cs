using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Sealing;
using Gossip.Node.Store;

namespace Gossip.Node.Tests.Store;

public sealed class SqliteItemStoreTests : ItemStoreContract, IDisposable
{
    const int PageSize = 4096;

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip items %41#");
    Keyring keyring = Keyring.Generate();
    SealedStore directory = null!;
    SqliteItemStore store = null!;

    public SqliteItemStoreTests() => Open();

    string Database => Path.Combine(folder.FullName, "queues.db");

    FileInfo[] Files => folder.GetFiles("queues.db*");

    private protected override IItemStore Store => store;

    public void Dispose()
    {
        directory.Dispose();
        folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Random_writes_give_the_same_as_in_memory(int seed)
    {
        var (random, model) = (new Random(seed), new MemoryItemStore());
        string[] queues = ["a", "ab", "10"];
        for (var generation = 1UL; generation <= 20; generation++)
        {
            var keys = Enumerable.Range(0, 200).Select(_ => (Queue: queues[random.Next(3)], Key: AnyKey())).Distinct().ToArray();
            var puts = keys[50..].Select(each => new StoredItem(
                each.Queue, new ItemHeader(each.Key, (BacklogKind)random.Next(3), (byte)random.Next(256), random.Next(4), random.Next()),
                $"id-{random.Next(50)}", random.Next(9), random.Next(9), random.GetItems<byte>([1, 2], random.Next(1, 40))));
            var write = new ItemWrite(generation, [.. puts], keys[..50], random.Next(4) == 0 ? new WallTime(random.Next(9)) : null);
            model.Write(write);
            Write(write);
            if (random.Next(5) == 0)
            {
                Reopen();
                Assert.Equal(generation, store.Generation);
                Assert.Equal(model.Queues, store.Queues);
            }

            foreach (var (queue, key) in keys[40..60])
            {
                var (kind, id) = ((BacklogKind)random.Next(3), $"id-{random.Next(50)}");
                Assert.Equal(model.List(queue, kind), store.List(queue, kind));
                Assert.Equal(model.FindKeys(queue, id).Order(), store.FindKeys(queue, id).Order());
                Assert.Equal(model.Read(queue, key).ToArray(), store.Read(queue, key).ToArray());
            }
        }
        Assert.Null(store.Damage);

        Dot AnyKey() => new(new WriterId((ulong)random.Next(4) << 62), (ulong)random.Next(300));
    }

    [Fact]
    public void The_first_write_creates_private_files_without_payloads_or_ids()
    {
        Assert.Empty(Files);

        Put(Items(10));

        Assert.Equal(3, Files.Length);
        if (!OperatingSystem.IsWindows())
            Assert.All(Files, file => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, file.UnixFileMode));
        directory.Dispose();
        var content = File.ReadAllText(Assert.Single(Files).FullName, Encoding.Latin1);
        Assert.All(["secret", "id-1"], text => Assert.DoesNotContain(text, content, StringComparison.Ordinal));
    }

    [Fact]
    public void Items_survive_a_key_rotation()
    {
        Put(Items(1));

        directory.Use(keyring = Keyring.Generate());
        Reopen();

        Assert.Equal(Item(1).Record.ToArray(), store.Read("q", Key(1)).ToArray());
    }

    [Fact]
    public void A_listing_that_was_abandoned_hides_no_write_and_keeps_no_space()
    {
        var items = Items(2000);
        Put(items);
        using var abandoned = store.List("q", BacklogKind.Ready).GetEnumerator();
        Assert.True(abandoned.MoveNext());

        Write(new ItemWrite(2, [], [.. items.Select(item => (item.Queue, item.Header.Key))], null));

        Assert.True(store.Read("q", Key(2000)).IsEmpty);
        Assert.InRange(Files.Sum(file => file.Length), 1, 100_000);
    }

    [Fact]
    public void A_nearly_full_disk_takes_deletes_but_no_puts()
    {
        Put(Items(2));
        directory.Dispose();
        using var seal = FolderSeal.Find(folder.FullName, keyring)!;
        using var full = new SqliteItemStore(folder.FullName, seal) { Headroom = long.MaxValue };

        Assert.Contains("nearly full", full.Write(new ItemWrite(2, [Item(3)], [("q", Key(1))], null)), StringComparison.Ordinal);
        Assert.Null(full.Write(new ItemWrite(2, [], [("q", Key(2))], null)));
        Assert.Equal([Item(1).Header], full.List("q", BacklogKind.Ready));
    }

    [Fact]
    public void A_nearly_full_disk_takes_back_the_items_that_would_otherwise_fill_the_log()
    {
        var headroom = store.LogRoom / 2 * 3;
        directory.Dispose();
        using var seal = FolderSeal.Find(folder.FullName, keyring)!;
        using var full = new SqliteItemStore(folder.FullName, seal) { Headroom = headroom };
        var write = new ItemWrite(1, Items(1), [], null);

        Assert.NotNull(full.Write(write));
        Assert.Null(full.Write(write with { IsUrgent = true }));
    }

    [Fact]
    public void A_write_that_fails_says_why_and_the_next_can_succeed()
    {
        Directory.CreateDirectory(Database);
        Assert.Contains("cannot be written", store.Write(new ItemWrite(1, Items(1), [], null)), StringComparison.Ordinal);
        Directory.Delete(Database);

        Put(Items(1));

        Assert.Single(store.List("q", BacklogKind.Ready));
    }

    [Fact]
    public void A_closed_store_refuses_writes_and_reads_nothing()
    {
        Put(Items(1));
        directory.Dispose();

        Assert.NotNull(store.Write(new ItemWrite(2, [Item(2)], [], null)));
        Assert.Empty(store.List("q", BacklogKind.Ready));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Items_of_schema_one_are_kept_also_by_a_repair(bool needsRepair)
    {
        Put(Items(3));
        directory.Dispose();
        using (var database = new SqliteDatabase(Database))
            database.Execute("""
                drop index by_due; alter table items drop column key_hash; alter table items drop column sequence;
                create index by_due on items(queue, kind, due, key, slot, bytes); pragma user_version = 1
                """);
        if (needsRepair) new ItemFiles(folder.FullName).MarkForRepair();

        Open();

        Assert.Equal(Items(3).Select(item => item.Header with { KeyHash = 0, Sequence = 0 }), store.List("q", BacklogKind.Ready));
        Assert.Equal(Item(2).Record.ToArray(), store.Read("q", Key(2)).ToArray());
    }

    [Fact]
    public void A_newer_schema_is_refused_and_left_as_it_is()
    {
        Put(Items(1));
        directory.Dispose();
        using (var database = new SqliteDatabase(Database)) database.Execute("pragma user_version = 3");
        var before = File.ReadAllBytes(Database);

        Assert.Contains("newer version", Assert.Throws<StoreFault>(Open).Message, StringComparison.Ordinal);
        Assert.Equal(before, File.ReadAllBytes(Assert.Single(Files).FullName));
    }

    [Theory]
    [InlineData("record", 599, 599)]
    [InlineData("page", 590, 599)]
    [InlineData("end", 250, 350)]
    [InlineData("header", 0, 0)]
    public void Damage_is_left_out_and_the_next_start_salvages_the_rest(string where, int least, int most)
    {
        var items = Items(600);
        Put(items);
        directory.Dispose();
        Assert.Empty(FolderCheck.Of(folder.FullName, keyring).Damage);
        var bytes = File.ReadAllBytes(Database);
        var record = (bytes.Length / 2) + bytes.AsSpan(bytes.Length / 2).IndexOf(SealedBytes.Mark);
        if (where == "record") bytes[record + 100] ^= 1;
        if (where == "page") bytes.AsSpan(record / PageSize * PageSize, PageSize).Fill(0xEE);
        if (where == "header") bytes.AsSpan(0, 100).Clear();
        File.WriteAllBytes(Database, where == "end" ? bytes[..(record / PageSize * PageSize)] : bytes);
        if (where != "record") Assert.Single(FolderCheck.Of(folder.FullName, keyring).Damage);

        Open();
        if (where is "record" or "page") // the others are found at the start
        {
            Assert.InRange(items.Count(IsIntact), least, most);
            Assert.Contains("Restart the node", store.Damage, StringComparison.Ordinal);
            Reopen();
        }

        Assert.Equal(0UL, store.Generation);
        Assert.InRange(items.Count(IsIntact), least, most);
        Assert.Equal(items.Where(IsIntact).Select(item => item.Header), store.List("q", BacklogKind.Ready));
        Assert.All(items.Where(IsIntact), item => Assert.Equal([item.Header.Key], store.FindKeys("q", item.Id)));
        Assert.Null(store.Damage);
        Assert.True(File.Exists(Database + ".damaged"));
        Put(items);
        Reopen();
        Assert.Equal(1UL, store.Generation);
    }

    [Fact]
    public void No_overwritten_page_makes_a_read_or_a_start_throw()
    {
        var items = Items(12);
        Put(items);
        directory.Dispose();
        var original = File.ReadAllBytes(Database);
        using var seal = FolderSeal.Find(folder.FullName, keyring)!;
        for (var page = 0; page < original.Length / PageSize; page++)
        {
            foreach (var file in Files) file.Delete();
            var bytes = original.ToArray();
            new Random(page).NextBytes(bytes.AsSpan(((page + 1) * PageSize) - 2000, 2000));
            File.WriteAllBytes(Database, bytes);

            using var damaged = store = new SqliteItemStore(folder.FullName, seal);

            var isWhole = store.List("q", BacklogKind.Ready).Count() == items.Length & items.All(IsIntact)
                & items.All(item => store.FindKeys("q", item.Id).Count == 1);
            Assert.True(isWhole || store.Damage is not null || store.Generation == 0, $"page {page}");
        }
    }

    [Fact]
    public void A_salvage_that_a_crash_interrupted_continues()
    {
        Put(Items(5));
        directory.Dispose();
        new ItemFiles(folder.FullName).MarkForRepair();
        File.Move(Database, Database + ".damaged");
        File.WriteAllText(Database + ".new", "unfinished");

        Open();

        Assert.Equal(5, Items(5).Count(IsIntact));
    }

    [Fact]
    public void The_file_of_another_directory_is_moved_aside()
    {
        Put(Items(5));
        directory.Dispose();
        File.Delete(FolderSeal.PathIn(folder.FullName));

        Open();

        Assert.Equal(0UL, store.Generation);
        Assert.Empty(store.Queues);
        Assert.True(File.Exists(Database + ".damaged"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_read_error_loses_no_item(bool passes)
    {
        Put(Items(300));
        Reopen();
        Put(Items(1)); // SQLite now takes the size of the database from its log, and not from the broken file.
        Assert.True(IsIntact(Item(1)));
        if (!passes) store.ReadTimeout = TimeSpan.Zero;
        using var file = new BrokenFile(Database);

        var read = Task.Run(() => store.List("q", BacklogKind.Ready).Count() == 300 && Items(300).All(IsIntact));
        if (passes) await Assert.ThrowsAsync<TimeoutException>(() => read.WaitAsync(TimeSpan.FromMilliseconds(200)));
        else Assert.Contains("Nothing was deleted", (await Assert.ThrowsAsync<InvalidOperationException>(() => read)).Message);
        file.Repair();

        if (passes) Assert.True(await read);
        else Reopen();
        Assert.Null(store.Damage);
        Assert.True(Items(300).All(IsIntact));
    }

    private protected override void Write(ItemWrite write) => Assert.Null(store.Write(write));

    private protected override void Reopen()
    {
        directory.Dispose();
        Open();
    }

    void Open()
    {
        directory = new SealedStore(new FileStore(folder.FullName, "a"), folder.FullName, keyring);
        store = (SqliteItemStore)directory.Open().Items!;
    }

    bool IsIntact(StoredItem item) => store.Read(item.Queue, item.Header.Key).Span.SequenceEqual(item.Record.Span);
}
