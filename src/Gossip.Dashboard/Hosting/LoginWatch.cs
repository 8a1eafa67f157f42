using Microsoft.AspNetCore.Http;

namespace Gossip.Dashboard.Hosting;

/// <summary>Ends live data, logs and terminals once their login has expired, or the app has revoked it.</summary>
static class LoginWatch
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Five minutes, for a login that cannot be checked again. The app checks the page's next request.</summary>
    const int MaxUncheckedTicks = 60;

    /// <summary>Whether the request may stay open for long.</summary>
    public static bool IsNeeded(HttpContext context, string path) =>
        context.WebSockets.IsWebSocketRequest || path == "stream" || path.EndsWith("/log", StringComparison.Ordinal);

    public static async Task ServeAsync(HttpContext context, Func<Task> serve, Func<Task<bool>> isLoggedIn, TimeProvider time)
    {
        using var timer = new PeriodicTimer(Interval, time);
        var watching = WatchAsync(context, timer, isLoggedIn, hasPassed: await PassesAsync(isLoggedIn));
        try
        {
            await serve();
        }
        finally
        {
            timer.Dispose();
            await watching;
        }
    }

    /// <param name="hasPassed">A login that only the app's middleware or the web server can check never passes here.</param>
    static async Task WatchAsync(HttpContext context, PeriodicTimer timer, Func<Task<bool>> isLoggedIn, bool hasPassed)
    {
        for (var ticks = 1; await timer.WaitForNextTickAsync(); ticks++)
        {
            var passes = await PassesAsync(isLoggedIn);
            if (!passes && (hasPassed || ticks >= MaxUncheckedTicks)) context.Abort();
            hasPassed |= passes;
        }
    }

    static async Task<bool> PassesAsync(Func<Task<bool>> isLoggedIn)
    {
        try
        {
            return await isLoggedIn();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The page connects again, and the app then sees the error in a request of its own.
            return false;
        }
    }
}
