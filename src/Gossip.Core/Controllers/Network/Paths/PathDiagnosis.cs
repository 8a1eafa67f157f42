using Gossip.Core.Ports;
using static System.FormattableString;

namespace Gossip.Core.Network;

/// <summary>Says what is wrong with a path, and what to do about it.</summary>
static class PathDiagnosis
{
    /// <summary>Null if nothing is wrong.</summary>
    public static (string Problem, string Remedy)? Of(LocalMachine local, PodPath path)
    {
        var pair = $"between {local.Name} and {path.Peer.Name}";
        if (path.IsDown) return ($"pod traffic does not pass {pair}: {CauseOfFailure(local, path)}", RemedyOfFailure(local, path));
        if (path.Kind is not { } kind || !path.Options.IsExposed(kind) || !path.Peer.IsTested) return null;
        var cause = path.Options.CanEncrypt ? "WireGuard gets no response" : WithoutKey(local, path.Peer);
        return ($"pod traffic {pair} leaves the private network unencrypted: {cause}", RemedyOfWireGuard(local, path));
    }

    static string CauseOfFailure(LocalMachine local, PodPath path)
    {
        List<string> tried = [.. path.Options.Kinds.Select(kind => Describe(kind, path.Peer))];
        if (path.Kind == PathKind.Relay) tried.Add($"WireGuard through {path.Relay}");
        var cause = tried.Count == 0
            ? "only WireGuard may connect them, across NAT, IPv6 or public addresses"
            : $"test packets get no response by {string.Join(", or by ", tried)}";
        return path.Options.CanEncrypt ? cause : $"{cause}, and {WithoutKey(local, path.Peer)}";
    }

    static string RemedyOfFailure(LocalMachine local, PodPath path)
    {
        if (path.Kind == PathKind.Relay) return $"Let the firewall of {path.Relay} forward packets from and to the device gsp-wg";
        var remedy = RemedyOfWireGuard(local, path);
        var isPrivate = path.Options.Kinds.Contains(PathKind.Vxlan) && !path.Options.LeavesPrivateNetwork;
        return isPrivate ? $"{remedy}. If both are in one private network, allowing UDP port 4789 between them is enough" : remedy;
    }

    static string RemedyOfWireGuard(LocalMachine local, PodPath path)
    {
        var peer = path.Peer;
        if (local.Status.Key.Length == 0) return Install(peer.Key.Length == 0 ? "both" : local.Name);
        if (peer.Key.Length == 0) return Install(peer.Name);
        if (!path.Options.CanEncrypt) return "Give each machine a directory /run of its own";
        var ports = local.Status.Port == peer.Port
            ? Invariant($"UDP port {peer.Port} of {local.Name} or {peer.Name}")
            : Invariant($"UDP port {local.Status.Port} of {local.Name}, or {peer.Port} of {peer.Name},");
        return $"Open {ports} in the firewalls, or that of a member which both can reach. Also allow outgoing UDP";
    }

    static string Install(string where) => $"Install wireguard-tools on {where}, and wireguard-go where the kernel has no WireGuard";

    static string WithoutKey(LocalMachine local, PodPeer peer) =>
        local.Status.Key.Length == 0 ? $"{local.Name} has no WireGuard ({local.Status.KeyProblem})"
        : peer.Key.Length == 0 ? $"{peer.Name} has no WireGuard ({peer.Status?.KeyProblem})"
        : "both have the same WireGuard key";

    static string Describe(PathKind kind, PodPeer peer) => kind switch
    {
        PathKind.Route => $"a route to {peer.Address.Host}",
        PathKind.Vxlan => "VXLAN",
        _ => "WireGuard",
    };
}
