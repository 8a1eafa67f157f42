using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Core.Instances;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Core.Shards;
using Gossip.Core.State;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Templates;

namespace Gossip.Node.Backup;

/// <summary>Checks a backup, and writes it to the cluster.</summary>
sealed class BackupRestorer(BackupNode node)
{
    const int MaxOpenItems = 1024;

    /// <summary>A whole state.</summary>
    sealed record StateContent(string Group, StateEntry[] Entries, int? Shards) : BackupLine;

    sealed record KeyContent(StoppedKey Stopped) : BackupLine;

    public static BackupSummary Count(BackupSummary summary, BackupLine line) => line switch
    {
        ItemLine => summary with { Items = summary.Items + 1 },
        ScheduleLine or JobScheduleLine => summary with { Schedules = summary.Schedules + 1 },
        StateLine or StateContent => summary with { States = summary.States + 1 },
        InstanceLine => summary with { Instances = summary.Instances + 1 },
        _ => summary,
    };

    /// <exception cref="InvalidDataException">It cannot be restored whole.</exception>
    public static async Task<BackupSummary> CheckAsync(Stream source, CancellationToken cancel) =>
        await ReadAsync(source, cancel).AggregateAsync(new BackupSummary(0, 0, 0), Count, cancel).ConfigureAwait(false);

    public async Task<BackupSummary> RestoreAsync(Stream source, CancellationToken cancel)
    {
        if (source.CanSeek)
        {
            var start = source.Position;
            await CheckAsync(source, cancel).ConfigureAwait(false);
            source.Position = start;
        }
        var (summary, open) = (new BackupSummary(0, 0, 0), new Queue<Task>());
        var states = new StateRestorer(node, cancel);
        await foreach (var line in ReadAsync(source, cancel).ConfigureAwait(false))
        {
            summary = Count(summary, line);

            // An instance or a job that is restored must find its state.
            if (line is not (StateContent or KeyContent)) await states.FinishAsync().ConfigureAwait(false);
            if (line is QueueLine item) open.Enqueue(RestoreAsync(item, cancel));
            else if (line is InstanceLine instance) open.Enqueue(RestoreAsync(instance, cancel));
            else if (line is KeyContent { Stopped: var key })
                open.Enqueue(node.AskAsync<InstanceWritten>(new RestoreStoppedKey(key.Name, key.Key), $"instances {key.Name}", cancel));
            else if (line is PausedQueueLine paused) await PauseAsync(paused.Queue, cancel).ConfigureAwait(false);
            else if (line is StateContent state) await states.AddAsync(state.Group, state.Entries, state.Shards).ConfigureAwait(false);
            else if (line is ScheduleLine { Name: var name } schedule)
                await node.AskAsync<ScheduleAccepted>(
                    new RestoreSchedule(name, ScheduleJson.Read(schedule.Progress)!), $"schedule {name}", cancel).ConfigureAwait(false);
            if (open.Count == MaxOpenItems) await open.Dequeue().ConfigureAwait(false);
        }
        await states.FinishAsync().ConfigureAwait(false);
        await states.ReopenLostAsync().ConfigureAwait(false);
        await Task.WhenAll(open).ConfigureAwait(false);
        return summary;
    }

    async Task RestoreAsync(QueueLine line, CancellationToken cancel)
    {
        var call = line.ToCall(node.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var reply = await node.AskAsync<QueueReply>(call, $"queue {call.Queue}", cancel).ConfigureAwait(false);
        if (reply.Result.Status is not (QueueStatus.Done or QueueStatus.Duplicate))
            throw new GossipRefusedException(reply.Result.Explain(call.Queue));
    }

    Task<InstanceWritten> RestoreAsync(InstanceLine line, CancellationToken cancel) => node.AskAsync<InstanceWritten>(
        new StartInstance(InstanceId.Of(line.Name, line.Key), line.Key, line.Argument) { IsRestore = true, Spelling = line.Alias },
        $"instances {line.Name}", cancel);

    async Task PauseAsync(string queue, CancellationToken cancel)
    {
        try
        {
            await new Jobs.GossipJobs(node.Ask, node.Time).PauseQueueAsync(queue, cancel).ConfigureAwait(false);
        }
        catch (QueueException error)
        {
            throw new GossipRefusedException(error.Message);
        }
    }

    /// <summary>The items, schedules and whole states, each within the limits of what a node accepts.</summary>
    static async IAsyncEnumerable<BackupLine> ReadAsync(Stream source, [EnumeratorCancellation] CancellationToken cancel)
    {
        var (number, bytes, hasEnded) = (0L, 0L, false);
        StateLine? state = null;
        List<StateEntry> entries = [];
        await foreach (var line in BackupLine.ReadAllAsync(source, cancel).ConfigureAwait(false))
        {
            if (line is HeaderLine { Format: > HeaderLine.Current and var format })
                throw new InvalidDataException($"it has format {format}, and this release reads {HeaderLine.Current}. Use a newer one");
            if (hasEnded || number == 0 != line is HeaderLine || state is not null != line is EntryLine || !IsValid(line, number))
                throw new InvalidDataException($"line {number + 1} is out of place or has a bad value. Use an unedited backup");
            (number, hasEnded) = (number + 1, line is EndLine);
            if (line is QueueLine or PausedQueueLine or ScheduleLine or InstanceLine) yield return line;
            if (line is StateLine { Stopped: { } stopped }) yield return new KeyContent(stopped);
            if (line is StateLine next) (state, bytes) = (next, 0);
            if (line is EntryLine entry) entries.Add(new StateEntry(entry.Key, entry.Value));
            if (line is EntryLine && (bytes += entries[^1].Size) > StateLimits.GroupBytes)
                throw new InvalidDataException($"the state of {state!.Group} exceeds {StateLimits.GroupBytes >> 20} MiB");
            if (state?.Entries != entries.Count) continue;
            yield return new StateContent(state.Group, [.. entries], state.Shards);
            (state, entries) = (null, []);
        }
        if (!hasEnded) throw new InvalidDataException($"it ends after {number} lines, before its last. Use a complete backup");
    }

    static bool IsValid(BackupLine line, long linesBefore) => line switch
    {
        HeaderLine => true,
        QueueLine item => item.IsValid(),
        PausedQueueLine paused => NameGrammar.IsDnsLabel(paused.Queue),
        ScheduleLine schedule => NameGrammar.IsDnsLabel(schedule.Name) && ScheduleJson.Read(schedule.Progress) is not null,
        StateLine state => state.Entries >= 0 && IsGroup(state.Group) && HasValidCount(state)
            && (state.Stopped is not { } key || (NameGrammar.IsDnsLabel(key.Name) && Fits(key.Key, Instance.MaxKeyBytes))),
        EntryLine entry => Fits(entry.Key, StateLimits.KeyBytes) && entry.Value.Length is > 0 and <= StateLimits.ValueBytes,
        InstanceLine instance => NameGrammar.IsDnsLabel(instance.Name) && instance.Key.Length > 0
            && Fits(instance.Key, Instance.MaxKeyBytes) && instance.Argument.Length is > 0 and <= Instance.MaxArgumentBytes,
        EndLine end => end.Lines == linesBefore,
        _ => false,
    };

    static bool HasValidCount(StateLine state) => state.Shards is not { } count
        || (state.Group.Split('/') is ["shard", _, _] && count is > 0 and <= ShardLayout.MaxCount);

    static bool IsGroup(string name) => name.Split('/') switch
    {
        ["singleton", var singleton] => NameGrammar.IsDnsLabel(singleton),
        ["instance", var hash] => hash.Length == InstanceId.HashLength && hash.All(char.IsAsciiHexDigitLower),
        ["shard", var set, var shard] => NameGrammar.IsDnsLabel(set) && shard.Length <= 4
            && int.TryParse(shard, NumberStyles.None, CultureInfo.InvariantCulture, out var index) && index < ShardLayout.MaxCount,
        _ => false,
    };

    static bool Fits(string text, int bytes) => Encoding.UTF8.GetByteCount(text) <= bytes;
}
