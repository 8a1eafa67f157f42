namespace Gossip.Kubernetes.Security.Access;

/// <summary>A verb on a resource, or on a path, as a role names it.</summary>
sealed record Permission(string Verb, string Group = "", string Resource = "", string Namespace = "", string Name = "", string Path = "")
{
    public string Subresource { get; init; } = "";
}

/// <summary>A feature of each request that a module of the API serves.</summary>
/// <param name="Module">Its name. A login token is valid only for the module that issued it.</param>
/// <param name="Permission">What the caller needs, and what the audit log shows.</param>
sealed record ModuleRequest(string Module, Permission Permission);
