using System.Collections.Immutable;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Runtimes.Processes.Containers;

namespace Gossip.Runtimes.Oci.Containers;

/// <summary>What a container runs: the manifest's settings over the image's, by the rules of Kubernetes.</summary>
sealed record ImageCommand(ImmutableArray<string> Arguments, IReadOnlyDictionary<string, string> Variables, string Directory)
{
    const string DefaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <exception cref="CreateError">Neither names a program.</exception>
    public static ImageCommand Of(ContainerSpec spec, ContainerStart start, ImageSettings image, string hostname, string home)
    {
        // $(NAME) refers to the manifest's variables only, and is not expanded in the image's own words.
        var declared = start.Environment.ToDictionary(StringComparer.Ordinal);
        declared.TryAdd("HOSTNAME", hostname);
        var (command, args) = (Expand(spec.Command, declared), Expand(spec.Args, declared));
        ImmutableArray<string> entrypoint = image.Entrypoint is [""] ? [] : image.Entrypoint; // how a Dockerfile clears its base's
        ImmutableArray<string> arguments = command.Length > 0 ? [.. command, .. args]
            : [.. entrypoint, .. args.Length > 0 ? args : image.Command];
        if (arguments is [] or ["", ..])
            throw new CreateError(CreateError.Failed, "no command specified: the image has no entrypoint or cmd, so set `command`");

        var variables = new OrderedDictionary<string, string>(StringComparer.Ordinal) { ["PATH"] = DefaultPath };
        if (spec.Terminal) variables["TERM"] = "xterm";
        foreach (var entry in image.Environment)
            if (entry.Split('=', 2) is [{ Length: > 0 } name, var value]) variables[name] = value;
        foreach (var (name, value) in start.Environment) variables[name] = value;
        variables.TryAdd("HOSTNAME", hostname);
        variables.TryAdd("HOME", home);

        var directory = spec.WorkingDirectory.Length > 0 ? spec.WorkingDirectory : image.WorkingDirectory;
        return new ImageCommand(arguments, variables, directory.StartsWith('/') ? directory : $"/{directory}");
    }

    static ImmutableArray<string> Expand(ImmutableArray<string> words, Dictionary<string, string> variables) =>
        words.IsDefault ? [] : [.. words.Select(word => Expansion.Expand(word, variables))];
}
