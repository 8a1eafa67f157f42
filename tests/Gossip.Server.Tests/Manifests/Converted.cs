using System.Text.Json.Nodes;
using Gossip.Formats;
using Gossip.Formats.Compose.Lookup;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Tests;

/// <summary>Files converted as the CLI does it, including the API server's checks of the objects.</summary>
sealed class Converted
{
    Converted(Conversion conversion)
    {
        var set = ManifestValidator.Check(conversion.ToSet());
        Conversion = conversion;
        Errors = [.. set.Faults.Select(fault => fault.ToString())];
        Warnings = [.. set.Warnings.Select(warning => warning.ToString())];
    }

    public Conversion Conversion { get; }

    public string[] Errors { get; }

    public string[] Warnings { get; }

    public JsonObject[] Objects => [.. Conversion.Objects.Select(manifest => manifest.Root)];

    /// <summary>What a later conversion would find in the cluster.</summary>
    public Inventory[] Inventories => [.. Conversion.Applications.Select(each => Inventory.Read(Inventory.Of(each).ToConfigMap())!)];

    public JsonObject this[string kind, string name] => Assert.Single(
        Valid().Objects, root => root["kind"].AsText() == kind && root.Below("metadata", "name").AsText() == name);

    public static Converted Of(string path, string text, ApplicationOptions? options = null) =>
        Of(new MemoryFiles().Add(path, text), [path], options);

    /// <summary>The environment is empty unless the options have one.</summary>
    public static Converted Of(
        IFileSystem files, string[] paths, ApplicationOptions? options = null, Inventory[]? applied = null, ImageBuilds? builds = null,
        ProjectFacts? facts = null, bool awaitsFacts = false)
    {
        options ??= new ApplicationOptions();
        options.Environment ??= new Dictionary<string, string>();
        var input = InputFiles.Read(paths, files);
        return new Converted(Conversion.Of(input, options, applied ?? [], builds, facts: facts, awaitsFacts: awaitsFacts));
    }

    public Converted Valid()
    {
        Assert.True(Errors.Length == 0, string.Join('\n', Errors));
        return this;
    }
}
