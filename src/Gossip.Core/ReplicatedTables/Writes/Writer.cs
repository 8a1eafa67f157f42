using Gossip.Core.Primitives;

namespace Gossip.Core.Replication;

/// <summary>
/// Issues dots, none twice. A disk cannot show that it was rolled back or cloned, so no start continues where the last one stopped. It
/// takes a new range of sequence numbers, placed by the clock and a random offset. Unlike new ids, old ranges can be merged into one
/// (<see cref="WriterRanges"/>).
/// </summary>
sealed class Writer
{
    /// <summary>2^34 numbers a second for 2^27 s (four years) is half of <see cref="CausalContext.SeqMost"/>.</summary>
    const ulong PerSecond = 1UL << 34, ClockPeriod = 1UL << 27;

    /// <summary>Keeps apart two starts from one disk that read the same time.</summary>
    const ulong MaxOffset = 4 * PerSecond;

    /// <summary>A clock that is further behind the stored numbers was set back, or has begun its next period.</summary>
    const ulong MaxLead = 24 * 3600 * PerSecond;

    readonly RandomStream random;

    /// <param name="last">The last dot that the disk knows of; default to take a new id.</param>
    /// <param name="unixSeconds">The time of this start.</param>
    public Writer(Dot last, ulong unixSeconds, RandomStream random)
    {
        this.random = random;
        var clock = unixSeconds % ClockPeriod * PerSecond;
        if (last.Writer == default || last.Seq > clock + MaxLead)
        {
            Renew();
            return;
        }
        Id = last.Writer;
        Minted = RangeStart = Math.Max(last.Seq, clock) + (random.Next() % MaxOffset);
    }

    public WriterId Id { get; private set; }

    /// <summary>The dots of this start are above this seq; 0 under a new id.</summary>
    public ulong RangeStart { get; private set; }

    /// <summary>The seq of the last dot.</summary>
    public ulong Minted { get; private set; }

    public Dot Mint() => new(Id, ++Minted);

    /// <summary>Whether this process issued the dot.</summary>
    public bool HasMinted(Dot dot) => dot.Writer == Id && dot.Seq > RangeStart && dot.Seq <= Minted;

    /// <summary>True when somebody has seen dots of this writer that it does not remember: it may not write on.</summary>
    public bool IsDoubted(CausalContext seen) => seen.Greatest(Id) > Minted;

    public void Renew()
    {
        do Id = new WriterId(random.Next());
        while (Id == default);
        Minted = RangeStart = 0;
    }
}
