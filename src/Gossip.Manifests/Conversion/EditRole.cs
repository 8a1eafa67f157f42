namespace Gossip.Formats;

/// <summary>The built-in role <c>edit</c>. It can write a namespace's inventories, so they are trusted with no more than it has.</summary>
static class EditRole
{
    /// <summary>Whether the role creates, changes and deletes objects of this kind in its namespace.</summary>
    public static bool Writes(string kind) => kind is "ConfigMap" or "CronJob" or "DaemonSet" or "Deployment" or "Event"
        or "HorizontalPodAutoscaler" or "Ingress" or "Job" or "Lease" or "NetworkPolicy" or "PersistentVolumeClaim" or "Pod"
        or "PodDisruptionBudget" or "ReplicaSet" or "ReplicationController" or "Secret" or "Service" or "ServiceAccount" or "StatefulSet";
}
