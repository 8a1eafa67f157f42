using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore.Tests;

/// <summary>Routed endpoints that name their host and return an upload.</summary>
static class EchoEndpoints
{
    public static void Map(WebApplication app, string name)
    {
        var group = app.MapGroup($"/{name}/{{id}}").RouteToInstance(name, "id", WebCluster.StartAsPeer);
        group.MapGet("/", (HttpContext http) => http.GetInstance().Node);
        group.MapPost("/", async (Stream body) =>
        {
            using var bytes = new MemoryStream();
            await body.CopyToAsync(bytes);
            return Results.Bytes(bytes.ToArray());
        });
    }
}
