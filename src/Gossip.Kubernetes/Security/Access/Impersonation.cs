using Gossip.Kubernetes.Api.Http;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Security.Access;

/// <summary>Acting as somebody else (<c>kubectl --as</c>), for those who may impersonate that user and each of the groups.</summary>
static class Impersonation
{
    const string Prefix = "Impersonate-", User = Prefix + "User", Group = Prefix + "Group", Resource = "users", Groups = "groups";

    public static bool IsAsked(HttpRequest request)
    {
        foreach (var header in request.Headers)
            if (header.Key.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)) return true;
        return false;
    }

    /// <summary>Whom the request is to be judged as; the caller itself when it names nobody.</summary>
    public static (Caller Caller, ApiAnswer? Refused) Apply(HttpRequest request, Caller caller, AccessTable table)
    {
        var headers = request.Headers;
        if (!IsAsked(request)) return (caller, null);
        if (headers.Keys.FirstOrDefault(name => name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
            && !((string[])[User, Group]).Contains(name, StringComparer.OrdinalIgnoreCase)) is { } other)
            return (caller, Statuses.BadRequest($"{other}: only a user and groups can be impersonated here"));
        var (name, groups) = (headers[User].ToString(), headers[Group].OfType<string>().ToArray());
        if (name.Length == 0) return (caller, Statuses.BadRequest($"{Group} requires {User}"));
        if (Refuse(Resource, name) is { } refused) return (caller, refused);
        foreach (var group in groups)
            if (Refuse(Groups, group) is { } no) return (caller, no);
        return (name == Caller.Anonymous.Name ? Caller.Anonymous
            : Caller.Known(name, groups.Length > 0 ? groups : Caller.GroupsOfServiceAccount(name)), null);

        ApiAnswer? Refuse(string resource, string whom)
        {
            var asked = Caller.IsServiceAccount(whom, out var @namespace, out var account) && resource == Resource
                ? new AccessRequest { Verb = "impersonate", Resource = "serviceaccounts", Namespace = @namespace, Name = account }
                : new AccessRequest { Verb = "impersonate", Resource = resource, Name = whom };
            return table.Allows(caller, asked) ? null : AccessAnswers.Forbidden(caller, asked);
        }
    }
}
