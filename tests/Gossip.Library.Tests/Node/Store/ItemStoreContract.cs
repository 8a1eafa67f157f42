using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Loop;

namespace Gossip.Node.Tests.Store;

/// <summary>What every <see cref="IItemStore"/> does.</summary>
public abstract class ItemStoreContract
{
    private protected abstract IItemStore Store { get; }

    private protected abstract void Write(ItemWrite write);

    private protected abstract void Reopen();

    [Fact]
    public void A_new_store_is_empty()
    {
        Assert.Equal(0UL, Store.Generation);
        Assert.Empty(Store.Queues);
        Assert.Empty(Store.List("q", BacklogKind.Ready));
        Assert.Empty(Store.FindKeys("q", "id-1"));
        Assert.True(Store.Read("q", Key(1)).IsEmpty);
        Assert.Null(Store.Damage);
    }

    [Fact]
    public void Items_are_listed_by_due_time_and_unsigned_key()
    {
        var high = Item(1, due: 5) with { Header = new ItemHeader(new Dot(new WriterId(ulong.MaxValue), 1), BacklogKind.Ready, 255, 5, 9) };
        StoredItem[] sorted = [Item(9, due: -1), Item(3, due: 5), Item(ulong.MaxValue, due: 5), high, Item(2, due: 6)];

        Put([.. sorted.Reverse(), Item(4, BacklogKind.Delayed), Item(5) with { Queue = "other" }]);

        Assert.Equal(sorted.Select(item => item.Header), Store.List("q", BacklogKind.Ready));
    }

    [Fact]
    public void Dead_letters_are_ordered_by_key_and_can_be_read_while_they_are_listed()
    {
        var items = Items(700, BacklogKind.Dead);
        Put(items);

        var records = Store.List("q", BacklogKind.Dead).Select(header => Store.Read("q", header.Key).ToArray());

        Assert.Equal(items.Select(item => item.Record.ToArray()), records);
    }

    [Fact]
    public void A_put_replaces_the_item_with_its_key_and_a_delete_removes_it()
    {
        Put([Item(1), Item(2), Item(3) with { Id = "id-2" }]);
        Assert.Equal([Key(2), Key(3)], Store.FindKeys("q", "id-2").Order());

        var dead = Item(1, BacklogKind.Dead) with { Id = "new", Record = new byte[] { 7 } };
        Write(new ItemWrite(2, [dead], [("q", Key(2)), ("q", Key(99)), ("other", Key(3))], null));

        Assert.Equal([Item(3).Header], Store.List("q", BacklogKind.Ready));
        Assert.Equal([dead.Header], Store.List("q", BacklogKind.Dead));
        Assert.Equal([7], Store.Read("q", Key(1)).ToArray());
        Assert.Empty(Store.FindKeys("q", "id-1"));
        Assert.Equal([Key(3)], Store.FindKeys("q", "id-2"));
        Assert.True(Store.Read("q", Key(2)).IsEmpty);
    }

    [Fact]
    public void Retiming_moves_only_delayed_items_that_were_enqueued_in_the_future()
    {
        Put([
            Item(1, BacklogKind.Delayed, 60) with { Since = 50, Wait = 10 },
            Item(2, BacklogKind.Delayed, 510) with { Since = 500, Wait = 10 }, Item(3, due: 500) with { Since = 500 }]);

        Write(new ItemWrite(2, [], [], new WallTime(100)));

        Assert.Equal([60, 110], Store.List("q", BacklogKind.Delayed).Select(header => header.Due));
        Assert.Equal(500, Assert.Single(Store.List("q", BacklogKind.Ready)).Due);
    }

    [Fact]
    public void A_reopened_store_has_its_generation_queues_and_items()
    {
        Write(new ItemWrite(ulong.MaxValue, [Item(1), Item(2) with { Queue = "ä" }, Item(3) with { Queue = "1" }], [], null));

        Reopen();

        Assert.Equal(ulong.MaxValue, Store.Generation);
        Assert.Equal(["1", "q", "ä"], Store.Queues);
        Assert.Equal(Item(2).Record.ToArray(), Store.Read("ä", Key(2)).ToArray());
        Assert.Equal([Key(1)], Store.FindKeys("q", "id-1"));
    }

    [Fact]
    public async Task The_node_gets_its_response_when_the_write_can_be_read()
    {
        var response = new TaskCompletionSource<(string? Error, int Count)>(TaskCreationOptions.RunContinuationsAsynchronously);

        ItemWriter.Start(
            Store, new ItemWrite(1, Items(3), [], null), done => response.SetResult((done.Error, Store.List("q", default).Count())));

        Assert.Equal((null, 3), await response.Task);
    }

    private protected void Put(StoredItem[] items) => Write(new ItemWrite(1, items, [], null));

    private protected static Dot Key(ulong number) => new(new WriterId(7), number);

    private protected static StoredItem[] Items(int count, BacklogKind kind = BacklogKind.Ready) =>
        [.. Enumerable.Range(1, count).Select(number => Item((ulong)number, kind))];

    private protected static StoredItem Item(ulong number, BacklogKind kind = BacklogKind.Ready, long due = 0) => new(
        "q", new ItemHeader(Key(number), kind, (byte)number, due, 1000, KeyHash: ~number, Sequence: (long)number), $"id-{number}", 0, 0,
        Encoding.UTF8.GetBytes($"secret {number}".PadRight(1000)));
}

public sealed class MemoryItemStoreTests : ItemStoreContract
{
    MemoryItemStore store = new();

    private protected override IItemStore Store => store;

    private protected override void Write(ItemWrite write) => store.Write(write);

    private protected override void Reopen() => store = store.Copy();
}
