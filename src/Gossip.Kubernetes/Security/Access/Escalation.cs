using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Security.Access;

/// <summary>
/// Nobody gives away what they may not do themselves: neither by a role's rules nor by a binding. Looks at writes where they go to the
/// node, so that create, replace, every patch and apply are the same to it.
/// </summary>
static class Escalation
{
    /// <summary>Verbs times groups times resources times names of one rule.</summary>
    const int PartsMax = 10_000;

    /// <exception cref="NotPermitted">The caller would give more than it has.</exception>
    public static void Check(Request request, Caller caller, AccessTable table)
    {
        var (name, document) = request switch
        {
            CreateObject create => (create.Name, ManifestMapper.ToJson(create.Name, create.ApiVersion, create.Fields)),
            ReplaceObject replace => (replace.Name, ManifestMapper.ToJson(replace.Name, "", replace.Fields)),
            CheckWrite check => (check.Name, ManifestMapper.ToJson(check.Name, "", check.Fields)),
            _ => throw new ArgumentException("not a write of an object", nameof(request)),
        };
        if (ServedKinds.Of(name.Kind) is BindingKind) CheckBinding(name, document, caller, table);
        else CheckRole(name, document, caller, table);
    }

    /// <summary>Whether a request is one that is to be checked.</summary>
    public static bool Concerns(Request request) => request switch
    {
        CreateObject create => ServedKinds.Of(create.Name.Kind) is AccessKind,
        ReplaceObject replace => ServedKinds.Of(replace.Name.Kind) is AccessKind,
        CheckWrite check => ServedKinds.Of(check.Name.Kind) is AccessKind,
        _ => false,
    };

    static void CheckRole(ObjectName name, JsonObject role, Caller caller, AccessTable table)
    {
        var kind = ServedKinds.Of(name.Kind)!;
        if (table.Allows(caller, new AccessRequest
        {
            Verb = "escalate", Group = kind.Group, Resource = kind.Plural, Namespace = name.Namespace, Name = name.Name,
        })) return;
        // Whoever says which roles are its parts, gives whatever they come to hold.
        PolicyRule[] given = Roles.IsAggregated(role) ? [new(["*"], ["*"], ["*"], [], [])] : PolicyRule.ReadAll(role["rules"]);
        Check(given, name, caller, table);
    }

    static void CheckBinding(ObjectName name, JsonObject binding, Caller caller, AccessTable table)
    {
        var reference = binding["roleRef"];
        AccessKind role = reference.Below("kind").AsText() == RoleKind.Instance.Kind ? RoleKind.Instance : ClusterRoleKind.Instance;
        if (table.Allows(caller, new AccessRequest
        {
            Verb = "bind", Group = role.Group, Resource = role.Plural, Namespace = name.Namespace, Name = reference.Below("name").AsText(),
        })) return;
        var given = table.RulesOf(reference, name.Namespace);
        // Whoever binds a role before it is there, gives whatever it comes to hold.
        if (given.Length == 0)
            throw new NotPermitted($"{name}: {role.Kind} {reference.Below("name").AsText()} does not exist, or has no rules yet: "
                + "create it first, or get permission to 'bind' it");
        Check(given, name, caller, table);
    }

    static void Check(PolicyRule[] given, ObjectName name, Caller caller, AccessTable table)
    {
        foreach (var rule in given)
        {
            var objects = (double)rule.Groups.Length * rule.Resources.Length * Math.Max(1, rule.Names.Length);
            if (rule.Verbs.Length * (objects + rule.Paths.Length) > PartsMax)
                throw new NotPermitted(
                    $"{name}: a rule of more than {PartsMax} combinations cannot be checked: split it into several rules");
            foreach (var verb in rule.Verbs)
            {
                foreach (var path in rule.Paths) Need(new AccessRequest { Verb = verb, Path = path.Length == 0 ? "/" : path });
                foreach (var group in rule.Groups)
                    foreach (var resource in rule.Resources)
                        foreach (var one in rule.Names.Length == 0 ? [""] : rule.Names)
                        {
                            var slash = resource.IndexOf('/');
                            Need(new AccessRequest
                            {
                                Verb = verb, Group = group, Namespace = name.Namespace, Name = one,
                                Resource = slash < 0 ? resource : resource.AsSpan(0, slash),
                                Subresource = slash < 0 ? default : resource.AsSpan(slash + 1),
                            });
                        }
            }
        }

        void Need(in AccessRequest part)
        {
            if (table.Allows(caller, part)) return;
            var what = part.Path.IsEmpty ? $"{part.Resource}{(part.Subresource.IsEmpty ? "" : "/")}{part.Subresource}" : $"{part.Path}";
            throw new NotPermitted($"{name} is forbidden: user \"{caller.Name}\" is attempting to grant RBAC permissions "
                + $"not currently held: {part.Verb} {what} in API group \"{part.Group}\"");
        }
    }
}

/// <summary>Refused on the way to the node: 403.</summary>
sealed class NotPermitted(string message) : Exception(message);
