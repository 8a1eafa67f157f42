using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Networking.Machine;
using Gossip.Networking.Rules;

namespace Gossip.Bench.Network;

/// <summary>The kernel's rules of this machine, as a node writes them.</summary>
static class Rules
{
    static readonly RuleWriter Writer = new(SystemTool.Find("nft") ?? throw new InvalidOperationException("'nft' is not installed"));

    /// <summary>In place of whatever there was.</summary>
    public static async Task<RuleSet> ReplaceAsync(NetworkPlan plan)
    {
        var rules = RuleSet.Of(plan);
        Expect(await Writer.ReplaceAsync(rules));
        return rules;
    }

    public static async Task WriteAsync(string script) => Expect(await Writer.ChangeAsync(script));

    static void Expect(string problem)
    {
        if (problem.Length > 0) throw new InvalidOperationException(problem);
    }
}
