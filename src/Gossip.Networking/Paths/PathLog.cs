using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using static System.FormattableString;

namespace Gossip.Networking.Paths;

/// <summary>Logs what changes about the paths of pod traffic.</summary>
static class PathLog
{
    public static void Changes(NetworkStatus? before, NetworkStatus after, Action<NodeNote> note)
    {
        foreach (var path in after.Paths)
        {
            var former = before?.PathTo(path.Peer);
            if (path.Problem.Length > 0 && path.Problem != former?.Problem)
            {
                var type = path.IsDown ? PathHealth.Unreachable : PathHealth.Unencrypted;
                note(new NodeNote(NoteLevel.Warning, type, path.Peer, $"{path.Problem}. {path.Remedy}"));
            }
            var hasChanged = former is null || former.IsDown || Describe(former) != Describe(path);
            if (!path.IsDown && hasChanged) note(new NodeNote(NoteLevel.Information, "PodPath", path.Peer, Describe(path)));
        }
    }

    static string Describe(PathStatus path) => $"pod traffic goes by {NetworkStatusJson.NameOf(path.Kind)}"
        + (path.Relay.Length > 0 ? $" through {path.Relay}" : "")
        + (path.Endpoint.Length > 0 && path.Kind == PathKind.WireGuard ? $" to {path.Endpoint}" : "")
        + (path.Mtu > 0 ? Invariant($", with the MTU lowered to {path.Mtu} because larger packets are dropped") : "");
}
