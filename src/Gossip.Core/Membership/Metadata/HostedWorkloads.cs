using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.Wire;

namespace Gossip.Core.Membership;

/// <summary>
/// How a node's card lists its host app's workloads. Each is a runtime <c>in-process/NAME</c> while the card has space. The rest share
/// runtimes <c>in-process#HASHES</c>, at four characters a name.
/// </summary>
static class HostedWorkloads
{
    const string Named = RuntimeNames.InProcess + "/", Hashed = RuntimeNames.InProcess + "#";
    const string Digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    /// <summary>24 bits: among 50 hashes, another name matches once in 300,000 times.</summary>
    const int HashLength = 4;

    /// <summary>Whether the host app of a node with these runtimes registers the workload. Allocates nothing.</summary>
    public static bool Has(ImmutableArray<string> runtimes, string workload)
    {
        if (HasByName(runtimes, workload)) return true;
        if (runtimes.IsDefaultOrEmpty) return false;
        Span<char> hash = stackalloc char[HashLength];
        foreach (var runtime in runtimes)
        {
            if (!runtime.StartsWith(Hashed, StringComparison.Ordinal)) continue;
            WriteHash(workload, hash);
            for (var rest = runtime.AsSpan(Hashed.Length); rest.Length >= HashLength; rest = rest[HashLength..])
                if (rest.StartsWith(hash)) return true;
        }
        return false;
    }

    /// <summary>The same, but false for a workload that is listed only by its hash.</summary>
    public static bool HasByName(ImmutableArray<string> runtimes, string workload)
    {
        if (runtimes.IsDefaultOrEmpty) return false;
        foreach (var runtime in runtimes)
            if (runtime.StartsWith(Named, StringComparison.Ordinal) && runtime.AsSpan(Named.Length).SequenceEqual(workload)) return true;
        return false;
    }

    /// <summary>Whether an entry of a node's runtimes lists workloads, and is no runtime class.</summary>
    public static bool IsEntry(string runtime) =>
        runtime.StartsWith(Named, StringComparison.Ordinal) || runtime.StartsWith(Hashed, StringComparison.Ordinal);

    /// <summary>The card with as few names hashed as possible, the longest first. Null if it is too large even with all hashed.</summary>
    public static NodeCard? Fit(NodeCard card)
    {
        string[] names =
        [
            .. card.Runtimes.Where(runtime => runtime.StartsWith(Named, StringComparison.Ordinal))
                .OrderByDescending(runtime => runtime.Length).ThenBy(runtime => runtime, StringComparer.Ordinal),
        ];
        for (var count = 0; count <= names.Length; count++)
        {
            var hashed = names[..count].Chunk((Limits.Name - Hashed.Length) / HashLength)
                .Select(chunk => Hashed + string.Concat(chunk.Select(runtime => HashOf(runtime[Named.Length..]))));
            var runtimes = card.Runtimes.Except(names[..count], StringComparer.Ordinal).Concat(hashed);
            var shorter = count == 0 ? card : card with { Runtimes = [.. runtimes.OrderBy(runtime => runtime, StringComparer.Ordinal)] };
            if (CardCodec.Fits(shorter)) return shorter;
        }
        return null;
    }

    static string HashOf(string workload) => string.Create(HashLength, workload, (hash, name) => WriteHash(name, hash));

    static void WriteHash(string workload, Span<char> into)
    {
        var hash = StableHash.Of(workload);
        for (var at = 0; at < HashLength; at++, hash >>= 6) into[at] = Digits[(int)(hash & 63)];
    }
}
