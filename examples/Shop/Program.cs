using Gossip;
using OpenTelemetry;
using OpenTelemetry.Trace;
using Shop;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton(TimeProvider.System).AddSingleton<Database>().AddSingleton<Prices>().AddSingleton<Visits>();
builder.Services.AddSingleton<MailService>();
builder.Services.AddGossip(builder.Configuration.GetSection("Gossip"), gossip =>
{
    // Under Aspire the replicas share an address, so each tells the others its port.
    gossip.HttpPort ??= builder.Configuration["urls"]?.Split(';').Select(BindingAddress.Parse)
        .FirstOrDefault(url => url is { Scheme: "http", Port: > 0 })?.Port ?? 8080;
    gossip.AddOnEveryHost<PriceRefresher>("prices");
    gossip.AddWorkload("mailer", copies: 2, (context, stop) => Task.Delay(Timeout.Infinite, stop),
        workload => workload.Requests(cpu: "100m", memory: "64Mi").OnHostsWith("disk", "ssd"));
    gossip.AddQueue<Order, Receipt, Checkout>(Checkout.Queue, queue => queue.MaxAttempts = 3); // The customer is waiting.
    gossip.AddQueue<string, Statements>(Statements.Queue,
        queue => queue.RetryFor(TimeSpan.FromDays(1)).LimitRate(10, per: TimeSpan.FromSeconds(1)));
    gossip.AddSingleton<Outbox>("outbox");
    gossip.AddSchedule<NightlyReport>("report", "0 3 * * *");
    gossip.AddShards<TenantShard>("tenants", count: 16);
});
builder.Services.AddHttpClient("cluster").AddGossipDiscovery();
builder.Services.AddHealthChecks().AddGossip();
if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is not null) // Aspire sets it.
{
    builder.Services.AddOpenTelemetry()
        .WithTracing(tracing => tracing.AddAspNetCoreInstrumentation().AddSource("Gossip", "System.Net.Http"))
        .WithMetrics(metrics => metrics.AddMeter("Gossip"))
        .WithLogging(null, logging => logging.IncludeScopes = logging.IncludeFormattedMessage = true)
        .UseOtlpExporter();
}

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapGossipDashboard("/gossip");
app.MapGet("/cluster", (IGossip gossip, CancellationToken cancel) => gossip.LookAsync(cancel));

// Any host takes an order, and one with free capacity runs it. The id makes a client's retry harmless.
// The key runs an account's orders one after the other.
app.MapPost("/orders", async (Order order, IGossipQueues queues, CancellationToken cancel) =>
{
    var options = new EnqueueOptions { Id = order.Id, Key = order.Account };
    var job = await queues.EnqueueAsync(Checkout.Queue, order, options, cancel);
    try
    {
        return Results.Ok(await job.ResultAsync(cancel));
    }
    catch (QueueException failed) when (failed.Error == QueueError.Failed)
    {
        return Results.Problem(failed.Message, statusCode: StatusCodes.Status422UnprocessableEntity);
    }
});
app.MapGet("/orders/failed", (IGossipQueues queues, CancellationToken cancel) => queues.GetDeadLettersAsync(Checkout.Queue, cancel));
app.MapGet("/orders/{id}", async (string id, IGossipJobs jobs, CancellationToken cancel) =>
    await jobs.FindAsync(Checkout.Queue, id, cancel) is { } job ? Results.Ok(job) : Results.NotFound());

// Each account chooses the hour of its daily statement.
app.MapPut("/statements/{account}/{hour:range(0,23)}", (string account, int hour, IGossipJobs jobs, CancellationToken cancel) =>
    jobs.ScheduleAsync($"statement/{account}", $"0 {hour} * * *", Statements.Queue, account, cancel));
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
    using var request = new HttpRequestMessage(HttpMethod.Post, $"http://tenants/internal/visits/{Uri.EscapeDataString(tenant)}");
    using var response = await clients.CreateClient("cluster").SendAsync(request.WithShardKey(tenant), cancel);
    return Results.Text(await response.Content.ReadAsStringAsync(cancel), statusCode: (int)response.StatusCode);
});
app.MapPost("/internal/visits/{tenant}", (string tenant, Visits visits) =>
    visits.Count(tenant) is { } count ? Results.Ok(count) : Results.StatusCode(StatusCodes.Status503ServiceUnavailable));

// The outbox calls this by the name "mailer", which leads to the hosts that run a replica of that workload.
app.MapPost("/internal/mail", (Receipt receipt, IGossip gossip, ILogger<Receipt> logger) =>
    logger.LogInformation("{Host} mails the receipt of order {Order}", gossip.Name, receipt.OrderId));

app.Run();
