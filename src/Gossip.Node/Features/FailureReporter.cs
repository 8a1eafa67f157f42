using Gossip.Core.Primitives;
using Gossip.Core.Survey;
using Gossip.Node.Loop;
using Gossip.Node.Work;

namespace Gossip.Node.Features;

/// <summary>Tells the node's <see cref="WorkHealth"/> how the runs of one singleton, shard or replica end.</summary>
sealed class FailureReporter(string work, TimeProvider time, NodeLoop? loop, PodRun? pod = null)
{
    long startedAt;

    /// <summary>Work that has never failed sends nothing.</summary>
    public bool MayHaveFailed { get; set; }

    public void OnStarting()
    {
        startedAt = time.GetTimestamp();
        if (MayHaveFailed) Send(new WorkRetried(work));
    }

    public void OnEnded(WorkResult result)
    {
        if (result is { Outcome: WorkOutcome.Failed, Error: { } error })
        {
            MayHaveFailed = true;
            Send(new WorkFailed(work, error.GetType().Name, time.GetElapsedTime(startedAt), pod));
        }
        else Clear();
    }

    public void Clear()
    {
        if (MayHaveFailed) Send(new WorkEnded(work));
        MayHaveFailed = false;
    }

    void Send(WorkReport report) => _ = loop?.AskAsync(report, CancellationToken.None);
}
