namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Lists the hosts that have a row in the <see cref="HostTable"/>, and deletes the rows of hosts that are gone. A host founds no cluster
/// while another row is listed, so a row goes only when its host has neither reported nor been reached for a while.
/// </summary>
sealed class TableSeeds(HostTable table, TimeProvider time) : ISeedSource
{
    /// <summary>Six missed reports, and twice the term of a lease.</summary>
    static readonly TimeSpan GoneAfter = TimeSpan.FromSeconds(30);

    /// <summary>A longer gap between two reads is an outage, which may have kept the others from reporting too.</summary>
    static readonly TimeSpan MaxGap = TimeSpan.FromSeconds(10);

    Dictionary<HostRow, long> unchangedSince = [];
    long lastRead;
    long? contestedAt;

    public async Task<IReadOnlyList<string>> GetSeedsAsync(SeedHost host, CancellationToken cancel)
    {
        var (rows, wasForeign) = await table.ExchangeAsync(host, cancel);
        var now = time.GetTimestamp();
        if (time.GetElapsedTime(lastRead, now) > MaxGap) unchangedSince.Clear();
        lastRead = now;
        unchangedSince = rows.ToDictionary(row => row, row => unchangedSince.GetValueOrDefault(row, now));

        List<string> listed = [];
        foreach (var row in rows)
            if (!IsGone(row, host, now) || !await table.DeleteAsync(row, cancel)) listed.Add(row.Address);
        if (wasForeign) contestedAt = now;

        // Hosts that all have one address would each take itself for the only one.
        var isContested = contestedAt is { } since && time.GetElapsedTime(since, now) <= MaxGap;
        if (isContested && listed.Count == 1 && !host.HasVoters)
            throw new InvalidOperationException($"another host has reported the same address, {host.Address}. If this lasts, set Advertise "
                + "to an address at which the other hosts reach this one. Without such an address, run one replica only");
        return listed;
    }

    public Task RemoveAsync(SeedHost host, CancellationToken cancel) => table.DeleteAsync(host, cancel);

    public override string ToString() => $"{table}";

    bool IsGone(HostRow row, SeedHost host, long now)
    {
        // A key rotation leaves a host's row under the old key.
        var isReplaced = row.Address == $"{host.Address}" && row.Cluster != host.ClusterIds[0];
        if (isReplaced) return true;

        // That host will bring the cluster's voter list back, so a host without one must wait for it.
        if (row.IsExpectedBack && !host.HasVoters) return false;
        var isMember = host.Members.Any(member => $"{member}" == row.Address);
        return !isMember && time.GetElapsedTime(unchangedSince[row], now) >= GoneAfter;
    }
}
