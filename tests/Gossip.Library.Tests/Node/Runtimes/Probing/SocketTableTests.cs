using Gossip.Core.Templates;
using Gossip.Node.Runtimes.Probing;

namespace Gossip.Node.Tests.Runtimes.Probing;

public sealed class SocketTableTests
{
    const string Header = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode";

    [Theory]
    [InlineData("00000000:4E21", "0A", false, true)]
    [InlineData("0700000A:4E21", "0A", false, true)]
    [InlineData("00000000000000000000000000000000:4E21", "0A", false, true)]
    [InlineData("00000000:4E21", "07", true, true)]
    [InlineData("00000000:4E22", "0A", false, false)]
    [InlineData("0700000A:4E21", "06", false, false)]
    [InlineData("0700000A:4E21", "01", true, false)]
    [InlineData("0201057F:4E21", "0A", false, false)]
    [InlineData("00000000000000000000000001000000:4E21", "07", true, false)]
    [InlineData("0000000000000000FFFF00000100007F:4E21", "0A", false, false)]
    public void Only_a_listener_that_other_machines_reach_counts(string local, string state, bool isUdp, bool listens)
    {
        string[] lines = [Header, $"   0: {local} 00000000:0000 {state} 00000000:00000000 00:00000000 00000000     0        0 1", ""];

        Assert.Equal(listens, SocketTable.Listens(lines, new ChosenPort("game", 20_001, isUdp ? PortProtocol.Udp : PortProtocol.Tcp)));
    }
}
