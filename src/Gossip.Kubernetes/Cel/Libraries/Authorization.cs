using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Access;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>The variable <c>authorizer</c> at any step of building its check.</summary>
sealed record AccessCheck(AccessTable Table, Caller Caller) : ICelValue
{
    public static readonly CelType Root = new("Authorizer"), OfPath = new("PathCheck"), OfGroup = new("GroupCheck"),
        OfResource = new("ResourceCheck"), Decision = new("Decision");

    public CelType Type { get; init; } = Root;

    public string Path { get; init; } = "";

    public string Group { get; init; } = "";

    public string Resource { get; init; } = "";

    public string Subresource { get; init; } = "";

    public string Namespace { get; init; } = "";

    public string Name { get; init; } = "";

    public bool IsAllowed { get; init; }

    public bool Allows(string verb) => Table.Allows(Caller, new AccessRequest
    {
        Verb = verb,
        Path = Path,
        Group = Group,
        Resource = Resource,
        Subresource = Subresource,
        Namespace = Namespace,
        Name = Name,
    });
}

/// <summary>Kubernetes' authorizer library, over the cluster's roles.</summary>
static class Authorization
{
    public static void AddTo(Functions table)
    {
        Add("Authorizer path(string) PathCheck", (check, path) => check with { Type = AccessCheck.OfPath, Path = path });
        Add("Authorizer group(string) GroupCheck", (check, group) => check with { Type = AccessCheck.OfGroup, Group = group });
        Add("GroupCheck resource(string) ResourceCheck", (check, name) => check with { Type = AccessCheck.OfResource, Resource = name });
        Add("ResourceCheck subresource(string) ResourceCheck", (check, name) => check with { Subresource = name });
        Add("ResourceCheck namespace(string) ResourceCheck", (check, name) => check with { Namespace = name });
        Add("ResourceCheck name(string) ResourceCheck", (check, name) => check with { Name = name });
        // Roles do not look at selectors.
        Add("ResourceCheck fieldSelector(string) ResourceCheck", (check, _) => check);
        Add("ResourceCheck labelSelector(string) ResourceCheck", (check, _) => check);
        table.Add("Authorizer serviceAccount(string,string) Authorizer", a =>
        {
            var user = Caller.ServiceAccountName(a.Text(1), a.Text(2));
            return a.Get<AccessCheck>(0) with { Caller = new(user, [.. Caller.GroupsOfServiceAccount(user)]) };
        });
        table.Add("PathCheck check(string) Decision", Decide);
        table.Add("ResourceCheck check(string) Decision", Decide);
        table.Add("Decision allowed() bool", a => a.Get<AccessCheck>(0).IsAllowed);
        table.Add("Decision reason() string", _ => "");
        table.Add("Decision errored() bool", _ => false);
        table.Add("Decision error() string", _ => "");

        void Add(string signature, Func<AccessCheck, string, AccessCheck> step) =>
            table.Add(signature, a => step(a.Get<AccessCheck>(0), a.Text(1)));
    }

    static AccessCheck Decide(Arguments a)
    {
        var check = a.Get<AccessCheck>(0);
        return check with { Type = AccessCheck.Decision, IsAllowed = check.Allows(a.Text(1)) };
    }
}
