using Gossip;

namespace BuildFarm;

/// <summary>The HTTP API of builds. Every host serves every build, wherever it runs.</summary>
static class BuildEndpoints
{
    public static void MapBuilds(this WebApplication app)
    {
        app.MapPut("/builds/{id}", StartAsync);
        app.MapGet("/builds", async (IGossipPods pods) => string.Join('\n', await pods.ListAsync(Build.Kind)));
        app.MapGet("/builds/{id}", (string id, IGossipPods pods) => WithBuildAsync(id, pods, pod => Task.FromResult(Results.Ok(pod.Info))));
        app.MapGet("/builds/{id}/why", (string id, IGossipPods pods) =>
            WithBuildAsync(id, pods, async pod => Results.Text(await pod.WhyAsync())));
        app.MapGet("/builds/{id}/log", (string id, IGossipPods pods, HttpContext http) =>
            WithBuildAsync(id, pods, pod => FollowAsync(pod, http.Response, http.RequestAborted)));
        app.MapDelete("/builds/{id}", (string id, IGossipPods pods) => WithBuildAsync(id, pods, async pod =>
        {
            await pod.CancelAsync();
            return Results.Accepted();
        }));
    }

    /// <summary>A client may repeat this request, because an id starts one build.</summary>
    static async Task<IResult> StartAsync(string id, HttpRequest request, IGossipPods pods, bool urgent = false)
    {
        using var body = new StreamReader(request.Body);
        try
        {
            var pod = await pods.StartAsync(Build.Kind, id, new Build(await body.ReadToEndAsync(), urgent));
            return Results.Accepted($"/builds/{Uri.EscapeDataString(id)}", pod.Info);
        }
        catch (ArgumentException invalid)
        {
            return Results.BadRequest(invalid.Message);
        }
    }

    static async Task<IResult> FollowAsync(PodHandle pod, HttpResponse response, CancellationToken gone)
    {
        response.ContentType = "text/plain; charset=utf-8";
        try
        {
            await foreach (var line in pod.ReadLogsAsync(follow: true, gone)) await response.WriteAsync($"{line}\n", gone);
        }
        catch (GossipRefusedException lost)
        {
            await response.WriteAsync($"{lost.Message}\n", gone);
        }
        await response.WriteAsync($"{await pod.WaitForExitAsync(gone)}\n", gone);
        return Results.Empty;
    }

    static async Task<IResult> WithBuildAsync(string id, IGossipPods pods, Func<PodHandle, Task<IResult>> respond) =>
        await pods.FindAsync(Build.Kind, id) is { } pod ? await respond(pod) : Results.NotFound();
}
