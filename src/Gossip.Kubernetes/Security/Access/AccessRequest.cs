using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Dashboard;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Security.Access;

/// <summary>
/// What somebody wants to do: a verb on objects of a resource, or on a path that names none. Made of parts of the request's own text, so
/// that nothing is allocated.
/// </summary>
readonly ref struct AccessRequest
{
    /// <summary>As in a role: get, list, watch, create, update, patch, delete, deletecollection; of other paths the HTTP method.</summary>
    public ReadOnlySpan<char> Verb { get; init; }

    /// <summary>Empty for the core group.</summary>
    public ReadOnlySpan<char> Group { get; init; }

    /// <summary>In the plural.</summary>
    public ReadOnlySpan<char> Resource { get; init; }
    public ReadOnlySpan<char> Subresource { get; init; }

    /// <summary>Empty for the whole cluster.</summary>
    public ReadOnlySpan<char> Namespace { get; init; }

    /// <summary>Empty for all of them.</summary>
    public ReadOnlySpan<char> Name { get; init; }

    /// <summary>Of a path that names no objects; else empty.</summary>
    public ReadOnlySpan<char> Path { get; init; }

    /// <summary>What a request asks for. A path that is not understood is one that names no objects, which few may read.</summary>
    public static AccessRequest Of(HttpRequest request)
    {
        if (request.HttpContext.Features.Get<ModuleRequest>() is { } own) return Of(own.Permission);
        ReadOnlySpan<char> whole = request.Path.Value;
        var rest = whole;
        var first = Take(ref rest);
        if (first is "gossip") return DashboardRoute.Of(request) is { } page ? Of(page.Permission) : OfOwn(request.Method, whole, rest);
        ReadOnlySpan<char> group = default;
        if (first is "apis") group = Take(ref rest);
        else if (first is not "api") return OfPath(request.Method, whole);
        if (Take(ref rest).IsEmpty) return OfPath(request.Method, whole); // the version
        var resource = Take(ref rest);
        if (resource.IsEmpty) return OfPath(request.Method, whole);
        var name = Take(ref rest);
        var below = Take(ref rest);
        ReadOnlySpan<char> @namespace = default;
        if (resource is "namespaces")
        {
            @namespace = name; // what is granted in a namespace holds for the Namespace too
            if (!below.IsEmpty && below is not ("status" or "finalize"))
            {
                resource = below;
                name = Take(ref rest);
                below = Take(ref rest);
            }
        }
        var verb = VerbOf(request, isOne: !name.IsEmpty, below);
        if (name.IsEmpty && verb is "list" or "watch") name = OnlyName(request);
        return new AccessRequest
        {
            Verb = verb, Group = group, Resource = resource, Subresource = below, Namespace = @namespace, Name = name,
        };
    }

    public static AccessRequest Of(Permission asked) => new()
    {
        Verb = asked.Verb, Group = asked.Group, Resource = asked.Resource, Namespace = asked.Namespace, Name = asked.Name,
        Subresource = asked.Subresource, Path = asked.Path,
    };

    /// <summary>The paths under <c>/gossip/v1</c>, by the objects that they tell of.</summary>
    static AccessRequest OfOwn(string method, ReadOnlySpan<char> whole, ReadOnlySpan<char> rest)
    {
        Take(ref rest); // the version
        var what = Take(ref rest);
        var first = Take(ref rest);
        var second = Take(ref rest);
        var third = Take(ref rest);
        return what switch
        {
            "members" => new AccessRequest { Verb = "list", Resource = "nodes" },
            "nodes" when HttpMethods.IsPost(method) => new AccessRequest { Verb = "create", Resource = "pods", Subresource = "eviction" },
            "sleepers" when HttpMethods.IsPost(method) =>
                new AccessRequest { Verb = "create", Resource = "pods", Subresource = "exec", Namespace = first },
            "nodes" => new AccessRequest { Verb = "list", Resource = "pods" },
            "ready" or "placements" or "sleepers" => new AccessRequest { Verb = "list", Resource = "pods", Namespace = first },
            "why" => new AccessRequest { Verb = "get", Resource = "pods", Namespace = first, Name = second },
            "pods" when third is "copy" =>
                new AccessRequest { Verb = "create", Resource = "pods", Subresource = "exec", Namespace = first, Name = second },
            "backup" => new AccessRequest { Verb = method is "GET" ? "get" : "update", Group = "gossip.dev", Resource = "backups" },
            "addresses" => new AccessRequest { Verb = method is "GET" ? "get" : "update", Group = "gossip.dev", Resource = what },
            "moves" => new AccessRequest { Verb = "get", Group = "gossip.dev", Resource = what },
            "voters" or "plan" => new AccessRequest { Verb = method is "GET" ? "get" : "create", Group = "gossip.dev", Resource = what },
            _ => OfPath(method, whole),
        };
    }

    static AccessRequest OfPath(string method, ReadOnlySpan<char> path) => new()
    {
        Verb = method switch { "GET" => "get", "HEAD" => "head", "POST" => "post", "PUT" => "put", "DELETE" => "delete", _ => "other" },
        Path = path.IsEmpty ? "/" : path,
    };

    static string VerbOf(HttpRequest request, bool isOne, ReadOnlySpan<char> subresource)
    {
        if (subresource is "exec" or "attach" or "portforward") return "create"; // whatever the method of the upgrade is
        return request.Method switch
        {
            "GET" or "HEAD" => subresource is not "proxy" && IsWatch(request) ? "watch" : isOne ? "get" : "list",
            "POST" => "create",
            "PUT" => "update",
            "PATCH" => "patch",
            "DELETE" => isOne ? "delete" : "deletecollection",
            _ => "other",
        };
    }

    static bool IsWatch(HttpRequest request) =>
        request.QueryString.HasValue && QueryValues.IsTrue(request.Query["watch"]);

    /// <summary>
    /// A list that a field selector makes one of a single name is a read of that name, as <c>kubectl get -w NAME</c> asks for it.
    /// </summary>
    static ReadOnlySpan<char> OnlyName(HttpRequest request)
    {
        const string Field = "metadata.name=";
        if (!request.QueryString.HasValue) return default;
        var selector = request.Query["fieldSelector"].ToString();
        return selector.StartsWith(Field, StringComparison.Ordinal) && !selector.AsSpan(Field.Length).ContainsAny(",=!")
            ? selector.AsSpan(Field.Length)
            : default;
    }

    /// <summary>The next part of a path; empty at its end.</summary>
    static ReadOnlySpan<char> Take(scoped ref ReadOnlySpan<char> rest)
    {
        rest = rest.TrimStart('/');
        var end = rest.IndexOf('/');
        var part = end < 0 ? rest : rest[..end];
        rest = rest[part.Length..];
        return part;
    }
}
