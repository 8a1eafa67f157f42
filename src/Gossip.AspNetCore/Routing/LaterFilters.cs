using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>
/// The endpoint filters that were added after <c>RouteToInstance</c>. ASP.NET has no place between them and the handler, so a host with
/// checks of its own runs a second chain of them, without the handler, before it forwards a request.
/// </summary>
sealed class LaterFilters(EndpointFilterInvocationContext call, EndpointFilterDelegate chain)
{
    bool hasPassed;

    public bool IsRunning { get; private set; }

    public bool HasRejected { get; private set; }

    /// <summary>What the first of them has returned.</summary>
    public object? Result { get; private set; }

    /// <returns>Null if none of the factories adds a filter.</returns>
    public static EndpointFilterDelegate? Compose(
        IEnumerable<Func<EndpointFilterFactoryContext, EndpointFilterDelegate, EndpointFilterDelegate>> factories,
        EndpointFilterFactoryContext context)
    {
        EndpointFilterDelegate end = static call =>
        {
            call.HttpContext.Features.GetRequiredFeature<LaterFilters>().hasPassed = true;
            return new ValueTask<object?>(Results.Empty);
        };
        var chain = factories.Reverse().Aggregate(end, (next, factory) => factory(context, next));
        return chain == end ? null : chain;
    }

    /// <summary>Runs them, unless they have let the request pass before.</summary>
    public async Task<bool> PassAsync()
    {
        if (hasPassed) return true;
        IsRunning = true;
        try
        {
            Result = await chain(call);
        }
        catch (OperationCanceledException) when (hasPassed)
        {
            // From LeaveToInstanceHost.
        }
        finally
        {
            IsRunning = false;
        }
        HasRejected = !hasPassed;
        return hasPassed;
    }

    /// <summary>A filter needs the instance, so only that host can run it.</summary>
    public void LeaveToInstanceHost()
    {
        hasPassed = true;
        throw new OperationCanceledException("The request's instance does not run on this host.");
    }
}
