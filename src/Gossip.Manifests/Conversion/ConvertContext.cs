using System.Collections;
using Gossip.Formats.Compose.Lookup;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats;

/// <summary>Everything besides its files that a converter may read. The same context and files give the same objects.</summary>
/// <param name="Applied">The inventories of the target namespace and of <see cref="Inventory.ComponentsNamespace"/>.</param>
sealed record ConvertContext(ApplicationOptions Options, IFileSystem Files, IReadOnlyList<Inventory> Applied, Diagnostics Diagnostics)
{
    public string Namespace => Options.Namespace ?? ObjectMeta.DefaultNamespace;

    /// <summary>Null where nothing can be built, as in a host app.</summary>
    public ImageBuilds? Builds { get; init; }

    /// <summary>Null until a Compose project's needs have been looked up, and without a cluster.</summary>
    public ProjectFacts? Facts { get; init; }

    /// <summary>This conversion only collects the needs, and another one follows if they matter.</summary>
    public bool AwaitsFacts { get; init; }

    public ExpansionBudget Budget { get; } = new();

    /// <summary>What users can write in the namespace is used with all the rights of whoever applies the files, as in 0.2.0.</summary>
    public bool TrustsNamespace { get; init; }

    public IReadOnlyDictionary<string, string> Environment { get; } = Options.Environment
        ?? System.Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .ToDictionary(entry => (string)entry.Key, entry => (string?)entry.Value ?? "", StringComparer.Ordinal);

    /// <summary>A file that another refers to. Null if it does not exist, and with an error if it cannot be read.</summary>
    public SourceFile? ReadText(string path)
    {
        try
        {
            if (Files.Read(path, SourceFile.MaxBytes) is not { } bytes) return null;
            Budget.Spend(bytes.Length, path, default, "");
            return SourceFile.Decode(path, bytes, Diagnostics);
        }
        catch (IOException failed)
        {
            Diagnostics.Error(path, default, "", $"cannot be read: {failed.Message}");
            return null;
        }
    }
}
