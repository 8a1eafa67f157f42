using System.Globalization;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>What the cluster uses: every process in the PID namespace except this one, its scripts and the pods' servers.</summary>
/// <param name="Memory">Anonymous bytes, with shared pages counted once.</param>
/// <param name="CpuByProcess">With that of children that have ended.</param>
/// <param name="Traffic">Bytes sent on loopback, which is all traffic of nodes without machines.</param>
sealed record ResourceUse(long Memory, Dictionary<long, TimeSpan> CpuByProcess, long Traffic)
{
    public TimeSpan Cpu => TimeSpan.FromTicks(CpuByProcess.Values.Sum(time => time.Ticks));

    public static ResourceUse Read()
    {
        long memory = 0;
        Dictionary<long, TimeSpan> cpu = [];
        foreach (var process in Directory.GetDirectories("/proc").Where(path => Path.GetFileName(path).All(char.IsDigit)))
            try
            {
                if (File.ReadAllText($"{process}/stat").Split('(', ')') is not [var id, var name, .., var rest]) continue;
                if (Number(id) == Environment.ProcessId || name is "httpd" or "bash" or "unshare" or "nsenter" or "perf" or "cat") continue;
                cpu[Number(id)] = TimeSpan.FromMilliseconds(10 * rest.Split(' ')[12..16].Sum(Number));
                memory += MemoryOf(process);
            }
            catch (IOException)
            {
                // It has just ended.
            }
        return new(memory, cpu, FirstNumber("/proc/net/dev", "lo:"));
    }

    /// <param name="process">Its directory in /proc.</param>
    public static long MemoryOf(string process) => 1024 * FirstNumber($"{process}/smaps_rollup", "Pss_Anon:");

    static long FirstNumber(string file, string label) => File.ReadLines(file)
        .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .Where(words => words[0] == label).Sum(words => Number(words[1]));

    static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
