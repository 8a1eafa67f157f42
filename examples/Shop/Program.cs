using Gossip;
using Shop;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton(TimeProvider.System).AddSingleton<Database>().AddSingleton<Prices>().AddSingleton<Visits>();
builder.Services.AddSingleton<MailService>();
builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"), gossip =>
{
    gossip.AddOnEveryHost<PriceRefresher>("prices");
    gossip.AddWorkload("mailer", copies: 2, (context, stop) => Task.Delay(Timeout.Infinite, stop),
        workload => workload.Requests(cpu: "100m", memory: "64Mi").OnHostsWith("disk", "ssd"));
    gossip.AddQueue<Order, Receipt, Checkout>("checkout", queue => queue.MaxAttempts = 3); // The customer is waiting.
    gossip.AddQueue<string, Statements>("statements",
        queue => queue.RetryFor(TimeSpan.FromDays(1)).LimitRate(10, per: TimeSpan.FromSeconds(1)));
    gossip.AddSingleton<Outbox>("outbox");
    gossip.AddSchedule<NightlyReport>("report", "0 3 * * *");
    gossip.AddShards<TenantShard>("tenants", count: 16);
});
builder.Services.AddHttpClient("cluster").AddGossipDiscovery();
builder.Services.AddHealthChecks().AddGossip();

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapGossipDashboard("/gossip");
app.MapGet("/cluster", (IGossip gossip, CancellationToken cancel) => gossip.LookAsync(cancel));

// Any host takes an order, and one with free capacity runs it. The id makes a client's retry harmless.
// The key runs an account's orders one after the other.
app.MapPost("/orders", async (Order order, IGossipQueues queues, CancellationToken cancel) =>
{
    var options = new EnqueueOptions { Id = order.Id, Key = order.Account };
    var job = await queues.EnqueueAsync<Order, Receipt>("checkout", order, options, cancel);
    try
    {
        return Results.Ok(await job.ResultAsync(cancel));
    }
    catch (QueueException failed) when (failed.Error == QueueError.Failed)
    {
        return Results.Problem(failed.Message, statusCode: StatusCodes.Status422UnprocessableEntity);
    }
});
app.MapGet("/orders/failed", (IGossipQueues queues, CancellationToken cancel) => queues.GetDeadLettersAsync("checkout", cancel));
app.MapGet("/orders/{id}", async (string id, IGossipJobs jobs, CancellationToken cancel) =>
    await jobs.FindAsync("checkout", id, cancel) is { } job ? Results.Ok(job) : Results.NotFound());

// Each account chooses the hour of its daily statement.
app.MapPut("/statements/{account}/{hour:range(0,23)}", (string account, int hour, IGossipJobs jobs, CancellationToken cancel) =>
    jobs.ScheduleAsync($"statement/{account}", $"0 {hour} * * *", "statements", account, cancel));
app.MapDelete("/statements/{account}", (string account, IGossipJobs jobs, CancellationToken cancel) =>
    jobs.RemoveScheduleAsync($"statement/{account}", cancel));

// Every host reads prices from its own cache, so a change is broadcast.
app.MapGet("/prices/{product}", (string product, Prices prices) => prices.Of(product));
app.MapPut("/prices/{product}/{cents:min(0)}", (string product, int cents, Database database, IGossipBroadcast broadcast) =>
{
    database.SetPrice(product, cents);
    return broadcast.PublishAsync("prices", product);
});

app.MapGet("/report", (IGossipSchedules schedules, CancellationToken cancel) => schedules.GetStatusAsync("report", cancel));
app.MapPost("/report", (IGossipSchedules schedules, CancellationToken cancel) => schedules.TriggerAsync("report", cancel));

// Any host forwards a visit to the host that owns the tenant's shard, which counts it in memory.
app.MapPost("/visits/{tenant}", async (string tenant, IHttpClientFactory clients, CancellationToken cancel) =>
{
    using var request = new HttpRequestMessage(HttpMethod.Post, $"http://tenants:8080/internal/visits/{Uri.EscapeDataString(tenant)}");
    using var response = await clients.CreateClient("cluster").SendAsync(request.WithShardKey(tenant), cancel);
    return Results.Text(await response.Content.ReadAsStringAsync(cancel), statusCode: (int)response.StatusCode);
});
app.MapPost("/internal/visits/{tenant}", (string tenant, Visits visits) =>
    visits.Count(tenant) is { } count ? Results.Ok(count) : Results.StatusCode(StatusCodes.Status503ServiceUnavailable));

// The outbox calls this by the name "mailer", which leads to the hosts that run a replica of that workload.
app.MapPost("/internal/mail", (Receipt receipt, IGossip gossip, ILogger<Receipt> logger) =>
    logger.LogInformation("{Host} mails the receipt of order {Order}", gossip.Name, receipt.OrderId));

app.Run();
