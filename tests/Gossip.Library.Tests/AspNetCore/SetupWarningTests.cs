using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests;

/// <summary>Differences between the hosts of one app that would otherwise go unnoticed.</summary>
[SystemTest]
public sealed class SetupWarningTests
{
    [Theory, InlineData(false, true, 1), InlineData(true, true, 0), InlineData(false, false, 0)]
    public async Task A_host_warns_once_if_it_cannot_read_protected_cookies(bool sharesKeys, bool hasCookie, int warnings)
    {
        var shared = new EphemeralDataProtectionProvider();
        await using var pair = new HostPair
        {
            Build = builder => builder.Services.AddSingleton<IDataProtectionProvider>(sharesKeys ? shared : new()),
        };
        await pair.StartAsync(room => room.MapGet("/", () => ""));
        using var client = WebCluster.ClientOf(HostPair.UrlOf(pair.Receiver));
        var login = pair.Receiver.Services.GetDataProtector("login").Protect("ada");
        client.DefaultRequestHeaders.Add("Cookie", hasCookie ? $"login={login}" : "theme=dark");

        for (var i = 0; i < 2; i++) await client.GetStringAsync("/a");

        Assert.Equal(warnings, pair.Cluster.Warnings.Count(line => line.StartsWith("owner: this host lacks the Data Protection keys")));
    }
}
