using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.Filters;

namespace Gossip.AspNetCore;

static class MvcFilters
{
    /// <summary>Whether the app may have a filter that runs only once the controller or page has been created and bound.</summary>
    public static bool MayRunAfterBinding(ActionDescriptor action) =>
        action is not ControllerActionDescriptor controller
        || IsActionFilter(controller.ControllerTypeInfo)
        || action.FilterDescriptors.Any(descriptor => MayBeActionFilter(descriptor.Filter));

    static bool MayBeActionFilter(IFilterMetadata filter) => filter switch
    {
        TypeFilterAttribute factory => IsActionFilter(factory.ImplementationType),
        ServiceFilterAttribute factory => IsActionFilter(factory.ServiceType),
        StartFilter => false,
        // MVC's own, such as model validation, are the same on every host.
        _ when filter.GetType().Assembly == typeof(ControllerBase).Assembly => false,
        _ => filter is IFilterFactory || IsActionFilter(filter.GetType()),
    };

    static bool IsActionFilter(Type type) => type.IsAssignableTo(typeof(IActionFilter)) || type.IsAssignableTo(typeof(IAsyncActionFilter));
}
