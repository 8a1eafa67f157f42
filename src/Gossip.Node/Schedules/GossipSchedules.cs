using Gossip.Core.Ports;
using Gossip.Core.Schedules;
using Gossip.Core.Templates;

namespace Gossip.Node.Schedules;

/// <summary><see cref="IGossipSchedules"/> by this process's node.</summary>
sealed class GossipSchedules(GossipNode node) : IGossipSchedules
{
    public async Task<string> TriggerAsync(string schedule, CancellationToken cancel = default)
    {
        var triggered = await AskAsync<ScheduleTriggered>(schedule, new TriggerSchedule(schedule), cancel).ConfigureAwait(false);
        return ScheduleFeature.IdOf(schedule, triggered.Tick);
    }

    public async Task<ScheduleStatus> GetStatusAsync(string schedule, CancellationToken cancel = default)
    {
        var state = (await AskAsync<ScheduleIs>(schedule, new ReadSchedule(schedule), cancel).ConfigureAwait(false)).State;
        return new ScheduleStatus(TimeOf(state.Next), state.LastRun is { } last ? RunOf(last) : null, [.. state.Running.Select(RunOf)])
        {
            RecentRuns = [.. state.RecentRuns.Select(RunOf)],
            IsPaused = state.IsPaused,
        };

        ScheduleRun RunOf(TickRun run) => new(
            ScheduleFeature.IdOf(schedule, run.Tick), TimeOf(run.Tick.At)!.Value, run.Host, run.Attempt, TimeOf(run.StartedAt)!.Value,
            TimeOf(run.EndedAt), run.Error);
    }

    public Task PauseAsync(string schedule, CancellationToken cancel = default) =>
        AskAsync<ScheduleAccepted>(schedule, new SetSchedulePaused(schedule, IsPaused: true), cancel);

    public Task ResumeAsync(string schedule, CancellationToken cancel = default) =>
        AskAsync<ScheduleAccepted>(schedule, new SetSchedulePaused(schedule, IsPaused: false), cancel);

    static DateTimeOffset? TimeOf(long? time) => time is { } known ? DateTimeOffset.FromUnixTimeMilliseconds(known) : null;

    async Task<T> AskAsync<T>(string schedule, Request request, CancellationToken cancel) where T : Reply
    {
        if (!NameGrammar.IsDnsLabel(schedule)) throw new GossipRefusedException($"there is no schedule '{schedule}': names are DNS labels");
        var running = await node.StartedAsync(cancel).ConfigureAwait(false);
        await running.Features.Get<ScheduleFeature>().Declared.WaitAsync(cancel).ConfigureAwait(false);
        var reply = await running.Loop.AskAsync(request, cancel).ConfigureAwait(false);
        return reply as T ?? throw new GossipRefusedException(((Refused)reply).Message);
    }
}
