using System.CommandLine;
using Gossip.Node;

namespace Gossip.Cli.Verbs;

/// <summary>The option <c>--guest</c>. It takes a value, because an installed node keeps the options that are not given again.</summary>
static class GuestOption
{
    public static Option<bool> Create() => new("--guest")
    {
        Description = "Often off or cut off: never vote, and start no other node's pods while cut off; --guest=false undoes it",
    };

    /// <exception cref="CliFailure">Another option contradicts it.</exception>
    public static void Check(GossipOptions options)
    {
        if (options.IsWitness) throw Wrong("cannot be used with --witness: a witness only votes, and a guest never does");
        if (options.ExpectedHosts > 0)
            throw Wrong("cannot be used with --expect: a guest never votes, so it cannot create the voter list. Use --expect 0");
        if (GossipOptionsCheck.WouldCreateCluster(options))
            throw Wrong("cannot create a cluster. Run 'gossip init' elsewhere, then 'gossip join SEED --guest' here");
    }

    static CliFailure Wrong(string problem) => new($"--guest {problem}", 2);
}
