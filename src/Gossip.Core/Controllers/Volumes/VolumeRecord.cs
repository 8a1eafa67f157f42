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
    public VolumeRecord Next => this with { Version = Version + 1 };

    public VolumeRecord Alone => new(Epoch, Version + 1, Owner);

    public VolumeRecord With(string replica) => new(Epoch, Version + 1, Owner, replica, Version + 1);

    /// <summary>It keeps the version, which is the last that the replica stored.</summary>
    public VolumeRecord Promoted => new(Epoch + 1, Version, Replica);

    public bool IsLaterThan(VolumeRecord? other) => other is null || (Epoch, Version).CompareTo((other.Epoch, other.Version)) > 0;

    public string ToText() =>
        string.Create(CultureInfo.InvariantCulture, $"{Epoch} {Version} {Owner} {Replica} {Session} {(IsInSync ? "in-sync" : "behind")}");

    /// <summary>The generated one would print <see cref="Next"/> without end.</summary>
    public override string ToString() => ToText();

    public static VolumeRecord? Parse(string? text) =>
        text?.Split(' ') is [var epoch, var version, var owner, var replica, var session, var state, ..]
        && uint.TryParse(epoch, CultureInfo.InvariantCulture, out var e) && long.TryParse(version, CultureInfo.InvariantCulture, out var v)
        && long.TryParse(session, CultureInfo.InvariantCulture, out var s)
            ? new VolumeRecord(e, v, owner, replica, s, state == "in-sync")
            : null;
}
