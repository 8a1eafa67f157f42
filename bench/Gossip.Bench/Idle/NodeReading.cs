using System.Diagnostics;
using System.Globalization;

namespace Gossip.Bench.Idle;

/// <summary>What /proc tells of a process at one moment: its CPU time and private bytes.</summary>
readonly record struct NodeReading(TimeSpan Cpu, long Private)
{
    public static NodeReading Of(Process process)
    {
        process.Refresh();
        long own = 0;
        foreach (var line in File.ReadLines($"/proc/{process.Id}/smaps_rollup"))
            if (line.StartsWith("Private_", StringComparison.Ordinal)) own += 1024 * Number(line);
        return new NodeReading(process.TotalProcessorTime, own);
    }

    static long Number(string line) =>
        long.Parse(
            line.Split(':')[1].Replace("kB", "", StringComparison.Ordinal),
            NumberStyles.AllowLeadingWhite | NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture);
}
