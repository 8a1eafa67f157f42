using System.Collections.Concurrent;
using Gossip;

namespace BuildFarm;

/// <summary>A server that keeps one pipeline's files in memory. It is this same program, started with another verb.</summary>
static class ArtifactStore
{
    public const string Verb = "store";

    /// <summary>The argument is how long a store lives after its claim.</summary>
    public static readonly PodKind<TimeSpan> Kind = new("store");

    public static void Describe(TimeSpan life, PodBuilder pod) => pod
        .Process("dotnet", typeof(ArtifactStore).Assembly.Location, Verb, pod.Port("http"))
        .WithFreePort("http")
        .WithDeadline(life);

    public static Task ServeAsync(string port)
    {
        ConcurrentDictionary<string, byte[]> files = [];
        var app = WebApplication.Create();
        app.MapGet("/{name}", (string name) => files.TryGetValue(name, out var file) ? Results.Bytes(file) : Results.NotFound());
        app.MapPut("/{name}", async (string name, Stream body) =>
        {
            using var file = new MemoryStream();
            await body.CopyToAsync(file);
            files[name] = file.ToArray();
        });
        return app.RunAsync($"http://*:{port}");
    }
}
