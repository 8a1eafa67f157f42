namespace Gossip.Volumes.Backups;

static class VolumeGroups
{
    /// <summary>Joins claims that some pod needs together, directly or through others.</summary>
    /// <param name="uses">The claims of each pod. Those that are not among <paramref name="claims"/> are ignored.</param>
    public static string[][] Of(IEnumerable<string> claims, IEnumerable<IEnumerable<string>> uses)
    {
        var groups = claims.Distinct().ToDictionary(claim => claim, claim => new List<string> { claim }, StringComparer.Ordinal);
        foreach (var together in uses.Select(pod => pod.Where(groups.ContainsKey).ToArray()))
            foreach (var claim in together)
            {
                var (first, other) = (groups[together[0]], groups[claim]);
                if (first == other) continue;
                first.AddRange(other);
                foreach (var member in other) groups[member] = first;
            }
        return [.. groups.Values.Distinct().Select(group => group.Order(StringComparer.Ordinal).ToArray())];
    }
}
