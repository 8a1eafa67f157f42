namespace Gossip.Kubernetes.Security;

/// <summary>A feature of a request that the node makes for a user whom it has authenticated. It is authorized as theirs.</summary>
sealed record DelegatedCaller(Caller Caller);
