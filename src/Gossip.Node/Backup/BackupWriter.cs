using System.Runtime.CompilerServices;
using Gossip.Core.Instances;
using Gossip.Core.Locks;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Core.Shards;
using Gossip.Core.State;
using Gossip.Core.Survey;

namespace Gossip.Node.Backup;

/// <summary>
/// Reads what host apps have stored. State and schedules go first: work that then moves on to a queue is saved twice rather than never.
/// </summary>
sealed class BackupWriter(BackupNode node)
{
    const int BufferBytes = 256 << 10, MaxAttempts = 3;

    public async Task<BackupSummary> WriteAsync(Stream destination, CancellationToken cancel)
    {
        var (summary, lines) = (new BackupSummary(0, 0, 0), 0L);
        using var buffer = new MemoryStream();
        await foreach (var line in ReadAsync(cancel).ConfigureAwait(false))
        {
            line.WriteTo(buffer);
            (summary, lines) = (BackupRestorer.Count(summary, line), lines + 1);
            if (buffer.Length >= BufferBytes) await FlushAsync().ConfigureAwait(false);
        }
        new EndLine(lines).WriteTo(buffer);
        await FlushAsync().ConfigureAwait(false);
        await destination.FlushAsync(cancel).ConfigureAwait(false);
        return summary;

        async Task FlushAsync()
        {
            await destination.WriteAsync(buffer.GetBuffer().AsMemory(0, (int)buffer.Length), cancel).ConfigureAwait(false);
            buffer.SetLength(0);
        }
    }

    async IAsyncEnumerable<BackupLine> ReadAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        yield return new HeaderLine(HeaderLine.Current);
        var stopped = (await node.AskAsync<StoppedKeys>(new ListStoppedKeys(), "instances", cancel).ConfigureAwait(false)).Keys
            .ToDictionary(one => LockNames.Instance + one.Key.Hash, one => new StoppedKey(one.Key.Set, one.Value));
        foreach (var group in (await node.AskAsync<StateGroups>(new ListStateGroups(), "state", cancel).ConfigureAwait(false)).Names)
        {
            var state = await node.AskAsync<StateResult>(new ExportState(group), $"state of {group}", cancel).ConfigureAwait(false);
            var shards = await ShardCountAsync(group, cancel).ConfigureAwait(false);
            foreach (var (name, entries) in Partitions.IsPartition(group) ? Partitions.Split(state.Entries) : [(group, state.Entries)])
            {
                yield return new StateLine(name, entries.Length)
                {
                    Shards = entries is [] ? null : shards,
                    Stopped = stopped.GetValueOrDefault(name),
                };
                foreach (var (key, value) in entries) yield return new EntryLine(key, value.ToArray());
            }
        }
        // After the states, so that a restored instance finds its own.
        await foreach (var instance in ReadInstancesAsync(cancel).ConfigureAwait(false)) yield return instance;
        var hosts = await SurveyAsync(cancel).ConfigureAwait(false);
        foreach (var (name, progress) in hosts.Schedules.OrderBy(schedule => schedule.Key, StringComparer.Ordinal))
            yield return new ScheduleLine(name, progress.Write());
        // What a lost attempt has written stays. A restore adds each id once.
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            await using var queues = new QueueBackup(node, cancel);
            await queues.BeginAsync(hosts.Queues, async () => (await SurveyAsync(cancel).ConfigureAwait(false)).Queues)
                .ConfigureAwait(false);
            foreach (var queue in queues.Queues)
                if (await IsPausedAsync(queue, cancel).ConfigureAwait(false)) yield return new PausedQueueLine(queue);
            await foreach (var line in queues.ReadAsync(cancel).ConfigureAwait(false)) yield return line;
            if (!queues.IsLost) yield break;
        }
        throw new GossipRefusedException("the queues kept moving between hosts during the backup. Try again when the deployment is over");
    }

    async Task<int?> ShardCountAsync(string group, CancellationToken cancel)
    {
        if (!Partitions.IsPartition(group) || Partitions.SetOf(group) is not { } set) return null;
        var request = new ReadShardCount(set, FromVoters: true);
        var known = await node.AskAsync<ShardCountKnown>(request, $"shards {set}", cancel).ConfigureAwait(false);
        return known.Count is { IsExact: true } stored ? stored.Count : null;
    }

    async IAsyncEnumerable<InstanceLine> ReadInstancesAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        foreach (var set in (await node.AskAsync<InstanceCounts>(new CountInstances(), "instances", cancel).ConfigureAwait(false)).Sets)
        {
            var request = new ListInstances(set.Name);
            while (await node.AskAsync<InstancePage>(request, "instances", cancel).ConfigureAwait(false) is { Items: [.., var last] page })
            {
                foreach (var one in page.Select(status => status.Instance))
                    yield return new InstanceLine(set.Name, one.Key, one.Argument.ToArray()) { Alias = one.Alias?.Spelling };
                request = request with { After = last.Instance.Id.Hash };
            }
        }
    }

    async Task<HostsSurveyed> SurveyAsync(CancellationToken cancel)
    {
        var hosts = await node.AskAsync<HostsSurveyed>(new SurveyHosts(), "hosts", cancel).ConfigureAwait(false);
        if (!hosts.Silent.IsEmpty)
            throw new GossipRefusedException($"{string.Join(", ", hosts.Silent)} did not say which queues they hold. Try again");
        if (hosts.CrowdedHost is { } crowded)
            throw new GossipRefusedException($"{crowded} has more than {HostReport.MaxEntries} queues, which a backup cannot list");
        return hosts;
    }

    async Task<bool> IsPausedAsync(string queue, CancellationToken cancel)
    {
        var describe = new CallQueue(queue, QueueCursor.Start.Call(QueueOperation.Describe));
        return (await node.AskAsync<QueueReply>(describe, $"queue {queue}", cancel).ConfigureAwait(false)).Result.Report!.IsPaused;
    }
}
