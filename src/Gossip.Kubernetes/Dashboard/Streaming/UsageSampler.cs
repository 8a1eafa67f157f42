using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Pods.Access;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;

namespace Gossip.Kubernetes.Dashboard.Streaming;

/// <summary>
/// What the nodes use, for all open streams together. It has no timer: a stream that reads it starts the next round of samples
/// when that is due. Thread-safe.
/// </summary>
sealed class UsageSampler(ClusterAccess node)
{
    /// <summary>Each costs a connection. With a round a second, 1,000 nodes are sampled every 20 s.</summary>
    const int NodesPerRound = 50;

    /// <summary>Milliseconds between rounds, and between the samples of one node.</summary>
    const int RoundInterval = 900, NodeInterval = 2_800;

    /// <param name="Usage">Null if the node gave none.</param>
    sealed record Sample(MachineUsage? Usage, long DueAt);

    /// <summary>Dropped with the last stream.</summary>
    sealed class Session
    {
        public int Streams { get; set; }
        public Task Round { get; set; } = Task.CompletedTask;
        public long NextRound { get; set; }

        /// <summary>Only the running round touches it.</summary>
        public Dictionary<string, Sample> Samples { get; } = new(StringComparer.Ordinal);

        public ImmutableDictionary<string, NodeUse> Figures { get; set; } = ImmutableDictionary<string, NodeUse>.Empty;
    }

    readonly Lock gate = new();
    Session? session;

    public void Join()
    {
        lock (gate) (session ??= new Session()).Streams++;
    }

    public void Leave()
    {
        lock (gate)
            if (--session!.Streams == 0) session = null;
    }

    /// <summary>By node name; the same instance until a figure changes. Only between <see cref="Join"/> and <see cref="Leave"/>.</summary>
    public ImmutableDictionary<string, NodeUse> Read(ClusterView view)
    {
        lock (gate)
        {
            var (open, now) = (session!, Environment.TickCount64);
            if (open.Round.IsCompleted && now >= open.NextRound)
                (open.NextRound, open.Round) = (now + RoundInterval, Task.Run(() => SampleAsync(open, view, now)));
            return open.Figures;
        }
    }

    async Task SampleAsync(Session open, ClusterView view, long now)
    {
        var (samples, live) = (open.Samples, view.Nodes.Select(one => one.Member).Where(one => one.IsLive).ToDictionary(one => one.Name));
        string[] lost = [.. samples.Keys.Where(name => !live.ContainsKey(name))];
        foreach (var name in lost) samples.Remove(name);
        Member[] due =
        [
            .. live.Values.Select(member => (member, DueAt: samples.GetValueOrDefault(member.Name)?.DueAt ?? 1))
                .Where(one => one.DueAt <= now).OrderBy(one => one.DueAt).Take(NodesPerRound).Select(one => one.member),
        ];
        var taken = await Task.WhenAll(due.Select(MeasureAsync));
        var figures = open.Figures.RemoveRange(lost);
        foreach (var (member, usage) in due.Zip(taken))
        {
            var name = member.Name;
            var before = samples.GetValueOrDefault(name);
            figures = NodeUse.Of(member, before?.Usage, usage) is { } use ? figures.SetItem(name, use) : figures.Remove(name);
            // CPU use takes two samples, so a node's second one goes before all others.
            samples[name] = new Sample(usage, before is null && usage is not null ? 0 : now + NodeInterval);
        }
        lock (gate) open.Figures = figures;
    }

    async Task<MachineUsage?> MeasureAsync(Member member)
    {
        try
        {
            return await node.Pods.MachineUsageAsync(member, CancellationToken.None);
        }
        catch (Exception stopped) when (stopped is NodeAway or InvalidOperationException or OperationCanceledException)
        {
            return null;
        }
    }
}
