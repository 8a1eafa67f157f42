namespace Gossip.AspNetCore;

/// <summary>A request that runs its endpoint's filters while its instance is not awake yet.</summary>
/// <param name="start">False if it has dealt with the request: by an error, or by forwarding it.</param>
sealed class PendingStart(RoutedEndpoint endpoint, Func<Task<bool>> start)
{
    EndpointStage reached;
    Task<bool>? started;

    /// <summary>The handler must not run.</summary>
    public bool HasEnded => started is { IsCompletedSuccessfully: true, Result: false };

    public ValueTask<bool> PassAsync(EndpointStage stage)
    {
        reached = stage;
        return stage >= endpoint.StartsAt ? new(started ??= start()) : new(true);
    }

    /// <summary>
    /// A filter, a binder or a constructor asks for the instance. That call cannot await, so it blocks. The endpoint's later requests
    /// start their instance before this stage, and block no thread.
    /// </summary>
    public void StartNow()
    {
        if (reached < endpoint.StartsAt) endpoint.StartsAt = reached;
        started ??= start();
        if (!started.GetAwaiter().GetResult()) throw new OperationCanceledException("The request's instance does not run on this host.");
    }
}
