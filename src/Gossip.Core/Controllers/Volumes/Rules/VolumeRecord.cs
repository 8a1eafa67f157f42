using System.Globalization;

namespace Gossip.Core.Volumes;

/// <summary>Who owns a replicated volume, and who has its other copy. It is a register, changed only by compare-and-swap.</summary>
/// <param name="Epoch">Grows with each new owner.</param>
/// <param name="Version">Grows with each change. A copy stores it first, so a copy with a lower one is from a restored disk.</param>
/// <param name="Replica">A node's name; empty while the owner runs alone.</param>
/// <param name="Session">The version that chose the replica. Each session has a new daemon and a new key.</param>
/// <param name="IsInSync">The replica has every write that an fsync has confirmed.</param>
sealed record VolumeRecord(uint Epoch, long Version, string Owner, string Replica = "", long Session = 0, bool IsInSync = false)
{
    /// <summary>A node that catches up to replace the replica, which stays in sync meanwhile; empty for none.</summary>
    public string Successor { get; init; } = "";

    public long SuccessorSession { get; init; }

    public VolumeRecord Next => this with { Version = Version + 1 };

    public VolumeRecord Alone => new(Epoch, Version + 1, Owner);

    public VolumeRecord With(string replica) => new(Epoch, Version + 1, Owner, replica, Version + 1);

    /// <summary>It keeps the version, which is the last that the replica stored.</summary>
    public VolumeRecord Promoted => new(Epoch + 1, Version, Replica);

    /// <summary>The owner and the replica change places. Their copies must be equal.</summary>
    public VolumeRecord Reversed => new(Epoch + 1, Version + 1, Replica, Owner, Version + 1, IsInSync: true);

    public VolumeRecord WithSuccessor(string node) => Next with { Successor = node, SuccessorSession = node == "" ? 0 : Version + 1 };

    public VolumeRecord Succeeded => new(Epoch, Version + 1, Owner, Successor, SuccessorSession, IsInSync: true);

    /// <summary>The session in which the node gets the owner's writes; null if it gets none.</summary>
    public long? SessionOf(string node) => node == Replica ? Session : node == Successor ? SuccessorSession : null;

    public bool IsLaterThan(VolumeRecord? other) => other is null || (Epoch, Version).CompareTo((other.Epoch, other.Version)) > 0;

    /// <summary>A record that release 0.3 wrote has only the first six words.</summary>
    public string ToText() =>
        string.Create(CultureInfo.InvariantCulture, $"{Epoch} {Version} {Owner} {Replica} {Session} {(IsInSync ? "in-sync" : "behind")}")
        + (Successor == "" ? "" : string.Create(CultureInfo.InvariantCulture, $" {Successor} {SuccessorSession}"));

    /// <summary>The generated one would print <see cref="Next"/> without end.</summary>
    public override string ToString() => ToText();

    public static VolumeRecord? Parse(string? text)
    {
        if (text?.Split(' ') is not [var epoch, var version, var owner, var replica, var session, var state, .. var rest]
            || !uint.TryParse(epoch, CultureInfo.InvariantCulture, out var e) || NumberOf(version) is not { } v
            || NumberOf(session) is not { } s)
            return null;
        var record = new VolumeRecord(e, v, owner, replica, s, state == "in-sync");
        return rest is [var successor, var number, ..] && NumberOf(number) is { } next
            ? record with { Successor = successor, SuccessorSession = next }
            : record;
    }

    static long? NumberOf(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
