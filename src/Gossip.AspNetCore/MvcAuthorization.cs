using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Authorization;
using Microsoft.AspNetCore.Mvc.Filters;

namespace Gossip.AspNetCore;

/// <summary>MVC's authorization filters run inside the endpoint, which is too late to keep a client from starting an instance.</summary>
static class MvcAuthorization
{
    /// <summary>Null unless such filters are all that guards the endpoint.</summary>
    public static string? ErrorOf(IList<object> metadata)
    {
        if (metadata.Any(item => item is IAuthorizeData or AuthorizationPolicy)) return null;
        var isAnonymous = metadata.Any(item => item is IAllowAnonymous);
        var filter = metadata.Where(item => item is not RequireHttpsAttribute && !(isAnonymous && item is AuthorizeFilter)).Select(TypeOf)
            .FirstOrDefault(type => type.IsAssignableTo(typeof(IAuthorizationFilter))
                || type.IsAssignableTo(typeof(IAsyncAuthorizationFilter)));
        return filter is null ? null : $"The filter {filter.Name} would authorize a request only after RouteToInstance has started its "
            + "instance. Call RequireAuthorization on the endpoint, with a policy that makes the same check.";
    }

    static Type TypeOf(object item) => item switch
    {
        TypeFilterAttribute factory => factory.ImplementationType,
        ServiceFilterAttribute factory => factory.ServiceType,
        _ => item.GetType(),
    };
}
