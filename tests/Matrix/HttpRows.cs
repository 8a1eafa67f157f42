using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Gossip.Matrix;

/// <summary>The rows in which every host keeps sending requests.</summary>
static class HttpRows
{
    public const string Client = "cluster";

    const int Keys = 6;

    public static MatrixRow[] All =>
    [
        new("calls-by-name")
        {
            Parts = hosts => hosts,
            Declare = (gossip, row) => gossip.AddOnEveryHost(row.Name, (_, stop) => IdleAsync(row, stop)),
            Map = (app, row) => app.MapGet("/host", () => row.Host),
            Repeat = (row, stop) => CallAsync(row, new HttpRequestMessage(HttpMethod.Get, $"http://{row.Name}/host"), row.Host, stop),
        },
        new("calls-by-key")
        {
            Parts = hosts => hosts * Keys,
            Declare = (gossip, row) => gossip.AddInstances<Guid>(row.Name, (_, _, stop) => IdleAsync(row, stop), its =>
            {
                its.Exclusive = true;
                its.IdleTimeout = TimeSpan.FromSeconds(1);
            }),
            Map = (app, row) => app.MapPost("/count/{key}/{caller}", async (string caller, HttpContext http) =>
            {
                var run = http.GetInstance();
                await Task.Delay(TimeSpan.FromSeconds(1), row.Get<TimeProvider>());
                var count = await run.State.GetAsync<int>(caller) + 1;
                await run.State.SetAsync(caller, count);
                row.Once($"{run.Key}/{caller}={count}");
            }).RouteToInstance(row.Name, "key"),
            Fill = row => MatrixRows.StartAsync(row, Keys),
            Repeat = (row, stop) => Task.WhenAll(
                from key in Enumerable.Range(0, Keys)
                let request = new HttpRequestMessage(HttpMethod.Post, $"http://{row.Name}/count/{key}/{row.Host}")
                select CallAsync(row, request.WithInstanceKey($"{key}"), $"{row.Host}>{key}", stop)),
        },
    ];

    static Task IdleAsync(RowContext row, CancellationToken stop)
    {
        row.ThrowIfFaulty();
        return Task.Delay(Timeout.Infinite, stop);
    }

    static async Task CallAsync(RowContext row, HttpRequestMessage request, string part, CancellationToken stop)
    {
        try
        {
            // A killed host never responds, and the client's own timeout does not follow virtual time.
            var client = row.Get<IHttpClientFactory>().CreateClient(Client);
            using var response = await client.SendAsync(request, stop).WaitAsync(client.Timeout, row.Get<TimeProvider>(), stop);
            response.EnsureSuccessStatusCode();
            row.Ran(part);
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            row.CallFailed($"{row.Host}: {error.Message}");
        }
    }
}
