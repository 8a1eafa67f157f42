using Gossip.Cli.Display;
using Gossip.Core.Moves;

namespace Gossip.Cli.Client;

/// <summary>Requests planned moves and follows them. A plan is limited in size, so it plans again while pods move.</summary>
/// <param name="report">Gets each change of a move.</param>
sealed class Rebalancing(NodeClient node, TimeProvider time, Action<PodMove> report)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A rejected move leaves no record. Nodes check a request every 2.5 s, and a new node gets no pod for 4 s.</summary>
    static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(20);

    readonly MoveClient client = new(node);
    readonly List<PodMove> moves = [];
    TimeSpan maxWaitForTurn;

    public IReadOnlyList<PodMove> Moves => moves;

    /// <summary>The pods that the first plan was not allowed to move, in order of namespace and name.</summary>
    public IReadOnlyList<SkippedPod> Skipped { get; private set; } = [];

    /// <summary>Why no pod could move at the last plan; null if pods could.</summary>
    public string? Obstacle { get; private set; }

    public async Task RunAsync(string pods, bool isDryRun, CancellationToken cancel)
    {
        while (true)
        {
            // Each pod gets one attempt, so this ends.
            var first = moves.Count;
            var tried = moves.Select(move => move.Slot).ToHashSet();
            moves.AddRange((await PlanAsync(pods, isDryRun, cancel)).Where(move => !tried.Contains(move.Slot)));
            foreach (var move in moves.Skip(first)) report(move);
            if (isDryRun || Obstacle is not null || moves.Count == first) return;
            try
            {
                await client.RequestAsync(moves.Skip(first).Select(move => move.Uid), cancel);
                await FollowAsync(first, cancel);
            }
            finally
            {
                await RemoveRequestAsync();
            }
            if (moves.Skip(first).All(move => move.State != PodMove.Moved)) return;
        }
    }

    async Task<IReadOnlyList<PodMove>> PlanAsync(string pods, bool isDryRun, CancellationToken cancel)
    {
        for (var began = time.GetTimestamp(); ; await Task.Delay(2 * PollInterval, time, cancel))
        {
            // Pods that have just moved may not use what they will, so only the first plan evens out.
            var plan = await client.PlanAsync(pods, evensOut: moves.Count == 0, cancel);
            var waits = !isDryRun && plan.Obstacle is not null;
            if (waits && Obstacle is null) Output.Note($"waiting, because {plan.Obstacle}");
            Obstacle = plan.Obstacle;
            if (moves.Count == 0) Skipped = [.. (plan.Skipped ?? []).OrderBy(pod => $"{pod.Namespace} {pod.Name}", StringComparer.Ordinal)];
            maxWaitForTurn = TimeSpan.FromSeconds(plan.MaxWaitSeconds);
            if (!waits || time.GetElapsedTime(began) > MoveBoard.MaxMeasuring) return plan.Moves;
        }
    }

    async Task FollowAsync(int first, CancellationToken cancel)
    {
        var ns = moves.TrueForAll(move => move.Namespace == moves[0].Namespace) ? moves[0].Namespace : "";
        var lastActive = time.GetTimestamp();
        var requestedAt = lastActive;
        while (moves.Exists(move => move.State is PodMove.Planned or PodMove.Moving))
        {
            await Task.Delay(PollInterval, time, cancel);
            var placements = await Placements.FindAsync(node, ns, cancel)
                ?? throw new CliFailure("cannot follow the moves: you need the right to list pods");
            var bySlot = placements.SelectMany(named => named).ToLookup(pod => (pod.Namespace, pod.SlotName));
            for (var i = 0; i < moves.Count; i++)
                if (Update(i, moves[i].After(bySlot[moves[i].Slot].FirstOrDefault())) || moves[i].State == PodMove.Moving)
                    lastActive = time.GetTimestamp();
            if (time.GetElapsedTime(requestedAt) > MoveSettings.RequestLife / 3 && await client.RemoveRequestAsync(cancel))
            {
                await client.RequestAsync(moves.Where(move => move.State == PodMove.Planned).Select(move => move.Uid), cancel);
                requestedAt = time.GetTimestamp();
            }
            if (time.GetElapsedTime(lastActive) < StartTimeout + maxWaitForTurn) continue;
            for (var i = first; i < moves.Count; i++)
                if (moves[i].State == PodMove.Planned)
                    Update(i, moves[i] with { State = PodMove.Stayed, StaysBecause = await client.WhyBlockedAsync(moves[i], cancel) });
        }
    }

    bool Update(int index, PodMove move)
    {
        if (moves[index] == move) return false;
        moves[index] = move;
        report(move);
        return true;
    }

    async Task RemoveRequestAsync()
    {
        try
        {
            await client.RemoveRequestAsync(CancellationToken.None);
        }
        catch (CliFailure failed)
        {
            Output.Note($"warning: cannot withdraw the request, which expires within 15 minutes: {failed.Message}");
        }
    }
}
