using Gossip;

namespace Shop;

/// <summary>Runs on one host at a time, and has a mailer send each receipt.</summary>
sealed class Outbox(Database database, IHttpClientFactory clients, TimeProvider time) : ISingleton
{
    public async Task RunAsync(SingletonContext context, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMinutes(1), time);
        do
        {
            foreach (var receipt in database.Unmailed)
            {
                var client = clients.CreateClient("cluster");
                using var response = await client.PostAsJsonAsync("http://mailer/internal/mail", receipt, stop);
                response.EnsureSuccessStatusCode();
                database.MarkMailed(receipt, context.FencingToken);
            }
        }
        while (await timer.WaitForNextTickAsync(stop));
    }
}
