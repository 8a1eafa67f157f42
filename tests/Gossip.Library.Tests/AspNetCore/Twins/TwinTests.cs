namespace Gossip.AspNetCore.Tests.Twins;

[SystemTest]
public sealed class ImplicitRoutingTwinTests(TwinCluster.ImplicitRouting cluster)
    : TwinTests(cluster), IClassFixture<TwinCluster.ImplicitRouting>
{
    public static TheoryData<string, int> Rows => DataOf(TwinRow.All.Where(row => !row.NeedsExplicitRouting));

    [Theory, MemberData(nameof(Rows))]
    public Task Either_host_gives_the_same_result(string row, int http) => AssertTwinsAsync(row, http);
}

[SystemTest]
public sealed class ExplicitRoutingTwinTests(TwinCluster.ExplicitRouting cluster)
    : TwinTests(cluster), IClassFixture<TwinCluster.ExplicitRouting>
{
    public static TheoryData<string, int> Rows => DataOf(TwinRow.All);

    [Theory, MemberData(nameof(Rows))]
    public Task Either_host_gives_the_same_result(string row, int http) => AssertTwinsAsync(row, http);
}

/// <summary>Sends the same requests to the instance's host and through another, and compares the responses and what ran.</summary>
public abstract class TwinTests(TwinCluster cluster)
{
    [Fact]
    public async Task The_W3C_log_of_the_instances_host_has_the_port_that_the_client_called()
    {
        using var client = new TwinClient(cluster.Other, 1, cluster.AwakeKey);
        await client.SendAsync("GET text?w3c-logging&{unique}");
        await WebCluster.UntilAsync("the log entry", () => LinesOf(cluster.Owner).Any());
        Assert.Contains($" 127.0.0.1 {cluster.Other.Http1Port} GET ", Assert.Single(LinesOf(cluster.Owner)));
        Assert.Empty(LinesOf(cluster.Other));

        IEnumerable<string> LinesOf(TwinHost host) => Directory.GetFiles(host.LogDirectory).SelectMany(File.ReadLines)
            .Where(line => line.Contains(client.Journal.Id, StringComparison.Ordinal));
    }

    private protected static TheoryData<string, int> DataOf(IEnumerable<TwinRow> rows) =>
        new(rows.SelectMany(row => row.Versions, (row, version) => (row.Name, version)));

    protected Task AssertTwinsAsync(string name, int version)
    {
        var row = TwinRow.All.Single(row => row.Name == name);
        return Task.WhenAll(
            CompareAsync(row, version, "awake", () => cluster.AwakeKey),
            CompareAsync(row, version, "asleep", cluster.TakeSleepingKey),
            CompareAsync(row, version, "unknown", TwinCluster.NewKey));
    }

    async Task CompareAsync(TwinRow row, int version, string state, Func<string> takeKey)
    {
        var results = await Task.WhenAll(
            RunAsync(row, version, cluster.Owner, takeKey()),
            RunAsync(row, version, cluster.Other, takeKey()));
        var direct = results[0];
        var forwarded = results[1];
        var report = $"The instance was {state}.\n== direct\n{direct}\n== forwarded\n{forwarded}\n== last warnings\n{cluster.Log}";

        var instance = row.StartsNothing || state == "awake" ? "instance unchanged" : "instance started";
        var position = 0;
        foreach (var expected in row.Expected.Append(instance))
        {
            position = direct.IndexOf(expected, position, StringComparison.Ordinal);
            Assert.True(position >= 0, $"The direct result lacks '{expected}'. {report}");
            position += expected.Length;
        }
        var isReExecuted = direct.Contains("re-executed", StringComparison.Ordinal);
        var passes = direct.Split('\n').Max(line => line.Split(' ').Count(word => word == "authentication"));
        Assert.True(passes <= (isReExecuted ? 2 : 1), $"Middleware ran {passes} times for a direct request. {report}");
        Assert.True(direct == forwarded, $"The results differ. {report}");
    }

    async Task<string> RunAsync(TwinRow row, int version, TwinHost host, string key)
    {
        var before = await StateOfAsync(key);
        using var client = new TwinClient(host, version, key);
        try
        {
            await row.SendAsync(client).WaitAsync(client.Cancel);
            await client.UntilIdleAsync().WaitAsync(client.Cancel);
        }
        catch (Exception error)
        {
            var side = host == cluster.Owner ? "direct" : "forwarded";
            Assert.Fail($"The {side} client failed ({before}): {error}\n{client.Transcript}\n== last warnings\n{cluster.Log}");
        }

        client.Transcript.Add("hosts:");
        var passes = client.Journal.Entries.GroupBy(entry => (entry.Request, entry.Host), entry => entry.Text)
            .Select(pass => $"{pass.Key.Host} ran {string.Join(' ', pass)}");
        foreach (var pass in row.RequestCountVaries ? passes.Distinct() : passes) client.Transcript.Add(pass);
        client.Transcript.Add(await StateOfAsync(key) == before ? "instance unchanged" : "instance started");
        return client.Transcript.ToString();
    }

    /// <summary>Asks both hosts, because the one that starts an instance knows of it before it runs.</summary>
    async Task<string> StateOfAsync(string key)
    {
        var atOwner = await WebCluster.InstancesOf(cluster.Owner.App).FindAsync("room", key).WaitAsync(WebCluster.Timeout);
        var atOther = await WebCluster.InstancesOf(cluster.Other.App).FindAsync("room", key).WaitAsync(WebCluster.Timeout);
        return $"{cluster.RunsOf(key)} runs, states '{atOwner?.State}' and '{atOther?.State}'";
    }
}
