using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Core.Membership;

namespace Gossip.Cli.Setup;

/// <summary>
/// Waits until the running node is in one cluster with each seed that accepts its key. Having a peer does not show that, because the
/// node may have come back to its former peers.
/// </summary>
sealed class JoinedCheck(SetupPlan plan, NodePaths paths, NodeClient client)
{
    /// <summary>Over the first several attempts to reach a seed.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(500);

    /// <exception cref="CliFailure">The node has not joined one of the seeds.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        foreach (var seed in plan.Seeds) await UntilJoinedAsync(seed, cancel);
    }

    async Task UntilJoinedAsync(SeedCheck seed, CancellationToken cancel)
    {
        MemberRecord[] listed = [];
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(Retry, cancel))
        {
            var alive = (await client.MembersAsync(cancel)).Where(member => member.State == "Alive").ToList();
            var hasMemberThere = alive.Exists(member => member.Address == seed.Seed.ToString());
            if (hasMemberThere && plan.IsNew) return;
            // The seed may announce another address, and a node that was running may still list a lost member at the seed's.
            listed = (await seed.ListAsync(cancel))?.Members.ToArray() ?? listed;
            if (AreOneCluster(alive, listed)) return;
            if (clock.Elapsed > Timeout) throw Failure(seed, listed);
            // A node asks a seed to merge only once, and a new server may have the address of a lost one.
            if (!plan.IsNew)
                await client.TryPostAsync($"gossip/v1/invite?seed={Uri.EscapeDataString(seed.Seed.ToString())}", new JsonObject(), cancel);
        }
    }

    /// <summary>Two clusters may use the same names and private addresses, but not with the same incarnations.</summary>
    static bool AreOneCluster(List<MemberInfo> alive, MemberRecord[] listed)
    {
        var theirs = listed.Where(record => record.State == MemberState.Alive)
            .Select(record => (record.Card.Name, record.Card.Address.ToString(), record.Incarnation.ToString())).ToHashSet();
        var shared = alive.FindAll(member => theirs.Contains((member.Name, member.Address, member.Incarnation)));
        var isOwnSeed = theirs.Count == 1;
        return shared.Exists(member => member.Self) && (shared.Count > 1 || isOwnSeed);
    }

    CliFailure Failure(SeedCheck seed, MemberRecord[] listed)
    {
        var node = plan.Node;
        if (listed.Length == 0 || Array.Exists(listed, record => record.Card.Name == node.Name))
            return new CliFailure(NodeReadiness.NotJoined(seed, node));
        var problem = $"seed {seed.Seed} has the same key, but belongs to another cluster that is in use";
        return plan.IsNew
            ? new CliFailure($"{problem}. Give only seeds of one cluster")
            : new CliFailure(problem, 1, SeedSearch.OtherClusterAdvice(node, paths));
    }
}
