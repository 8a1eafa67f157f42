using System.Net.WebSockets;
using Gossip.Node;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Instances;

/// <summary>A web app whose endpoints are routed to rooms.</summary>
static class Rooms
{
    sealed record Room(string Title);

    public static WebApplication Build(bool hasRooms, Action<GossipOptions>? configure = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = "Development" });
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRouting().AddAuthorization().AddSingleton<IAuthorizationMiddlewareResultHandler, Forbid>();
        builder.Services.AddRequestDecompression().AddHttpClient("cluster").AddGossipDiscovery();
        builder.Services.AddGossip(gossip =>
        {
            configure?.Invoke(gossip);
            if (hasRooms) gossip.AddInstances<string>("room", RunAsync, room => room.IdleTimeout = TimeSpan.FromSeconds(20));
        });
        var app = builder.Build();
        app.Use(ShowErrorAsync).UseRequestDecompression().Use(Reader("early")).UseRouting().UseAuthorization().Use(Reader("late"));
        app.UseWebSockets().Use((http, next) =>
        {
            http.Request.Headers.Append("Seen", "once");
            http.Response.Headers.Append("Seen", http.Request.Headers["Seen"]);
            if (http.Request.Query.ContainsKey("no-token")) http.Features.Set<IAntiforgeryValidationFeature>(new NoToken());
            return next(http);
        });
        app.MapGet("/known", Describe).RouteToInstance("room", "id");
        var room = app.MapGroup("/rooms/{id}").RouteToInstance("room", "id", route => route.StartWith((_, _) => "new"));
        room.MapGet("/", Describe);
        room.MapGet("/private", Describe).RequireAuthorization();
        room.MapPost("/echo", async (Stream body, HttpContext http) => http.Items["read"] + await new StreamReader(body).ReadToEndAsync())
            .RouteToInstance("room", "id", route => route.StartWith((_, http) => new StreamReader(http.Request.Body).ReadToEndAsync()));
        room.MapGet("/client", (HttpRequest request) => $"{request.Scheme}://{request.Host}");
        room.MapPost("/slow", async (HttpContext http, TimeProvider time) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(3), time, http.RequestAborted);
            return http.GetInstance().Node;
        });
        room.MapGet("/socket", async http =>
        {
            using var socket = await http.WebSockets.AcceptWebSocketAsync();
            for (var buffer = new byte[1]; (await socket.ReceiveAsync(buffer, default)).Count > 0;)
                await socket.SendAsync(buffer, WebSocketMessageType.Binary, true, default);
        });
        return app;
    }

    static async Task ShowErrorAsync(HttpContext http, RequestDelegate next)
    {
        try
        {
            await next(http);
        }
        catch (InvalidOperationException error)
        {
            await Results.Text(error.Message, statusCode: 500).ExecuteAsync(http);
        }
    }

    /// <summary>Middleware that reads the body, if the query has its name.</summary>
    static Func<HttpContext, RequestDelegate, Task> Reader(string name) => async (http, next) =>
    {
        if (http.Request.Query[name] == "peek") http.Request.BodyReader.AdvanceTo((await http.Request.BodyReader.ReadAsync()).Buffer.Start);
        else if (http.Request.Query.TryGetValue(name, out var how))
        {
            if (how == "buffered") http.Request.EnableBuffering();
            http.Items["read"] = await new StreamReader(http.Request.Body).ReadToEndAsync();
        }
        await next(http);
    };

    static string Describe(string id, HttpContext http) => $"{id} {http.GetInstance().Key} {http.GetInstance<Room>().Title}";

    static Task RunAsync(string title, InstanceContext run, CancellationToken stop)
    {
        run.Attach(new Room(title));
        return Clusters.Idle(stop);
    }

    sealed record NoToken(bool IsValid = false, Exception? Error = null) : IAntiforgeryValidationFeature;

    /// <summary>A real scheme would write its keys to the home directory.</summary>
    sealed class Forbid : IAuthorizationMiddlewareResultHandler
    {
        public Task HandleAsync(RequestDelegate next, HttpContext context, AuthorizationPolicy policy, PolicyAuthorizationResult result) =>
            result.Succeeded ? next(context) : Results.StatusCode(401).ExecuteAsync(context);
    }
}
