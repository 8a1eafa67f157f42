namespace Gossip.Bench.Baseline;

/// <summary>The LAN defaults of HashiCorp's memberlist, serf's reconnect, and the formulas that scale them with the cluster.</summary>
/// <param name="Lifeguard">Local health with nacks, dynamic suspicion and the buddy system. Without them it is plain SWIM.</param>
sealed record BaselineOptions(bool Lifeguard)
{
    public const int IndirectChecks = 3, GossipNodes = 3, MaxHealthScore = 7, DatagramBytes = 1400;

    /// <summary>Checksum 5 + encryption version 1 + nonce 12 + GCM tag 16.</summary>
    public const int SealOverhead = 34;

    const int RetransmitMult = 4, SuspicionMaxMult = 6;

    public static readonly BaselineOptions PlainSwim = new(Lifeguard: false), Memberlist = new(Lifeguard: true);

    public static readonly TimeSpan
        ProbeInterval = TimeSpan.FromSeconds(1), ProbeTimeout = TimeSpan.FromMilliseconds(500),
        GossipInterval = TimeSpan.FromMilliseconds(200), GossipToTheDead = TimeSpan.FromSeconds(30),
        PushPullInterval = TimeSpan.FromSeconds(30), ReconnectInterval = TimeSpan.FromSeconds(30);

    /// <summary>Lifeguard's paper calls it alpha, and sets it to 5.</summary>
    public int SuspicionMult { get; init; } = 4;

    public static int Transmits(int members) => RetransmitMult * (int)Math.Ceiling(Math.Log10(members + 1));

    public static TimeSpan PushPullEvery(int members) => PushPullInterval * (1 + Math.Max(0, Math.Ceiling(Math.Log2(members / 32.0))));

    /// <summary>How many accusers beside the first bring a suspicion down to its minimum.</summary>
    public int Confirmations(int members) => Lifeguard && members >= SuspicionMult ? SuspicionMult - 2 : 0;

    public TimeSpan Suspicion(int members, int confirmed)
    {
        var min = ProbeInterval * (SuspicionMult * Math.Max(1, Math.Log10(members)));
        var expected = Confirmations(members);
        if (confirmed >= expected) return min;
        return min * (SuspicionMaxMult - (SuspicionMaxMult - 1) * Math.Log(confirmed + 1) / Math.Log(expected + 1));
    }
}
