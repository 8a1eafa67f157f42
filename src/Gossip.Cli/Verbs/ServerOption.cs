using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Setup;

namespace Gossip.Cli.Verbs;

/// <summary>Which node a verb talks to: any will do.</summary>
static class ServerOption
{
    public const string Default = "https://127.0.0.1:8080";
    public const string Variable = "GOSSIP_SERVER";

    public static Option<string> Create() => new("--server", "-s")
    {
        Description = $"The API URL of any node; default: ${Variable}, then kubectl's current server, then {Default}",
        DefaultValueFactory = _ => Environment.GetEnvironmentVariable(Variable) ?? Kubeconfig.CurrentServer ?? OfWitness() ?? Default,
    };

    /// <summary>The machine of a witness gets no kubeconfig.</summary>
    static string? OfWitness()
    {
        try
        {
            return InstalledNode.Load(NodePaths.Current) is { HasLeft: false, IsWitness: true } node ? Failover.NameOf(node.ApiUrl) : null;
        }
        catch (Exception error) when (error is CliFailure or FormatException)
        {
            return null; // the parser handles no error; a command that needs the file reports it
        }
    }

    /// <summary>A client that moves to another node when its own is lost, unless the user named a node on the command line.</summary>
    public static NodeClient Connect(this Option<string> server, ParseResult parsed, TimeSpan? timeout = null) =>
        new(parsed.GetValue(server)!, timeout, mayMove: parsed.GetResult(server) is not { Implicit: false });

    public static Option<bool> Json() => new("--json") { Description = "Print JSON" };
}
