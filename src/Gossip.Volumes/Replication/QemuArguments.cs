using System.Globalization;
using System.Net;
using Gossip.Core.Volumes;

namespace Gossip.Volumes.Replication;

/// <summary>
/// The three storage daemons of a volume. The front lives as long as the mount, and holds requests while the writer is replaced. The writer
/// sends each write and flush to the local image and to the replica daemon, and responds when both have. Paths are relative to the
/// volume's work directory, so no name that a user chose is in an option.
/// </summary>
static class QemuArguments
{
    public const string Front = "front", Writer = "writer", Replica = "replica";

    /// <summary>A link to the image, the session's key, and the directory that has the key of a successor.</summary>
    public const string Image = "image", KeyFile = "keys.psk", SuccessorKeys = "successor";

    /// <summary>Nodes of the writer's block graph.</summary>
    public const string Local = "local", Top = "top", CatchUpTarget = "target", Marks = "marks";

    /// <summary>Requests wait for a lost connection for ever. Only the fencing rules may end that.</summary>
    const string Waits = "reconnect-delay=4000000000";

    /// <summary>
    /// A replica daemon must end when its disk fails, and not respond with the error, which would reach the pod. Writes then wait until
    /// the owner has dropped it. QEMU has no option for that, but it traces each error before it sends it. So the trace goes to the pipe
    /// of <see cref="DaemonTuning.KillOnInput"/>.
    /// </summary>
    public static readonly string[] TrapErrors = ["--trace", "enable=nbd_co_send_*_error,file=/proc/self/fd/0"];

    /// <remarks>
    /// A loop device writes zeros by punching a hole, which nbdfuse sends as a discard, and the quorum ignores discards. That would leave
    /// old bytes where ext4 expects zeros, so the front fails them instead.
    /// </remarks>
    public static string[] OfFront() =>
    [
        "--blockdev", $"nbd,node-name=next,server.type=unix,server.path={Writer}.nbd,export=volume,{Waits}",
        "--blockdev", $"blkdebug,node-name={Top},image=next,discard=unmap,inject-error.0.event=none,inject-error.0.iotype=discard",
        .. Export(Front), .. QemuMonitor.Arguments(Front),
    ];

    public static string[] OfLoneWriter() =>
        ["--blockdev", $"file,node-name={Top},filename={Image}", .. Export(Writer), .. QemuMonitor.Arguments(Writer)];

    /// <remarks>Reads never reach a peer, which may still be catching up. The last peer is the one that does.</remarks>
    public static string[] OfWriter(ReplicaEndpoint replica, ReplicaEndpoint? successor, long size)
    {
        var last = successor is null ? Remote(replica, "peer") : Remote(successor, "next");
        var children = successor is null
            ? "children.1=peer-writes,vote-threshold=2"
            : "children.1=peer-writes,children.2=next-writes,vote-threshold=3";
        return
        [
            "--blockdev", $"file,node-name={Local},filename={Image}",
            .. Peer(replica, "peer", "."), .. successor is null ? [] : Peer(successor, "next", SuccessorKeys),

            // QEMU copies a chunk before the pod may overwrite it, and fails the pod's write if that copy fails. So this waits too.
            "--blockdev", $"nbd,node-name={CatchUpTarget},{last}",
            "--blockdev", $"quorum,node-name={Top},children.0={Local},{children},read-pattern=fifo",
            "--blockdev", Text($"null-co,node-name={Marks},size={size}"),
            .. Export(Writer), "--export", $"nbd,id={Marks},node-name={Marks},writable=on", .. QemuMonitor.Arguments(Writer),
        ];
    }

    public static string[] OfReplica(long session, IPEndPoint listen) =>
    [
        "--object", "tls-creds-psk,id=key,endpoint=server,dir=.",
        "--blockdev", $"file,node-name={Local},filename={Image}",
        "--nbd-server", Text($"addr.type=inet,addr.host={listen.Address},addr.port={listen.Port},tls-creds=key"),
        "--export", Text($"nbd,id=volume,node-name={Local},name=s{session},writable=on"), .. QemuMonitor.Arguments(Replica),
    ];

    public static string? RoleOf(Daemon daemon) => daemon.Option("chardev=");

    /// <summary>Those that a writer sends to: the replica's, and then the successor's.</summary>
    public static long[] SessionsOf(Daemon writer) => [.. writer.Options("export=s").Distinct().Select(Number)];

    public static ReplicaEndpoint EndpointOf(Daemon replica, string key) => new(
        Number(replica.Option("name=s")!), replica.Option("addr.host=")!, (int)Number(replica.Option("addr.port=")!), key);

    static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    static string[] Peer(ReplicaEndpoint peer, string name, string keys) =>
    [
        "--object", $"tls-creds-psk,id={name}-key,endpoint=client,dir={keys}",
        "--blockdev", $"nbd,node-name={name},{Remote(peer, name)}",
        "--blockdev", $"blkdebug,node-name={name}-writes,image={name},inject-error.0.event=none,inject-error.0.iotype=read",
    ];

    /// <remarks>The address comes from another node, and is parsed so that it can add no option.</remarks>
    static string Remote(ReplicaEndpoint peer, string name) =>
        Text($"server.type=inet,server.host={IPAddress.Parse(peer.Address)},server.port={peer.Port},export=s{peer.Session}")
        + $",tls-creds={name}-key,{Waits}";

    static string[] Export(string role) =>
        ["--nbd-server", $"addr.type=unix,addr.path={role}.nbd", "--export", $"nbd,id=volume,node-name={Top},name=volume,writable=on"];

    static string Text(FormattableString text) => FormattableString.Invariant(text);
}
