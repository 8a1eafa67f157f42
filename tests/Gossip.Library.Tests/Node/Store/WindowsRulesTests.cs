using Gossip.Node.Store;

namespace Gossip.Node.Tests.Store;

/// <summary>Windows neither renames nor replaces a file that is open. These tests apply that rule on any system.</summary>
public sealed class WindowsRulesTests : IDisposable
{
    const int SharingViolation = unchecked((int)0x80070020);

    readonly string directory = Directory.CreateTempSubdirectory("gossip-windows-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public void No_file_is_open_when_the_store_renames_or_replaces_it()
    {
        HashSet<string> seen = [];
        With(path =>
        {
            if (!File.Exists(path)) return;
            seen.Add(Path.GetFileName(path));
            File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None).Dispose();
        }, () =>
        {
            CompactAndAppend();
            File.WriteAllText(Path.Combine(directory, "snapshot"), "damaged");
            CompactAndAppend();
        });

        Assert.Superset(new HashSet<string> { "log", "log.new", "snapshot", "snapshot.new", "node" }, seen);
        AssertStored();
    }

    [Fact]
    public void A_rename_is_retried_while_another_program_has_the_file_open()
    {
        var attempts = 0;
        With(path =>
        {
            if (Path.GetFileName(path) == "snapshot" && ++attempts < 3) throw new IOException("in use", SharingViolation);
        }, CompactAndAppend);

        Assert.Equal(3, attempts);
        AssertStored();
    }

    [Theory]
    [InlineData(0x80070070)]
    [InlineData(0x80070027)]
    [InlineData(0x8007050F)]
    public void The_errors_of_Windows_for_a_full_disk_are_recognized(uint error) =>
        Assert.True(StoreFault.IsFull(new IOException("full", unchecked((int)error))));

    static void With(Action<string> rule, Action test)
    {
        Durable.RequireClosed = rule;
        try
        {
            test();
        }
        finally
        {
            Durable.RequireClosed = null;
        }
    }

    void CompactAndAppend()
    {
        using var store = new FileStore(directory, "a");
        store.Open();
        store.Append("before"u8);
        store.Sync();
        store.Compact("snapshot"u8);
        store.Append("after"u8);
        store.CloseCleanly();
    }

    void AssertStored()
    {
        using var store = new FileStore(directory, "a");
        var contents = store.Open();
        Assert.Equal("snapshot"u8, contents.Snapshot!.Value.Span);
        Assert.Equal("after"u8, Assert.Single(contents.Records).Span);
    }
}
