using BuildFarm;
using Gossip;

if (args is [ArtifactStore.Verb, var port])
{
    await ArtifactStore.ServeAsync(port);
    return;
}

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton<PackageCache>();
builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"), gossip =>
{
    gossip.Offer("build-slot", builder.Configuration.GetValue("Slots", 2));
    gossip.AddPods(Build.Kind, Build.Describe)
        .Bid<PackageCache>((build, cache) => build.Packages().Count(cache.Has))
        .RunAgainIfHostIsLost();
    gossip.AddPods(ArtifactStore.Kind, ArtifactStore.Describe).KeepWarm(1, TimeSpan.FromHours(8));
});

var app = builder.Build();
app.MapBuilds();
app.MapPut("/stores/{pipeline}", async (string pipeline, IGossipPods pods, CancellationToken gone) =>
{
    var store = await pods.ClaimAsync(ArtifactStore.Kind, pipeline, gone);
    return store.Info.Exit is { } exit
        ? Results.Text($"The store has ended: {exit}", statusCode: StatusCodes.Status410Gone)
        : Results.Text($"http://{store.Endpoint("http")}/");
});
app.MapPost("/drain", (IGossipHost host, CancellationToken gone) => host.DrainAsync(gone));
app.Run();
