using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json.Nodes;
using Gossip.Node.Sealing;

namespace Gossip.Fixtures;

/// <summary>A temporary copy of a data directory that an earlier release wrote. See README.md.</summary>
sealed class DataFixture : IDisposable
{
    public const string NodeName = "fixture";

    public static readonly string Key = Convert.ToBase64String("gossip fixture key, not a secret"u8);

    /// <param name="name">Such as <c>format-1/node</c>, or an archive such as <c>release-0.3.0/library.tar.gz</c>.</param>
    public DataFixture(string name)
    {
        if (name.EndsWith(".tar.gz", StringComparison.Ordinal))
        {
            using var archive = new GZipStream(File.OpenRead(Original(name)), CompressionMode.Decompress);
            TarFile.ExtractToDirectory(archive, Folder, overwriteFiles: false);
            return;
        }
        foreach (var file in Directory.GetFiles(Original(name), "*", SearchOption.AllDirectories))
        {
            var copy = this[Path.GetRelativePath(Original(name), file)];
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    public static Keyring Keyring => Keyring.Parse(Key);

    public string Folder { get; } = Directory.CreateTempSubdirectory("gossip-fixture-").FullName;

    /// <summary>The path of a file in the copy.</summary>
    public string this[string file] => Path.Combine(Folder, file);

    public static string Original(string name) => Path.Combine(AppContext.BaseDirectory, "Fixtures", name);

    /// <summary>What the earlier release's API listed, by the path of each list.</summary>
    public static JsonObject Objects(string fixture) => JsonNode.Parse(File.ReadAllText(Original($"{fixture}/objects.json")))!.AsObject();

    /// <summary>Every file with its contents, to show that nothing changed.</summary>
    public string[] Files() =>
    [
        .. Directory.GetFiles(Folder, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(path => $"{path} {Convert.ToHexString(File.ReadAllBytes(path))}"),
    ];

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
