using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Tables.Instances;

namespace Gossip.Core.Instances;

/// <summary>Finds the host that should serve a routed request. It starts and wakes nothing, and does not count as use.</summary>
/// <param name="Key">As the client spelled it.</param>
sealed record LocateInstance(string Set, string Key, KeyFormat Format) : DisklessRequest;

/// <param name="Key">As it is stored, or would be.</param>
/// <param name="Host">Null if no host can take the request yet.</param>
sealed record InstanceLocation(InstanceId Id, string Key, LocationKind Kind, Member? Host) : Reply
{
    /// <summary>Its set has an idle timeout, so requests must count as use.</summary>
    public bool MaySleep { get; init; }

    /// <summary>The request spells the key differently, so it must send <see cref="AliasInstance"/> before it uses the instance.</summary>
    public bool NeedsAlias { get; init; }
}

/// <summary>Signalled with the response for a running instance. It holds until <see cref="LocationChanged"/>.</summary>
sealed record InstanceLocated(LocateInstance Request, InstanceLocation Location) : HostEvent;

/// <summary>Signalled once, at the next change of an instance that was located.</summary>
sealed record LocationChanged(InstanceId Id) : HostEvent;

enum LocationKind : byte
{
    /// <summary>There is no such instance. The host is the one that should start it.</summary>
    Unknown,

    /// <summary>The host is the one that should wake it.</summary>
    Asleep,

    /// <summary>The host is that of its next run. It is null while that run is not placed.</summary>
    Starting,

    Running,
}
