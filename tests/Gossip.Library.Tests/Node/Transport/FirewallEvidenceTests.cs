using Gossip.Node.Transport.Nat;

namespace Gossip.Node.Tests.Transport;

public sealed class FirewallEvidenceTests
{
    [Theory]
    [InlineData(false, 0, 300, 800), InlineData(false, 0, 700_000), InlineData(true, 0, 300, 5_000)]
    public void Only_calls_that_are_seconds_apart_show_a_firewall(bool isConclusive, params int[] times)
    {
        var evidence = new FirewallEvidence();

        foreach (var time in times) evidence.Add(time);

        Assert.Equal(isConclusive, evidence.IsConclusive);
    }
}
