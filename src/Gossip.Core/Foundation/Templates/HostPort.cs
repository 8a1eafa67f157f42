using System.Text.Json.Serialization;

namespace Gossip.Core.Templates;

/// <summary>The protocol of a port.</summary>
enum PortProtocol : byte
{
    /// <summary>TCP.</summary>
    Tcp,

    /// <summary>UDP.</summary>
    Udp,

    /// <summary>SCTP.</summary>
    Sctp,
}

/// <summary>A port of the host that at most one pod on a node may have.</summary>
readonly record struct HostPort(ushort Number, PortProtocol Protocol)
{
    /// <summary>The only address of the host on which the pod has it; null for all.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Ip { get; init; }

    /// <summary>Whether it cannot be on one node with any of these.</summary>
    internal bool ConflictsWith(IEnumerable<HostPort> others)
    {
        foreach (var other in others)
            if (other.Number == Number && other.Protocol == Protocol && (Ip is null || other.Ip is null || other.Ip == Ip)) return true;
        return false;
    }
}
