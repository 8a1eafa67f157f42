using System.CommandLine;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Verbs;

/// <summary>Which manifests a verb is about.</summary>
static class ManifestOptions
{
    public static Option<string[]> Files() =>
        new("--filename", "-f") { Description = "A file, a directory, or - for standard input; repeatable", Required = true };

    public static Option<string> Namespace() =>
        new("--namespace", "-n")
        {
            Description = "The namespace for objects that have none", DefaultValueFactory = _ => ManifestValidator.DefaultNamespace,
        };
}
