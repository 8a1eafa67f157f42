using Gossip.Core.Backups;
using Gossip.Core.Ports;
using Gossip.Core.Requests;

namespace Gossip.Kubernetes.Security.Access;

/// <summary>Whoever writes the backup's settings gets all of the cluster's data, and whoever writes its status can stop backups.</summary>
static class BackupGuard
{
    public static readonly Permission Everything = new("*", "*", "*");

    public static bool Concerns(Request request) => request switch
    {
        CreateObject create => create.Name,
        ReplaceObject replace => replace.Name,
        DeleteObject delete => delete.Name,
        CheckWrite check => check.Name,
        _ => default,
    } is var name && (name == BackupSchedule.Settings || name == BackupStatus.Name);

    /// <exception cref="NotPermitted">The caller is no cluster administrator.</exception>
    public static void Check(Caller caller, AccessTable table)
    {
        if (!new Permissions(caller, table).Allow(Everything))
            throw new NotPermitted("only a cluster administrator may change the settings or the status of backups");
    }
}
