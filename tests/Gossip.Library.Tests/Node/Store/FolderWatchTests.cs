using System.Diagnostics;
using Gossip.Core.Ports;
using Gossip.Node.Loop;
using Gossip.Node.Metrics;
using Gossip.Node.Sealing;
using Gossip.Node.Store;

namespace Gossip.Node.Tests.Store;

/// <summary>Nothing is acknowledged that the next start would not find.</summary>
public sealed class FolderWatchTests : IDisposable
{
    readonly DirectoryInfo parent = Directory.CreateTempSubdirectory("gossip-watch-");
    readonly Keyring keyring = Keyring.Generate();
    SealedStore store = null!;
    SqliteItemStore items = null!;

    public static TheoryData<string> Changes =>
    [
        "rm -r data", "rm data/*", "mv data old", "mv data old; mkdir data", "mv data old; cp -a old data",
        "rm data/log", "rm data/snapshot", "rm data/seal", "rm data/lock", $"rm data/{FolderCard.FileName}",
        "rm data/queues.db", "rm data/queues.db-wal", "cp data/log copy; mv copy data/log",
        "cp data/queues.db copy; mv copy data/queues.db", ": > data/log", ": > data/snapshot", ": > data/queues.db-wal",
    ];

    public void Dispose()
    {
        store?.Dispose();
        parent.Delete(recursive: true);
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public void The_log_acknowledges_nothing_after(string change)
    {
        Fill();
        Run(change);
        store.Append("lost"u8);

        Assert.Contains("while the node was running", Assert.Throws<StoreFault>(store.Sync).Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public void The_item_store_acknowledges_nothing_after(string change)
    {
        Fill();
        Run(change);

        Assert.Contains("while the node was running", WriteItem(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_idle_log_notices()
    {
        Fill();
        var failed = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var meter = new NodeMeter("a");
        _ = new LogWriter(store, long.MaxValue, new LogEvents(_ => { }, () => { }, _ => { }, failed.SetResult), meter);
        Run("rm -r data");

        Assert.IsType<StoreFault>(await failed.Task.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Theory]
    [InlineData("true")]
    [InlineData("rm -r data; mv old data")]
    public void After_a_swap_both_directories_have_what_was_acknowledged(string choose)
    {
        Fill();
        Run("mv data old; cp -a old data");
        Assert.Throws<StoreFault>(() => store.Compact("other"u8));
        store.Dispose();
        Run(choose);

        Assert.Equal("record"u8, Assert.Single(Open().Records).Span);
        Assert.Equal("item"u8, items.Read("mail", default).Span);
    }

    [Theory]
    [InlineData("cp -a data backup; touch data/* data/other; chmod -R u+w data; rm data/reserve data/lock.pid", false)]
    [InlineData("mv data moved; ln -s moved data", false)]
    [InlineData("rm data/seal data/snapshot", true)]
    public void Harmless_changes_stop_nothing(string change, bool isTemporary)
    {
        Fill(isTemporary);
        Run(change);
        store.Compact("s"u8);
        store.Use(Keyring.Generate());
        store.ForgetDamage();

        Assert.Null(WriteItem());
    }

    StoreContents Open(bool isTemporary = false)
    {
        var folder = Path.Combine(parent.FullName, "data");
        store = new SealedStore(new FileStore(folder, "a") { IsTemporary = isTemporary }, folder, keyring);
        var contents = store.Open();
        items = (SqliteItemStore)contents.Items!;
        return contents;
    }

    void Fill(bool isTemporary = false)
    {
        TestSystem.RequireLinux("replacing open files");
        Open(isTemporary);
        store.Compact("snapshot"u8);
        store.Append("record"u8);
        store.Sync();
        Assert.Null(WriteItem());
    }

    string? WriteItem() => items.Write(new ItemWrite(1, [new StoredItem("mail", default, "", 0, 0, "item"u8.ToArray())], [], null));

    void Run(string script)
    {
        using var shell = Process.Start(new ProcessStartInfo("/bin/sh", ["-ec", script]) { WorkingDirectory = parent.FullName })!;
        shell.WaitForExit();
        Assert.Equal(0, shell.ExitCode);
    }
}
