using System.Net;
using System.Net.Http.Json;
using Gossip;
using Microsoft.Extensions.DependencyInjection;

namespace Shop.Tests;

public class ShopTests
{
    readonly Database database = new();
    readonly FakeMail mail = new();

    Task<TestCluster> StartAsync() => TestCluster.StartAsync<Program>(hosts: 3, new()
    {
        Args = ["--Logging:LogLevel:Default=None"],
        ConfigureServices = (_, services) => services.AddSingleton(database).AddSingleton<MailService>(mail),
    });

    static Task<HttpResponseMessage> OrderAsync(TestCluster cluster, TestHost host, string id, string product) =>
        cluster.RunAsync(host.CreateClient().PostAsJsonAsync("/orders", new Order(id, "acme", product)));

    [Fact]
    public async Task Three_hosts_share_the_work()
    {
        await using var cluster = await StartAsync();

        Assert.Equal(cluster.Hosts, cluster.HostsRunning("prices"));
        Assert.Equal(2, cluster.HostsRunning("mailer").Distinct().Count());
        Assert.Single(cluster.HostsRunning("outbox"));
        Assert.Equal(Enumerable.Range(0, 16), cluster.Hosts.SelectMany(host => host.IndexesOf("tenants")).Order());
        Assert.Equal("Healthy", await cluster.RunAsync(cluster.Hosts[0].CreateClient().GetStringAsync("/health")));
    }

    [Fact]
    public async Task An_order_that_is_sent_twice_is_charged_once_and_mailed()
    {
        await using var cluster = await StartAsync();

        await OrderAsync(cluster, cluster.Hosts[0], "1", "tea");
        var again = await OrderAsync(cluster, cluster.Hosts[1], "1", "tea");

        Assert.Equal(await again.Content.ReadFromJsonAsync<Receipt>(), Assert.Single(database.Receipts));
        await cluster.AdvanceUntilAsync(() => database.Unmailed.Count == 0);
    }

    [Fact]
    public async Task An_order_that_keeps_failing_becomes_a_dead_letter()
    {
        await using var cluster = await StartAsync();

        var response = await OrderAsync(cluster, cluster.Hosts[0], "2", "coffee");

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
        var failed = await cluster.RunAsync(cluster.Hosts[2].CreateClient().GetFromJsonAsync<DeadLetter[]>("/orders/failed"));
        Assert.Equal(3, Assert.Single(failed!).Attempts);
        var job = await cluster.RunAsync(cluster.Hosts[1].CreateClient().GetFromJsonAsync<JobInfo>("/orders/2"));
        Assert.True(job is { State: JobState.Failed, Key: "acme", Attempts.Count: 3 });
    }

    [Fact]
    public async Task A_new_price_reaches_the_cache_of_every_host()
    {
        await using var cluster = await StartAsync();

        await cluster.RunAsync(cluster.Hosts[0].CreateClient().PutAsync("/prices/tea/500", null));

        foreach (var host in cluster.Hosts) Assert.Equal("500", await cluster.RunAsync(host.CreateClient().GetStringAsync("/prices/tea")));
    }

    [Fact]
    public async Task A_statement_outlasts_an_outage_of_the_mail_service_and_can_be_turned_off()
    {
        await using var cluster = await StartAsync(); // at 12:00
        await cluster.RunAsync(cluster.Hosts[0].CreateClient().PutAsync("/statements/acme/13", null));

        mail.IsDown = true;
        await cluster.AdvanceAsync(TimeSpan.FromHours(3));
        mail.IsDown = false;
        await cluster.RunAsync(cluster.Hosts[1].CreateClient().DeleteAsync("/statements/acme"));
        await cluster.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal(["acme"], mail.Recipients);
    }

    [Fact]
    public async Task The_nightly_report_goes_on_after_its_host_dies()
    {
        await using var cluster = await StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromDays(1));
        var first = Assert.Single(database.Reports);

        await cluster[first.Host].KillAsync();
        await cluster.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal([first.At, first.At.AddDays(1)], database.Reports.Select(report => report.At));
        Assert.NotEqual(first.Host, database.Reports[1].Host);
    }

    [Fact]
    public async Task The_outbox_moves_to_the_majority_in_a_partition()
    {
        await using var cluster = await StartAsync();
        var first = Assert.Single(cluster.HostsRunning("outbox"));

        await cluster.PartitionAsync(first);
        await cluster.AdvanceUntilAsync(() => cluster.HostsRunning("outbox").Any(host => host != first));

        Assert.DoesNotContain("outbox", first.Running);
    }

    [Fact]
    public async Task Every_host_sends_a_visit_to_the_same_owner()
    {
        await using var cluster = await StartAsync();
        async Task<string> VisitAsync(TestHost host) =>
            await (await cluster.RunAsync(host.CreateClient().PostAsync("/visits/acme", null))).Content.ReadAsStringAsync();

        foreach (var host in cluster.Hosts) Assert.Equal($"{host.Index + 1}", await VisitAsync(host));

        var owner = cluster[cluster.Hosts[0].Services.GetRequiredService<IGossipShards>().OwnerOf("tenants", "acme")!];
        await owner.StopAsync();
        Assert.Equal("1", await VisitAsync(cluster.Hosts.First(host => host != owner)));
    }

    sealed class FakeMail : MailService
    {
        public bool IsDown { get; set; }
        public List<string> Recipients { get; } = [];

        public override Task SendAsync(string account, string subject, CancellationToken cancel)
        {
            if (IsDown) throw new HttpRequestException("The mail service is down.");
            Recipients.Add(account);
            return Task.CompletedTask;
        }
    }
}
