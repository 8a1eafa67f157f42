using System.Security.Cryptography;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Fixtures;
using Gossip.Node.Sealing;

namespace Gossip.Core.Tests.Upgrades;

/// <summary>The decrypted stores of the three hosts that tests/Fixtures/make-state has recorded.</summary>
sealed record RecordedDisks(StoreContents[] Hosts, DateTimeOffset WrittenAt)
{
    /// <param name="condition">"unmigrated", "interrupted" or "migrated".</param>
    public static RecordedDisks Read(string condition)
    {
        using var data = new DataFixture($"release-0.6.0/state-{condition}.tar.gz");
        string[] folders = [data["n00"], data["n01"], data["n02"]];
        var writtenAt = folders.Max(folder => File.GetLastWriteTimeUtc(Path.Combine(folder, "log")));
        return new RecordedDisks(Array.ConvertAll(folders, ReadStore), writtenAt);
    }

    static StoreContents ReadStore(string folder)
    {
        var owner = NodeId.Of(Path.GetFileName(folder));
        var files = new StoreFiles(ReadFile("snapshot"), ReadFile("log"), new StoreCard(owner, HasLog: true, []), End: null);
        var sealedContents = StoreReading.Of(files, owner).Contents;
        Assert.Empty(sealedContents.Damage);

        var key = SealedBytes.TryOpen(DataFixture.Keyring, "gossip data folder", ReadFile("seal"))!;
        using var cipher = new AesGcm(key, SealedBytes.TagLength);
        var contents = sealedContents with { Records = [.. sealedContents.Records.Select(Decrypt)] };
        return contents.Snapshot is { } snapshot ? contents with { Snapshot = Decrypt(snapshot) } : contents;

        byte[]? ReadFile(string name) => File.Exists(Path.Combine(folder, name)) ? File.ReadAllBytes(Path.Combine(folder, name)) : null;

        ReadOnlyMemory<byte> Decrypt(ReadOnlyMemory<byte> record) => SealedBytes.TryOpen(cipher, record.Span)!;
    }
}
