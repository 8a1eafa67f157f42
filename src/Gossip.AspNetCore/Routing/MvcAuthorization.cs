using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Authorization;
using Microsoft.AspNetCore.Mvc.Filters;

namespace Gossip.AspNetCore;

static class MvcAuthorization
{
    /// <summary>Whether only MVC's authorization filters, which run inside the endpoint, keep a stranger from it.</summary>
    public static bool IsOnlyGuard(IList<object> metadata)
    {
        // ASP.NET skips all policies of such an endpoint.
        var isAnonymous = metadata.Any(item => item is IAllowAnonymous);
        if (!isAnonymous && metadata.Any(item => item is IAuthorizeData or AuthorizationPolicy)) return false;
        return metadata.Where(item => item is not RequireHttpsAttribute && !(isAnonymous && item is AuthorizeFilter)).Select(TypeOf)
            .Any(type => type.IsAssignableTo(typeof(IAuthorizationFilter)) || type.IsAssignableTo(typeof(IAsyncAuthorizationFilter)));
    }

    static Type TypeOf(object item) => item switch
    {
        TypeFilterAttribute factory => factory.ImplementationType,
        ServiceFilterAttribute factory => factory.ServiceType,
        _ => item.GetType(),
    };
}
