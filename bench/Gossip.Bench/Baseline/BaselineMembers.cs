using System.Runtime.InteropServices;

namespace Gossip.Bench.Baseline;

/// <summary>A baseline node's member list, and what alive, suspect and dead messages do to it.</summary>
sealed class BaselineMembers(BaselineHost host, BaselineOptions options)
{
    /// <param name="Incarnation">0 for a member that is not known.</param>
    readonly record struct Entry(BaselineKind State, int Incarnation);

    sealed record Suspicion(TimeSpan Since, int Members, List<int> Accusers);

    readonly Entry[] entries = new Entry[host.ClusterSize];
    readonly List<int> order = [];
    readonly Dictionary<int, Suspicion> suspicions = [];
    readonly Dictionary<int, TimeSpan> diedAt = [];
    int nextProbe;

    public BroadcastQueue Broadcasts { get; } = new();

    /// <summary>Members that died and have not come back. serf keeps them for a day, long after memberlist forgot them.</summary>
    public List<int> Failed { get; } = [];

    /// <summary>Members in the list, the recently dead included.</summary>
    public int Count => order.Count;

    /// <summary>Members that are alive and not suspected, this node included.</summary>
    public int AliveCount { get; private set; }

    public int LiveCount => AliveCount + suspicions.Count;

    /// <summary>Lifeguard's local health multiplier: 0 is healthy.</summary>
    public int HealthScore { get; private set; }

    /// <summary>Called with a member and its new state.</summary>
    public Action<int, BaselineKind>? Changed { get; set; }

    /// <summary>Alive, Suspect or Dead; null for a member that is not in the list.</summary>
    public BaselineKind? StateOf(int member) => entries[member].Incarnation == 0 ? null : entries[member].State;

    public BaselineMessage Record(int member) => new(entries[member].State, member, entries[member].Incarnation, host.Index);

    public BaselineMessage[] Snapshot() => [.. order.Select(Record)];

    public void AddToHealthScore(int delta) =>
        HealthScore = options.Lifeguard ? Math.Clamp(HealthScore + delta, 0, BaselineOptions.MaxHealthScore) : 0;

    /// <summary>Knows everybody, as if all had joined long ago.</summary>
    public void Acquaint()
    {
        Array.Fill(entries, new Entry(BaselineKind.Alive, 1));
        order.AddRange(Enumerable.Range(0, AliveCount = entries.Length));
        host.Random.Shuffle(CollectionsMarshal.AsSpan(order));
    }

    public void Apply(in BaselineMessage news)
    {
        var known = entries[news.Subject];
        if (news.Kind == BaselineKind.Alive)
        {
            if (news.Number <= known.Incarnation) return;
            if (known.Incarnation == 0) Insert(news.Subject);
            Set(news);
        }
        else if (known.Incarnation == 0 || news.Number < known.Incarnation || known.State == BaselineKind.Dead) return;
        else if (news.Subject == host.Index)
        {
            AddToHealthScore(1);
            Set(new BaselineMessage(BaselineKind.Alive, host.Index, news.Number + 1));
        }
        else if (news.Kind == BaselineKind.Suspect && suspicions.TryGetValue(news.Subject, out var open)) Confirm(news, open);
        else Set(news);
    }

    /// <summary>The next member to probe, or -1. Each round forgets the long dead and shuffles the list.</summary>
    public int NextToProbe()
    {
        for (var looked = 0; looked <= order.Count; looked++)
        {
            if (nextProbe >= order.Count)
            {
                foreach (var member in order.Where(IsLongDead)) entries[member] = default;
                order.RemoveAll(member => entries[member].Incarnation == 0);
                host.Random.Shuffle(CollectionsMarshal.AsSpan(order));
                nextProbe = 0;
            }
            var next = order[nextProbe++];
            if (next != host.Index && entries[next].State != BaselineKind.Dead) return next;
        }
        return -1;
    }

    public List<int> DrawAlive(int count, int except = -1) => Draw(count, one => one != except && StateOf(one) == BaselineKind.Alive);

    /// <summary>The recently dead are gossiped to as well, so that they can refute.</summary>
    public List<int> DrawForGossip() => Draw(BaselineOptions.GossipNodes, one => !IsLongDead(one));

    List<int> Draw(int count, Func<int, bool> accepts)
    {
        var drawn = new List<int>(count);
        for (var tries = 3 * order.Count; tries > 0 && drawn.Count < count; tries--)
        {
            var one = order[host.Random.Below(order.Count)];
            if (one != host.Index && accepts(one) && !drawn.Contains(one)) drawn.Add(one);
        }
        return drawn;
    }

    bool IsLongDead(int member) => StateOf(member) == BaselineKind.Dead && host.Now - diedAt[member] > BaselineOptions.GossipToTheDead;

    void Insert(int member)
    {
        order.Add(member);
        var place = host.Random.Below(order.Count);
        (order[place], order[^1]) = (member, order[place]);
    }

    void Set(in BaselineMessage news)
    {
        var member = news.Subject;
        var before = StateOf(member);
        entries[member] = new Entry(news.Kind, news.Number);
        AliveCount += (news.Kind == BaselineKind.Alive ? 1 : 0) - (before == BaselineKind.Alive ? 1 : 0);
        Broadcasts.Add(news);
        suspicions.Remove(member);
        if (news.Kind == BaselineKind.Suspect) Wake(member, suspicions[member] = new Suspicion(host.Now, Count, [news.From]));
        else if (news.Kind == BaselineKind.Dead)
        {
            diedAt[member] = host.Now;
            Failed.Add(member);
        }
        else if (diedAt.Remove(member)) Failed.Remove(member);
        if (before != news.Kind) Changed?.Invoke(member, news.Kind);
    }

    void Confirm(in BaselineMessage news, Suspicion open)
    {
        if (open.Accusers.Count > options.Confirmations(open.Members) || open.Accusers.Contains(news.From)) return;
        open.Accusers.Add(news.From);
        Broadcasts.Add(news);
        Wake(news.Subject, open);
    }

    void Wake(int member, Suspicion open) =>
        host.After(open.Since + options.Suspicion(open.Members, open.Accusers.Count - 1) - host.Now, () =>
        {
            if (ReferenceEquals(suspicions.GetValueOrDefault(member), open)) Set(Record(member) with { Kind = BaselineKind.Dead });
        });
}
