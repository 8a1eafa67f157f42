using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Formats.Compose;
using Gossip.Formats.Compose.Lookup;
using Gossip.Formats.Score;
using Gossip.Formats.Units;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Input;

/// <summary>The applications that some files describe. Nothing may be applied while there are errors.</summary>
sealed record Conversion(IReadOnlyList<Application> Applications, Diagnostics Diagnostics)
{
    /// <summary>Every object. One that applications share is there once.</summary>
    public IEnumerable<Manifest> Objects
    {
        get
        {
            var shared = new HashSet<(ObjectName, string)>();
            return from application in Applications
                   from manifest in application.Objects
                   where manifest.Root.Annotation(ObjectMeta.Shared) != "true"
                       || shared.Add((application.NameOf(manifest), manifest.Root.Annotation(ObjectMeta.Checksum)))
                   select manifest;
        }
    }

    /// <summary>The objects with what is wrong so far, for validation.</summary>
    public ManifestSet ToSet() => new([.. Objects], [.. Diagnostics.Errors], [.. Diagnostics.Warnings]);

    /// <summary>Kubernetes manifests without a name.</summary>
    public static Conversion Of(ManifestSet set, string @namespace = ObjectMeta.DefaultNamespace)
    {
        var conversion = new Conversion([new Application(FileFormats.Kubernetes, "", @namespace)], new Diagnostics());
        conversion.Applications[0].Objects.AddRange(set.Manifests);
        foreach (var fault in set.Faults) conversion.Diagnostics.Error(fault);
        foreach (var warning in set.Warnings) conversion.Diagnostics.Warn(warning);
        return conversion;
    }

    /// <summary>Null unless the files have a Compose project, and are valid.</summary>
    public Application? Project => Diagnostics.Errors.Count == 0 ? Applications.FirstOrDefault(each => each.Needs is not null) : null;

    /// <param name="applied">As <see cref="ConvertContext.Applied"/>.</param>
    /// <param name="trustsNamespace">As <see cref="ConvertContext.TrustsNamespace"/>.</param>
    /// <param name="awaitsFacts">As <see cref="ConvertContext.AwaitsFacts"/>.</param>
    public static Conversion Of(
        InputFiles input, ApplicationOptions options, IReadOnlyList<Inventory> applied, ImageBuilds? builds = null,
        bool trustsNamespace = false, ProjectFacts? facts = null, bool awaitsFacts = false)
    {
        try
        {
            return Of(input, new(options, input.Files, applied, input.Diagnostics)
            {
                Builds = builds,
                TrustsNamespace = trustsNamespace,
                Facts = facts,
                AwaitsFacts = awaitsFacts,
            });
        }
        catch (BudgetExceededException exceeded)
        {
            input.Diagnostics.Error(exceeded.Fault);
            return new Conversion([], input.Diagnostics);
        }
    }

    static Conversion Of(InputFiles input, ConvertContext context)
    {
        CheckOptions(input, context);
        List<Application> applications = [];
        if (input.Kubernetes.Count > 0)
        {
            var name = input.Compose.Count == 0 ? context.Options.Name : null;
            if (name is not null && Names.Label(name) is { } problem) context.Diagnostics.Error("--name", default, "", problem);
            applications.Add(new Application(FileFormats.Kubernetes, name ?? "", context.Namespace));
            applications[0].Objects.AddRange(input.Kubernetes);
        }
        if (input.Score.Count > 0) applications.AddRange(ScoreConverter.Convert(input.Score, context));
        if (input.Compose.Count > 0) applications.AddRange(ComposeConverter.Convert(input.Compose, context));
        if (input.Units.Count > 0) applications.AddRange(UnitConverter.Convert(input.Units, context));
        RecordScoreFiles(input.Score, applications);
        foreach (var application in applications.Where(application => application.IsTracked)) Mark(application);
        foreach (var application in applications) application.TrustsInventory = context.TrustsNamespace;
        return new Conversion(applications, input.Diagnostics);
    }

    /// <summary>The objects as <c>gossip convert</c> prints them: after the namespaces that they need.</summary>
    public IEnumerable<JsonObject> Documents()
    {
        var listed = Objects.Where(manifest => manifest.Kind == "Namespace").Select(manifest => manifest.Name);
        return Applications.Where(application => application is { IsTracked: true, Objects.Count: > 0 })
            .Select(application => application.Namespace).Except([ObjectMeta.DefaultNamespace, .. listed])
            .Select(name => ObjectMeta.New("v1", "Namespace", name)).Concat(Objects.Select(manifest => manifest.Root));
    }

    public string ToYaml() => string.Join("---\n", Documents().Select(document => YamlText.Of(document).ReplaceLineEndings("\n")));

    static void CheckOptions(InputFiles input, ConvertContext context)
    {
        var options = context.Options;
        if (Names.Label(context.Namespace) is { } problem) context.Diagnostics.Error("--namespace", default, "", problem);
        if (options.Profiles.Count > 0 && input.Compose.Count == 0) Unused("--profile", "a Compose file");
        if (options.EnvFiles.Count > 0 && input.Compose.Count == 0) Unused("--env-file", "a Compose file");
        if (options.Instances.Count > 0 && input.Units.Count == 0) Unused("--instance", "a template unit");
        if (options.Name is not null && input.Compose.Count + input.Kubernetes.Count + input.Units.Count == 0)
            Unused("--name", "a Compose file, a unit or a Kubernetes manifest");

        void Unused(string option, string needs) => context.Diagnostics.Warn(option, default, "", $"has no effect without {needs}");
    }

    /// <summary>So that a later apply can tell that a workload has left its file.</summary>
    static void RecordScoreFiles(List<YamlDocument> documents, List<Application> applications)
    {
        foreach (var file in documents.Where(document => document.Root["kind"] is null).GroupBy(document => document.File))
        {
            var names = file.Select(document => document.Root.Below("metadata", "name").AsText()).Order(StringComparer.Ordinal).ToArray();
            foreach (var application in applications.Where(each => each.Format == FileFormats.Score && names.Contains(each.Name)))
            {
                application.FileName = file.Key.Name;
                if (names.Length > 1) application.Record[Inventory.FileKey] = string.Join('\n', names.Prepend(file.Key.Name));
            }
        }
    }

    static void Mark(Application application)
    {
        foreach (var manifest in application.Objects)
        {
            var root = manifest.Root.WithLabel(ObjectMeta.InventoryNamespace, application.Namespace);
            if (root.Annotation(ObjectMeta.Shared) != "true") root.WithLabel(ObjectMeta.ApplicationName, application.Name);
            if (!ObjectMeta.IsClusterScoped(manifest.Kind) && manifest.Metadata is { } metadata)
                metadata["namespace"] ??= application.Namespace;
            (root.Below("metadata", "annotations") as JsonObject)?.Remove(ObjectMeta.Checksum);
            root.WithAnnotation(ObjectMeta.Checksum, ObjectMeta.HashOf(root));
        }
    }
}
