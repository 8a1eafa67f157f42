using System.Net;
using Gossip.Cli.Doctor;

namespace Gossip.Cli.Tests.Verbs;

public class NetworkCheckTests
{
    [Theory]
    [InlineData("10.0.0.1:7373", "", false)]
    [InlineData("8.8.8.8:7373", "", true)]
    [InlineData("seed.example:7373", "8.8.8.8", true)]
    [InlineData("seed.example", "2001:db8::1", true)]
    [InlineData("seed.example:7373", "10.0.0.1 2001:db8::1", false)]
    [InlineData("seed.example:7373", "", false)]
    public async Task A_seed_needs_WireGuard_by_its_addresses(string seed, string addresses, bool needs)
    {
        IPAddress[] resolved = [.. addresses.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse)];

        Assert.Equal(needs, await NetworkCheck.NeedsWireGuardAsync(new GossipOptions { Seeds = { seed } }, _ => Task.FromResult(resolved)));
    }
}
