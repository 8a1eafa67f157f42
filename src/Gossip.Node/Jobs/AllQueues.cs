using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Survey;
using Gossip.Node.Queues;

namespace Gossip.Node.Jobs;

/// <summary>The queues of the cluster at one moment. Only a queue's homes and handlers know it, so every host is asked.</summary>
sealed class AllQueues(GossipJobs jobs, QueueCaller caller, HostsSurveyed hosts)
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    readonly string[] names = [.. hosts.Queues.Order(StringComparer.Ordinal)];

    public HostsSurveyed Hosts => hosts;

    /// <summary>Waits until each host has responded or is declared dead.</summary>
    public static async Task<AllQueues> SurveyAsync(GossipJobs jobs, QueueCaller caller, TimeProvider time, CancellationToken cancel)
    {
        var started = time.GetTimestamp();
        while (true)
        {
            var reply = await caller.AskAsync(new SurveyHosts(), cancel).ConfigureAwait(false);
            var hosts = reply as HostsSurveyed ?? throw Unavailable(((Refused)reply).Message);
            if (hosts.CrowdedHost is { } crowded) throw Unavailable($"{crowded} has more than {HostReport.MaxEntries} queues");
            if (hosts is { HasJoined: true, Silent.IsEmpty: true }) return new AllQueues(jobs, caller, hosts);
            if (time.GetElapsedTime(started) >= QueueClient.Timeout)
                throw Unavailable(hosts.HasJoined ? $"{string.Join(", ", hosts.Silent)} did not respond" : "this host has not joined yet");
            await Task.Delay(RetryDelay, time, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>The one job with the id, or null.</summary>
    public async Task<JobInfo?> FindAsync(string id, CancellationToken cancel) =>
        await FindAllAsync(id, cancel).ConfigureAwait(false) switch
        {
            [var only] => only,
            [] when hosts.MissingHomes.IsEmpty => null,
            [] => throw Unavailable($"job {ShownText.Of(id)} may be on {string.Join(", ", hosts.MissingHomes)}, which cannot be reached"),
            var several => throw new QueueException(QueueError.Ambiguous,
                $"the queues {string.Join(", ", several.Select(job => job.Queue))} each have a job {ShownText.Of(id)}. "
                + "Pass the queue's name too"),
        };

    /// <summary>The latest job with the id in each queue that has one.</summary>
    public async Task<JobInfo[]> FindAllAsync(string id, CancellationToken cancel) =>
        [.. (await Task.WhenAll(names.Select(queue => jobs.FindAsync(queue, id, cancel))).ConfigureAwait(false)).OfType<JobInfo>()];

    public Task<JobPage<JobInfo>> ListAsync(ItemStage stage, JobQuery query, CancellationToken cancel) =>
        MergedJobPages.ReadAsync(caller, names, stage, query, cancel);

    static QueueException Unavailable(string why) =>
        new(QueueError.Unavailable, $"not all queues could be checked: {why}. Try again, or pass the queue's name");
}
