using Gossip.Node.Runtimes;

namespace Gossip.Node.Tests.Runtimes;

public class MachineReportTests
{
    [Theory]
    [InlineData("MemFree: 1 kB\nMemAvailable:   102399 kB\n", true)]
    [InlineData("MemFree: 1 kB\nMemAvailable:   102400 kB\n", false)]
    [InlineData("", false)]
    public void Memory_is_under_pressure_below_100_MiB(string meminfo, bool isLow) =>
        Assert.Equal(isLow, MachineReport.MemoryCondition(meminfo).Message.Length > 0);
}
