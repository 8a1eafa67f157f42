using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Locks;

/// <summary>
/// A fencing token is an epoch times a million, plus a counter. Voters keep the counters in memory, and only the epoch is stored, in a
/// register. So a lock needs no write to a disk, and a voter that has lost its counters is safe once it demands a new epoch.
/// </summary>
sealed class FencingEpochs(TextRegisters registers)
{
    public const long TokensPerEpoch = 1_000_000;

    /// <summary>Far below an overflow, and 30,000 years of seconds.</summary>
    const long MaxEpoch = 1_000_000_000_000;

    static readonly ObjectName name = TextRegisters.NameOf("gossip-fencing-epoch");

    public static long ReadToken(ref MessagePackReader reader) =>
        (long)Codec.ReadUpTo(ref reader, 2 * MaxEpoch * TokensPerEpoch, "lock.token");

    public static bool EndsEpoch(long token) => (token + 1) % TokensPerEpoch == 0;

    /// <summary>Finds a bound on every token that was handed out so far; null if the voters do not respond.</summary>
    public void ReadCeiling(Turn turn, Action<long?> done) => registers.Update(
        name, (_, _) => null, turn, (read, _) => done(read.Error is null ? ((EpochOf(read.Text) + 1) * TokensPerEpoch) - 1 : null));

    /// <summary>Finds or starts an epoch after that of a token, and passes on the number below its first token; null on failure.</summary>
    public void Advance(long token, Turn turn, Action<long?, Turn> done) => registers.Update(name, (text, now) =>
    {
        if (EpochOf(text) > token / TokensPerEpoch) return null;

        // Safety does not rest on the clock. It keeps tokens growing in a cluster that starts again without any of its data.
        var seconds = now.Wall.UnixMilliseconds / 1000;
        return Math.Max((token / TokensPerEpoch) + 1, seconds).ToString(CultureInfo.InvariantCulture);
    }, turn, (result, later) => done(result.Error is null ? EpochOf(result.Text) * TokensPerEpoch : null, later));

    static long EpochOf(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var epoch) && epoch <= MaxEpoch ? epoch : 0;
}
