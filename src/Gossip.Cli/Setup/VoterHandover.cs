using Gossip.Core.Kinds;

namespace Gossip.Cli.Setup;

/// <summary>One change of the voter list. <paramref name="Action"/> is <c>add</c> or <c>remove</c>, as the API calls it.</summary>
sealed record VoterStep(string Action, string Node);

/// <summary>Plans how a node stops being a voter so that the rest keep a majority. The list changes by one name a step.</summary>
static class VoterHandover
{
    /// <param name="others">The other members that are alive.</param>
    /// <returns>Empty if the node is not a voter; null if no steps lead to a list with a live majority.</returns>
    public static List<VoterStep>? Plan(IReadOnlyList<string> voters, IReadOnlyList<string> others, string self)
    {
        if (!voters.Contains(self)) return [];
        var rest = voters.Where(voter => voter != self).ToList();
        if (2 * (rest.Count(others.Contains) + 1) <= voters.Count) return null; // no majority to decide a change
        var steps = new List<VoterStep>();
        foreach (var spare in others.Except(voters))
        {
            // An even number of voters tolerates no more failures than the odd number below it.
            if (rest.Count % 2 == 1 && HasMajority() || rest.Count + 1 >= VotersKind.Most) break;
            rest.Add(spare);
            steps.Add(new VoterStep("add", spare));
        }
        return HasMajority() ? [.. steps, new VoterStep("remove", self)] : null;

        bool HasMajority() => 2 * rest.Count(others.Contains) > rest.Count;
    }
}
