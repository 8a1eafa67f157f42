using System.Globalization;
using System.Security.Cryptography;
using Gossip.Core.Primitives;

namespace Gossip.Kubernetes.Watching;

/// <summary>
/// The resourceVersion of a list or bookmark: which history it is of (one kind at one node, since that node's start), and a number in it.
/// A version of another node, of an earlier start or of another kind is known as such.
/// </summary>
/// <remarks>
/// Positive in 64 bits, for clients that parse it, and above every version of an object: a set bit, 8 bits of the node's id, 18 bits drawn
/// at random, and 36 bits of number, 6.9e10 changes. Another node's version is taken for an own one by one chance in 67 million, and one of
/// an earlier start by one in 260,000.
/// </remarks>
sealed class KindLife(NodeId node)
{
    const int NumberBits = 36, RandomBits = 18, NodeBits = 8, NodeShift = NumberBits + RandomBits;
    const ulong NumberMask = (1UL << NumberBits) - 1;

    readonly ulong life = (PrefixOf(node) << NodeShift) | ((ulong)RandomNumberGenerator.GetInt32(1 << RandomBits) << NumberBits);

    public string Text(ulong number) => (life | number).ToString(CultureInfo.InvariantCulture);

    /// <summary>Whether a node may have issued the version. One in 256 other nodes passes too.</summary>
    public static bool MayBeOf(NodeId node, string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var read) && read >> NodeShift == PrefixOf(node);

    /// <summary>False when it is no version at all.</summary>
    /// <param name="number">0 for "", "0", which ask for anything; null for another life's.</param>
    public bool TryRead(string text, out ulong? number)
    {
        number = 0;
        if (text.Length == 0) return true;
        if (!ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var read)) return false;
        if (read > 0) number = (read & ~NumberMask) == life ? read & NumberMask : null;
        return true;
    }

    static ulong PrefixOf(NodeId node) => (1UL << NodeBits) | (node.Value & ((1UL << NodeBits) - 1));
}

/// <summary>What remains of a history that was dropped.</summary>
/// <param name="Number">Of its last change.</param>
readonly record struct HistoryEnd(KindLife Life, ulong Number);
