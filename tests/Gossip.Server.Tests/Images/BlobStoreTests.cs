using Gossip.Images.Formats;
using Gossip.Images.Storage;

namespace Gossip.Images.Tests;

public sealed class BlobStoreTests : IDisposable
{
    static readonly byte[] Content = "some content"u8.ToArray();

    readonly DirectoryInfo root = Directory.CreateTempSubdirectory("gossip-blobs-");

    public void Dispose() => root.Delete(recursive: true);

    [Theory]
    [InlineData(Digest.Sha256)]
    [InlineData(Digest.Sha512)]
    public async Task A_blob_is_visible_only_after_its_commit(string algorithm)
    {
        var (store, digest) = (new BlobStore(root.FullName), Digest.Of(Content, algorithm));
        using var writer = store.Create();
        await writer.WriteAsync(Content, default);
        Assert.Null(store.SizeOf(digest));

        await writer.CommitAsync(digest, default);

        Assert.Equal(Content, store.Read(digest));
    }

    [Fact]
    public async Task A_blob_with_another_digest_leaves_nothing()
    {
        var store = new BlobStore(root.FullName);

        await Assert.ThrowsAsync<InvalidDataException>(() => store.WriteAsync(Digest.Of("other"u8), Content, default));

        Assert.Empty(root.GetFiles("*", SearchOption.AllDirectories));
    }
}
