using Gossip.Core.Ports;
using Gossip.Core.Wire;
using Gossip.Node.Sealing;

namespace Gossip.Node.Store;

/// <summary>A store whose records and snapshot are sealed on the disk: see <see cref="FolderSeal"/>.</summary>
sealed class SealedStore(IStore inner, string folder, Keyring keyring) : IStore
{
    readonly WireBuffer buffer = new();
    FolderSeal? seal;
    SqliteItemStore? items;

    public long LogBytes => inner.LogBytes;
    public bool HasReserve => inner.HasReserve;

    FolderWatch? Watch => (inner as FileStore)?.Watch;

    /// <exception cref="StoreFault">Also when no key of the ring opens the folder.</exception>
    public StoreContents Open()
    {
        var contents = inner.Open(); // which makes the folder, and holds it
        try
        {
            seal = FolderSeal.Open(folder, keyring);
            Watch?.Add(FolderSeal.PathIn(folder), isOpen: false);
            return seal.Open(contents) with { Items = items = new SqliteItemStore(folder, seal, Watch) };
        }
        catch (Exception unusable) when (unusable is (IOException or UnauthorizedAccessException) and not StoreFault)
        {
            throw StoreFault.Writing(folder, unusable);
        }
    }

    /// <summary>The folder opens with this ring from now on; with the ring before it no more, once its primary key has left.</summary>
    public void Use(Keyring next)
    {
        Watch?.Remove(FolderSeal.PathIn(folder));
        try
        {
            seal!.Use(next);
        }
        finally
        {
            Watch?.Add(FolderSeal.PathIn(folder), isOpen: false);
        }
    }

    public void Append(ReadOnlySpan<byte> record)
    {
        // An array for each page of a move would fill the large object heap, and cause full collections.
        var length = SealedBytes.HeadLength + record.Length;
        var closed = buffer.GetSpan(length)[..length];
        seal!.Close(record, closed);
        inner.Append(closed);
    }

    public void Compact(ReadOnlySpan<byte> snapshot) => inner.Compact(seal!.Close(snapshot));
    public void Sync() => inner.Sync();
    public void Shrink()
    {
        buffer.Shrink();
        inner.Shrink();
    }

    public void Verify() => inner.Verify();
    public bool TryReserve() => inner.TryReserve();
    public void ForgetDamage() => inner.ForgetDamage();
    public void RaiseFormat() => inner.RaiseFormat();
    public void CloseCleanly() => inner.CloseCleanly();

    public void Dispose()
    {
        items?.Dispose(); // while the directory is still locked
        inner.Dispose();
        seal?.Dispose();
    }
}
