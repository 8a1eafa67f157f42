using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Pushing;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Gossip.Formats.Compose.Lookup;
using Gossip.Formats.Input;
using Gossip.Formats.Units;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Verbs;

/// <summary>How far a command goes to find the images and files that an application needs.</summary>
enum Preparation
{
    /// <summary>Only the objects' names matter.</summary>
    None,

    /// <summary>It asks the cluster, and changes nothing.</summary>
    Look,

    /// <summary>It also builds images, and pushes them and the local files.</summary>
    Push,
}

/// <summary>The options that say which files a command is about, and how they are converted.</summary>
sealed class ManifestOptions
{
    readonly Option<string[]> files =
        new("--filename", "-f") { Description = "A file, a directory, or - for standard input; repeatable", Required = true };

    readonly Option<string> ns = new("--namespace", "-n")
    {
        Description = "The namespace for objects that have none; a Compose project gets its own unless you name one",
        DefaultValueFactory = _ => ManifestValidator.DefaultNamespace,
    };

    readonly Option<string> name = new("--name")
    {
        Description = "The Compose project's name. For Kubernetes manifests, a name under which objects that leave the files are removed",
    };

    readonly Option<string[]> profiles = new("--profile") { Description = "A Compose profile to enable; repeatable" };
    readonly Option<string[]> envFiles = new("--env-file") { Description = "Variables for Compose, in place of .env; repeatable" };
    readonly Option<string[]> instances = new("--instance") { Description = "An instance to make of a template unit; repeatable" };

    readonly Option<bool> uncheckedComponents = new("--unchecked-components")
    {
        Description = "Let the namespace's components and inventories use all your rights, although its users can edit them",
    };

    /// <summary>Only the commands that take it add it.</summary>
    public Option<bool> Pull { get; } = new("--pull") { Description = "Take the newest image of each tag in a Compose file" };

    public Option<string> Server { get; } = ServerOption.Create();

    public Option<bool> Json { get; } = ServerOption.Json();

    public Command AddTo(Command command, params Option[] own)
    {
        foreach (var option in (Option[])[files, .. own, ns, name, profiles, envFiles, instances, uncheckedComponents, Server, Json])
            command.Add(option);
        return command;
    }

    public string Namespace(ParseResult parsed) => parsed.GetValue(ns)!;

    public bool IsServerNamed(ParseResult parsed) =>
        parsed.GetResult(Server) is { Implicit: false } || Environment.GetEnvironmentVariable(ServerOption.Variable) is not null;

    /// <summary>Reads and converts the files. Errors are in the result.</summary>
    /// <param name="needsCluster">If not, an unreachable default server means that nothing was applied before.</param>
    public async Task<Conversion> ReadAsync(
        ParseResult parsed, NodeClient node, bool needsCluster, Preparation preparation, CancellationToken cancel)
    {
        var input = InputFiles.Read(parsed.GetValue(files)!, new DiskFiles(Console.OpenStandardInput()));
        for (var i = 0; i < input.Kubernetes.Count; i++)
        {
            input.Kubernetes[i] = input.Kubernetes[i] with { Root = SealedSecrets.Open(input.Kubernetes[i].Root, null) };
            FormerVersions.Upgrade(input.Kubernetes[i].Root);
        }
        var (options, trustsNamespace) = (OptionsOf(parsed), parsed.GetValue(uncheckedComponents));
        var (builds, unreachable) = (new ImageBuilds(), default(CliFailure));
        IReadOnlyList<Inventory> applied = [];
        try
        {
            if (input.NeedsInventories) applied = await new Applier(new ApiObjectStore(node)).ReadAppliedAsync(options.Namespace, cancel);
        }
        catch (CliFailure failure)
        {
            unreachable = failure;
        }
        var conversion = Conversion.Of(input, options, applied, builds, trustsNamespace, awaitsFacts: true);
        if (unreachable is not null)
        {
            // A mistake in the files is worth telling even when no node answers.
            if (conversion.Diagnostics.Errors.Count == 0 && (needsCluster || IsServerNamed(parsed))) throw unreachable;
            Output.Note($"converted without the cluster's units and components: {unreachable.Message}");
        }
        var pinsUnits = needsCluster && preparation != Preparation.None && conversion.Diagnostics.Errors.Count == 0;
        if (pinsUnits) await UnitState.KeepNodesAsync(conversion.Applications, new ApiProjectCluster(node, false, false), cancel);
        if (preparation == Preparation.None || builds.All.Count == 0 && conversion.Project is null
            || !new CheckedFiles(conversion, Namespace(parsed)).Offline.IsSound) return conversion;

        var (pushes, json) = (preparation == Preparation.Push, parsed.GetValue(Json));
        if (conversion.Project is { Needs.Buildable.Count: > 0 } mixed
            && await FindUnpullableAsync(node, input.Files, mixed, pushes, cancel) is [_, ..] lacking)
        {
            builds = new ImageBuilds { Unpullable = lacking };
            conversion = Conversion.Of(input, options, applied, builds, trustsNamespace, awaitsFacts: true);
            if (conversion.Project is null) return conversion;
        }
        var digests = builds.All.Count == 0 ? null
            : pushes ? await BuildRunner.BuildAsync(node, builds.All, json, cancel)
            : await BuildRunner.FindEarlierAsync(node, builds.All, cancel);
        ProjectFacts? facts = null;
        try
        {
            var cluster = new ApiProjectCluster(node, pushes, json) { OnlyConverts = !needsCluster };
            if (conversion.Project is { } project)
                facts = await new ProjectLookup(cluster, input.Files, project).FindAsync(parsed.GetValue(Pull), cancel);
        }
        catch (CliFailure failure) when (!needsCluster && !IsServerNamed(parsed))
        {
            Output.Note($"converted without what the images declare, and without the files for volumes: {failure.Message}");
        }
        builds = new ImageBuilds(digests) { Unpullable = builds.Unpullable };
        conversion = Conversion.Of(input, options, applied, builds, trustsNamespace, facts);
        if (pinsUnits) await UnitState.KeepNodesAsync(conversion.Applications, new ApiProjectCluster(node, false, false), cancel);
        return conversion;
    }

    /// <summary>None without a node or a builder: the images are then left to the nodes, and the lookup says what is wrong.</summary>
    static async Task<string[]> FindUnpullableAsync(
        NodeClient node, IFileSystem disk, Application project, bool builds, CancellationToken cancel)
    {
        try
        {
            var found = await new ProjectLookup(new ApiProjectCluster(node, false, false), disk, project).FindUnpullableAsync(cancel);
            if (builds && found.Count > 0) await LocalEngine.FindBuilderAsync();
            foreach (var (image, problem) in found) Output.Note($"{image} is built, because it cannot be pulled: {problem}");
            return [.. found.Keys];
        }
        catch (CliFailure)
        {
            return [];
        }
    }

    ApplicationOptions OptionsOf(ParseResult parsed)
    {
        var options = new ApplicationOptions
        {
            Namespace = parsed.GetResult(ns) is { Implicit: false } ? Namespace(parsed) : null,
            Name = parsed.GetValue(name),
        };
        foreach (var (option, list) in (ReadOnlySpan<(Option<string[]>, IList<string>)>)
            [(profiles, options.Profiles), (envFiles, options.EnvFiles), (instances, options.Instances)])
            foreach (var value in parsed.GetValue(option) ?? []) list.Add(value);
        return options;
    }
}
