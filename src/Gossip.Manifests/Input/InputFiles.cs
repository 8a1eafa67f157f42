using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Input;

/// <summary>What <c>-f</c> names, read and sorted by format. Whatever cannot be read is an error in <see cref="Diagnostics"/>.</summary>
sealed partial class InputFiles
{
    static readonly string[] ComposeKeys = ["services", "include", "version", "networks", "volumes", "secrets", "configs"];

    /// <summary>For the aliases of all files together.</summary>
    readonly ExpansionBudget budget = new();

    InputFiles(IFileSystem files) => Files = files;

    public IFileSystem Files { get; }

    public Diagnostics Diagnostics { get; } = new();

    public List<Manifest> Kubernetes { get; } = [];

    public List<SourceFile> Units { get; } = [];

    /// <summary>One project. Later files override earlier ones.</summary>
    public List<SourceFile> Compose { get; } = [];

    /// <summary>Workloads and components.</summary>
    public List<YamlDocument> Score { get; } = [];

    /// <summary>Whether the objects depend on what was applied before.</summary>
    public bool NeedsInventories => Diagnostics.Errors.Count == 0 && Units.Count + Score.Count > 0;

    /// <param name="paths">Files, directories, or <c>-</c>.</param>
    public static InputFiles Read(IEnumerable<string> paths, IFileSystem files)
    {
        var input = new InputFiles(files);
        foreach (var path in paths)
        {
            try
            {
                if (path != "-" && files.List(path) is { } entries) input.AddDirectory(path, entries);
                else input.AddFile(path);
            }
            catch (IOException failed)
            {
                input.Diagnostics.Error(path, default, "", $"cannot be read: {failed.Message}");
            }
        }
        return input;
    }

    void AddDirectory(string directory, IReadOnlyList<string> entries)
    {
        string[] known = [.. entries.Where(path => (FileNames.IsYamlOrJson(path) || FileNames.IsUnit(path)) && Files.List(path) is null)];
        // A Compose project's other YAML files are its configuration, and a unit beside manifests is usually meant for one machine.
        var chosen = FileNames.ComposeProject(known) is [var main, ..] project && !ReadsAsKubernetes(main) ? project
            : known.Any(FileNames.IsYamlOrJson) ? [.. known.Where(FileNames.IsYamlOrJson)]
            : known;
        if (chosen.Length == 0)
            Diagnostics.Error(directory, default, "", "has no file that ends in .yaml, .yml, .json, .service or .timer");
        foreach (var skipped in known.Except(chosen))
            Diagnostics.Warn(skipped, default, "", "is not applied with this directory: name it with -f if you want it");
        foreach (var path in chosen) AddFile(path);
    }

    bool ReadsAsKubernetes(string path) =>
        Files.Read(path, ManifestLimits.InputBytes) is { } bytes && DocumentReader.ReadFile(path, bytes, new()).Manifests.Any(HasType);

    void AddFile(string path)
    {
        var bytes = Files.Read(path, ManifestLimits.InputBytes)
            ?? (FileNames.TemplateOf(path) is { } template ? Files.Read(template, ManifestLimits.InputBytes) : null);
        if (path == "-") path = SourceFile.StandardInput;
        if (bytes is null) Diagnostics.Error(path, default, "", "does not exist: check the path");
        else if (FileNames.IsUnit(path)) AddText(Units, path, bytes);
        else AddByContent(path, bytes);
    }

    void AddByContent(string path, byte[] bytes)
    {
        var set = DocumentReader.ReadFile(path, bytes, budget);
        var untyped = set.Manifests.Any(HasType) ? null : Preview(bytes);
        if (untyped is not null && UnitStart().IsMatch(untyped)) AddText(Units, path, bytes);
        else if (untyped is not null && IsCompose(path, untyped, set)) AddText(Compose, path, bytes);
        else AddDocuments(path, bytes, set);
    }

    /// <summary>The text with invalid bytes replaced, which is good enough to recognise its format.</summary>
    static string Preview(byte[] bytes) => Encoding.GetEncoding(TextEncodings.Detect(bytes).CodePage).GetString(bytes).TrimStart('\uFEFF');

    /// <summary>A tag such as <c>!reset</c> is an error in a manifest, so the text has to be searched as well.</summary>
    static bool IsCompose(string path, string text, ManifestSet set) => set.Faults.IsEmpty
        ? set.Manifests.Any(manifest => FileNames.IsCompose(path) || ComposeKeys.Any(manifest.Root.ContainsKey))
        : !TypeKey().IsMatch(text) && (FileNames.IsCompose(path) || ComposeKey().IsMatch(text));

    void AddDocuments(string path, byte[] bytes, ManifestSet set)
    {
        var score = set.Manifests.Where(manifest => IsScore(path, manifest)).Select(manifest => manifest.Document).ToHashSet();
        Kubernetes.AddRange(set.Manifests.Where(manifest => !score.Contains(manifest.Document)));
        foreach (var fault in set.Faults) Diagnostics.Error(fault);
        foreach (var warning in set.Warnings.Where(warning => !score.Contains(warning.Document))) Diagnostics.Warn(warning);
        if (set.Manifests.IsEmpty && set.Faults.IsEmpty) Diagnostics.Error(path, default, "", "contains no object");
        if (score.Count > 0 && set.Faults.IsEmpty && SourceFile.Decode(path, bytes, Diagnostics) is { } file)
            Score.AddRange(YamlDocument.ReadAll(file, Diagnostics, budget).Where(document => score.Contains(document.Number)));
    }

    void AddText(List<SourceFile> list, string path, byte[] bytes)
    {
        if (SourceFile.Decode(path, bytes, Diagnostics) is { } file) list.Add(file);
    }

    static bool HasType(Manifest manifest) => manifest.Root.ContainsKey("apiVersion") || manifest.Root.ContainsKey("kind");

    static bool IsScore(string path, Manifest manifest) =>
        manifest.ApiVersion.StartsWith("score.dev/", StringComparison.Ordinal)
        || manifest.Kind == "Component" && manifest.ApiVersion.StartsWith("gossip.dev/", StringComparison.Ordinal)
        || manifest.Kind.Length == 0 && (FileNames.IsScore(path) || manifest.Root["containers"] is JsonObject);

    [GeneratedRegex(@"\A(?>\s+|[#;][^\r\n]*)*\[(Unit|Service|Timer|Install|X-Fleet)\]")]
    private static partial Regex UnitStart();

    [GeneratedRegex("^(apiVersion|kind):", RegexOptions.Multiline)]
    private static partial Regex TypeKey();

    [GeneratedRegex("^(services|include):", RegexOptions.Multiline)]
    private static partial Regex ComposeKey();
}
