using System.Globalization;
using System.Net;

namespace Gossip.Volumes.Replication;

/// <summary>
/// The three storage daemons of a volume. The front lives as long as the mount, and holds requests while the writer is replaced. The writer
/// sends each write and flush to the local image and to the replica daemon, and responds when both have. Paths are relative to the
/// volume's work directory, so no name that a user chose is in an option.
/// </summary>
static class QemuArguments
{
    public const string Front = "front", Writer = "writer", Replica = "replica";

    /// <summary>A link to the image, and the session's key.</summary>
    public const string Image = "image", KeyFile = "keys.psk";

    /// <summary>Nodes of the writer's block graph.</summary>
    public const string Local = "local", Top = "top", CatchUpTarget = "target", Marks = "marks";

    /// <summary>Requests wait for a lost connection for ever. Only the fencing rules may end that.</summary>
    const string Waits = "reconnect-delay=4000000000";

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

    /// <remarks>Reads never reach the replica, which may still be catching up.</remarks>
    public static string[] OfWriter(long session, IPEndPoint replica, long size)
    {
        var remote = Text($"server.type=inet,server.host={replica.Address},server.port={replica.Port},export=s{session},tls-creds=key");
        return
        [
            "--object", "tls-creds-psk,id=key,endpoint=client,dir=.",
            "--blockdev", $"file,node-name={Local},filename={Image}",
            "--blockdev", $"nbd,node-name=peer,{remote},{Waits}",
            "--blockdev", $"nbd,node-name={CatchUpTarget},{remote}",
            "--blockdev", "blkdebug,node-name=unread,image=peer,inject-error.0.event=none,inject-error.0.iotype=read",
            "--blockdev", $"quorum,node-name={Top},children.0={Local},children.1=unread,vote-threshold=2,read-pattern=fifo",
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

    /// <summary>0 for a writer without a replica.</summary>
    public static long SessionOf(Daemon daemon) =>
        long.Parse(daemon.Option("export=s") ?? daemon.Option("name=s") ?? "0", CultureInfo.InvariantCulture);

    static string[] Export(string role) =>
        ["--nbd-server", $"addr.type=unix,addr.path={role}.nbd", "--export", $"nbd,id=volume,node-name={Top},name=volume,writable=on"];

    static string Text(FormattableString text) => FormattableString.Invariant(text);
}
