using Microsoft.AspNetCore.Http;

namespace Gossip.Dashboard.Hosting;

/// <summary>Ends live data, logs and terminals once their login has expired, or the app has revoked it.</summary>
static class LoginWatch
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>Whether the request may stay open for long.</summary>
    public static bool IsNeeded(HttpContext context, string path) =>
        context.WebSockets.IsWebSocketRequest || path == "stream" || path.EndsWith("/log", StringComparison.Ordinal);

    public static async Task ServeAsync(HttpContext context, Func<Task> serve, Func<Task<bool>> isLoggedIn, TimeProvider time)
    {
        using var timer = new PeriodicTimer(Interval, time);
        // A login that only the app's middleware or the web server can check, such as Windows authentication, fails this at once.
        var watching = await PassesAsync(isLoggedIn) ? WatchAsync(context, timer, isLoggedIn) : Task.CompletedTask;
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

    static async Task WatchAsync(HttpContext context, PeriodicTimer timer, Func<Task<bool>> isLoggedIn)
    {
        while (await timer.WaitForNextTickAsync())
        {
            if (await PassesAsync(isLoggedIn)) continue;
            context.Abort();
            return;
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
