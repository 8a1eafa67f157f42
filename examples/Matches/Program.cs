// One instance for each match. It sleeps after 10 s without a request, and keeps its score.
//
//   export GOSSIP_KEY=$(openssl rand -base64 32)
//   dotnet run --project examples/Matches 5001                 # and 5002 and 5003, with the same key
//   curl -X PUT 'localhost:5001/matches/final?teams=Red-Blue'
//   curl -X POST localhost:5002/matches/final/goals            # any host will do
//   curl localhost:5003/matches
using System.Collections.Concurrent;
using Gossip;
using Gossip.Node.Sealing;

var port = int.Parse(args.FirstOrDefault("5001"));
var here = new ConcurrentDictionary<string, (string Teams, IDurableState State)>();

var builder = WebApplication.CreateBuilder();
builder.Services.AddHttpClient("cluster").AddGossipDiscovery();
builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"), gossip =>
{
    gossip.Keyring = Keyring.Parse(builder.Configuration["GOSSIP_KEY"] ?? Keyring.Generate().Reveal());
    gossip.BindAddress = "127.0.0.1";
    gossip.HttpPort = port;
    gossip.AddInstances<string>("match", async (teams, match, stop) =>
    {
        here[match.Key] = (teams, match.State);
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        here.TryRemove(match.Key, out _);
    }, match =>
    {
        match.Exclusive = true;
        match.IdleTimeout = TimeSpan.FromSeconds(10);
    });
});

var app = builder.Build();
app.MapPut("/matches/{id}", (string id, string teams, IGossipInstances matches) => matches.StartAsync("match", id, teams));
app.MapGet("/matches", (IGossipInstances matches) => matches.ListAsync("match").Select(match => $"{match}"));

// Wakes the match, and calls the endpoint below on its host.
app.MapPost("/matches/{id}/goals", async (string id, IHttpClientFactory http) =>
{
    var request = new HttpRequestMessage(HttpMethod.Post, $"http://match/here/{Uri.EscapeDataString(id)}").WithInstanceKey(id);
    using var response = await http.CreateClient("cluster").SendAsync(request);
    return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
});

app.MapPost("/here/{id}", async (string id) =>
{
    // The match has just moved. With 421, the caller sends its request again.
    if (!here.TryGetValue(id, out var match)) return Results.StatusCode(421);
    await match.State.SetAsync($"goal/{Guid.NewGuid()}", DateTimeOffset.UtcNow);
    return Results.Text($"{match.Teams}: {await match.State.ListAsync<DateTimeOffset>("goal/").CountAsync()} goals\n");
});

app.Run($"http://127.0.0.1:{port}");
