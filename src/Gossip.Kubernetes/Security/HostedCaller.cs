namespace Gossip.Kubernetes.Security;

/// <summary>A feature of a request that comes from within a host app, whose dashboard has already admitted the visitor.</summary>
sealed record HostedCaller(Caller Caller, bool IsReadOnly);
