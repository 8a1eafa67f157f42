using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Services;

namespace Gossip.Cli.Verbs;

/// <summary>Which pod, and which of its containers, a verb is about.</summary>
static class PodOptions
{
    public static Argument<string> Pod() =>
        new("POD") { Description = "A pod or a service, such as web or deployment/web, or a host app's KIND/ID" };

    public static Task<PodTarget> FindAsync(
        NodeClient node, ParseResult parsed, string name, Option<string> ns, CancellationToken cancel) =>
        PodTarget.FindAsync(node, name, parsed.GetResult(ns) is { Implicit: false } ? parsed.GetValue(ns) : null, cancel);

    public static Option<string> Namespace() =>
        new("--namespace", "-n") { Description = "The namespace", DefaultValueFactory = _ => "default" };

    public static Option<string?> Container() =>
        new("--container", "-c") { Description = "The container; not needed if the pod has only one" };

    public static Option<bool> Stdin() => new("--stdin", "-i") { Description = "Pass standard input to the container" };
    public static Option<bool> Terminal() => new("--tty", "-t") { Description = "Allocate a terminal" };

    public static string Path(string ns, string pod, string what, params IEnumerable<(string Name, string? Value)> query) =>
        $"api/v1/namespaces/{Uri.EscapeDataString(ns)}/pods/{Uri.EscapeDataString(pod)}/{what}?{Query(query)}";

    /// <summary>Those that have a value, as a URL's query.</summary>
    public static string Query(params IEnumerable<(string Name, string? Value)> query) =>
        string.Join('&', query.Where(pair => pair.Value is not null).Select(pair => $"{pair.Name}={Uri.EscapeDataString(pair.Value!)}"));

    public static string? If(bool wanted) => wanted ? "true" : null;
}
