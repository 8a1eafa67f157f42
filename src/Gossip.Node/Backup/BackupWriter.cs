using System.Runtime.CompilerServices;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Core.State;
using Gossip.Core.Survey;

namespace Gossip.Node.Backup;

/// <summary>
/// Reads what host apps have stored. State and schedules go first: work that then moves on to a queue is saved twice rather than never.
/// </summary>
sealed class BackupWriter(BackupNode node)
{
    const int BufferBytes = 256 << 10;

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
        foreach (var group in (await node.AskAsync<StateGroups>(new ListStateGroups(), "state", cancel).ConfigureAwait(false)).Names)
        {
            var state = await node.AskAsync<StateResult>(new ExportState(group), $"state of {group}", cancel).ConfigureAwait(false);
            yield return new StateLine(group, state.Entries.Length);
            foreach (var (key, value) in state.Entries) yield return new EntryLine(key, value.ToArray());
        }
        var hosts = await node.AskAsync<HostsSurveyed>(new SurveyHosts(), "hosts", cancel).ConfigureAwait(false);
        if (!hosts.Silent.IsEmpty)
            throw new GossipRefusedException($"{string.Join(", ", hosts.Silent)} did not say which queues they hold. Try again");
        if (hosts.Reports.FirstOrDefault(host => host.Value.IsCut && host.Value.Queues.Length == HostReport.MaxEntries).Key is { } crowded)
            throw new GossipRefusedException($"{crowded} has more than {HostReport.MaxEntries} queues, which a backup cannot list");
        foreach (var (name, progress) in hosts.Schedules.OrderBy(schedule => schedule.Key, StringComparer.Ordinal))
            yield return new ScheduleLine(name, progress.Write());
        var queues = hosts.Reports.Values.SelectMany(host => host.Queues).Select(queue => queue.Name).Distinct().ToArray();
        foreach (var queue in queues)
            if ((await CallAsync(queue, QueueCursor.Start.Call(QueueOperation.Describe)).ConfigureAwait(false)).Report!.IsPaused)
                yield return new PausedQueueLine(queue);
        foreach (var queue in queues.Prepend(ScheduleQueue.Name))
            for (QueueCursor? next = QueueCursor.Start; next is { } cursor;)
            {
                var page = await CallAsync(queue, cursor.Call(QueueOperation.ListBacklog)).ConfigureAwait(false);
                foreach (var item in page.Items)
                    yield return item.Details.Recurrence is { } schedule ? JobScheduleLine.Of(item, schedule) : ItemLine.Of(queue, item);
                next = cursor.Next(page);
            }

        async Task<QueueResult> CallAsync(string queue, QueueCall call) =>
            (await node.AskAsync<QueueReply>(new CallQueue(queue, call), $"queue {queue}", cancel).ConfigureAwait(false)).Result;
    }
}
