namespace Gossip.Kubernetes.Security.Access;

/// <summary>What one caller may do, for a request whose response depends on more than its own permission.</summary>
sealed class Permissions(Caller caller, AccessTable table)
{
    public Caller Caller => caller;

    public bool Allow(Permission permission) => table.Allows(caller, AccessRequest.Of(permission));
}
