using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Verbs;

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
        Description = "Let the namespace's components and inventories use all your rights, as in 0.2.0, although its users can edit them",
    };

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
    /// <param name="findDigests">Is given the images to build, if there are any and the files are valid. Null leaves their tags.</param>
    public async Task<Conversion> ReadAsync(
        ParseResult parsed, NodeClient node, bool needsCluster, CancellationToken cancel,
        Func<IReadOnlyList<ImageBuild>, Task<Dictionary<string, string>>>? findDigests = null)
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
        var conversion = Conversion.Of(input, options, applied, builds, trustsNamespace);
        if (unreachable is not null)
        {
            // A mistake in the files is worth telling even when no node answers.
            if (conversion.Diagnostics.Errors.Count == 0 && (needsCluster || IsServerNamed(parsed))) throw unreachable;
            Output.Note($"converted without the cluster's units and components: {unreachable.Message}");
        }
        return findDigests is not null && builds.All.Count > 0 && new CheckedFiles(conversion, Namespace(parsed)).Offline.IsSound
            ? Conversion.Of(input, options, applied, new ImageBuilds(await findDigests(builds.All)), trustsNamespace)
            : conversion;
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
