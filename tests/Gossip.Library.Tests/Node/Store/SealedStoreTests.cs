using System.Text;
using Gossip.Node.Sealing;
using Gossip.Node.Store;

namespace Gossip.Node.Tests.Store;

/// <summary>Nothing of what a store holds can be read off the disk without the cluster's key.</summary>
public sealed class SealedStoreTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-sealed-");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public void What_is_written_comes_back_and_lies_on_the_disk_unreadable()
    {
        var keyring = Keyring.Generate();
        using (var store = Open(keyring))
        {
            store.Compact("first secret"u8);
            store.Append("second secret"u8);
            store.CloseCleanly();
        }
        foreach (var file in folder.GetFiles())
            Assert.DoesNotContain("secret", Encoding.Latin1.GetString(File.ReadAllBytes(file.FullName)), StringComparison.Ordinal);

        using var again = new SealedStore(new FileStore(folder.FullName, "a"), folder.FullName, keyring);
        var contents = again.Open();
        Assert.Equal("first secret", Encoding.UTF8.GetString(contents.Snapshot!.Value.Span));
        Assert.Equal("second secret", Encoding.UTF8.GetString(Assert.Single(contents.Records).Span));
        Assert.Equal(OperatingSystem.IsLinux(), contents.IsClean); // elsewhere a copy cannot be told from its original
        Assert.Empty(contents.Damage);
    }

    [Fact]
    public void A_rotated_key_opens_the_folder_and_the_old_one_no_more()
    {
        var (old, next) = (Keyring.Generate(), Keyring.Generate());
        using (var store = Open(old))
        {
            store.Append("kept"u8);
            store.Use(Keyring.Parse($"{next.Reveal()},{old.Reveal()}"));
            store.CloseCleanly();
        }
        var refused = Assert.Throws<StoreFault>(() => Open(old).Dispose());
        Assert.Contains("add the old key after the new one", refused.Message, StringComparison.Ordinal);
        using var again = new SealedStore(new FileStore(folder.FullName, "a"), folder.FullName, next);
        Assert.Equal("kept"u8, Assert.Single(again.Open().Records).Span);
    }

    [Fact]
    public void A_node_that_slept_through_a_rotation_opens_its_folder_with_both_keys()
    {
        var (old, next) = (Keyring.Generate(), Keyring.Generate());
        using (var store = Open(old))
        {
            store.Append("kept"u8);
            store.CloseCleanly();
        }
        Open(Keyring.Parse($"{next.Reveal()},{old.Reveal()}")).Dispose();
        using var again = new SealedStore(new FileStore(folder.FullName, "a"), folder.FullName, next);
        Assert.Equal("kept"u8, Assert.Single(again.Open().Records).Span);
    }

    [Fact]
    public void A_folder_of_an_earlier_build_is_read_in_the_clear_and_sealed_from_then_on()
    {
        using (var clear = new FileStore(folder.FullName, "a"))
        {
            clear.Open();
            clear.Append("old"u8);
            clear.CloseCleanly();
        }
        using var store = new SealedStore(new FileStore(folder.FullName, "a"), folder.FullName, Keyring.Generate());
        var contents = store.Open();
        Assert.Equal("old"u8, Assert.Single(contents.Records).Span);
        Assert.Null(contents.Snapshot);
    }

    SealedStore Open(Keyring keyring)
    {
        var store = new SealedStore(new FileStore(folder.FullName, "a"), folder.FullName, keyring);
        try
        {
            store.Open();
            return store;
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }
}
