// One instance for each match. It sleeps after 10 s without a request, and keeps its score.
//   export GOSSIP_KEY=$(openssl rand -base64 32)
//   dotnet run --project examples/Matches 5001          # and 5002 and 5003, with the same key
//   curl -X POST localhost:5002/matches/final/goals     # any host will do
using Gossip;

var port = int.Parse(args.FirstOrDefault("5001"));
var builder = WebApplication.CreateBuilder();
builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"), gossip =>
{
    gossip.Keyring = Keyring.Parse(builder.Configuration["GOSSIP_KEY"]!);
    gossip.BindAddress = "127.0.0.1";
    gossip.AddInstances<string>("match", (_, _, stop) => Task.Delay(Timeout.Infinite, stop), match =>
    {
        match.Exclusive = true;
        match.IdleTimeout = TimeSpan.FromSeconds(10);
    });
});

var app = builder.Build();
app.MapPost("/matches/{id}/goals", async (HttpContext http) =>
{
    var match = http.GetInstance();
    await match.State.SetAsync($"goal/{Guid.NewGuid()}", DateTimeOffset.UtcNow);
    return $"{match.Key} on {match.Node}: {await match.State.ListAsync<DateTimeOffset>("goal/").CountAsync()} goals\n";
}).RouteToInstance("match", routeKey: "id", route => route.StartWith((id, _) => id));
app.Run($"http://127.0.0.1:{port}");
